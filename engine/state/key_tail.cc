// SPDX-License-Identifier: Apache-2.0
#include "engine/state/key_tail.h"

#include <algorithm>
#include <utility>

namespace gneiss::engine {

KeyTail::Pin::Pin(std::shared_ptr<KeyTail> tail) : tail_(std::move(tail)) {
  const MutexLock lock(tail_->mutex_);
  from_ = *tail_->pins_.insert(tail_->indexed_end_);
}

KeyTail::Pin::~Pin() {
  const MutexLock lock(tail_->mutex_);
  tail_->pins_.erase(tail_->pins_.find(from_));
}

bool KeyTail::HasRoom(ProducerId producer, Offset last_stable) const {
  const KeyTailLimits& limits = budget_->limits;
  const MutexLock lock(mutex_);
  if (last_stable - indexed_end_ > limits.unindexed_offsets) return false;
  if (size_ < limits.reserved) return budget_->keys < 2 * limits.shared;
  // An open transaction gets half as much again, because only its end makes room.
  const std::int64_t halves = transactions_.contains(producer) ? 3 : 2;
  return size_ < limits.partition * halves / 2 && budget_->keys < limits.shared * halves / 2;
}

KeyTail::Key KeyTail::Find(const KeyHash& hash) const {
  const MutexLock lock(mutex_);
  const auto found = keys_.find(hash);
  Key key = found == keys_.end() ? Key() : found->second;
  const std::shared_ptr<const KeySet> delivering = delivering_.lock();
  key.is_being_delivered = delivering != nullptr && delivering->contains(hash);
  return key;
}

bool KeyTail::MayHave(const KeyHash& hash, Offset from) const {
  const MutexLock lock(mutex_);
  if (from < trimmed_to_) return true;
  const auto found = keys_.find(hash);
  return found != keys_.end() &&
         (found->second.committed.offset >= from || found->second.open_transactions > 0);
}

std::shared_ptr<const void> KeyTail::MarkDelivering(std::span<const std::string_view> keys) {
  const auto hashes = std::make_shared<KeySet>(keys.size());
  for (const std::string_view key : keys) hashes->insert(Hash(key));
  const MutexLock lock(mutex_);
  delivering_ = hashes;
  return hashes;
}

Offset KeyTail::FindInOtherTransaction(const KeyHash& hash,
                                       const records::BatchHeader& header) const {
  for (const auto& [producer, written] : transactions_) {
    if (header.is_transactional() && producer == header.producer_id) continue;
    if (const auto found = written.find(hash); found != written.end()) return found->second.offset;
  }
  return kNoOffset;
}

std::vector<KeyConflict> KeyTail::Check(const records::BatchHeader& header,
                                        std::span<const TailRecord> batch, Offset log_start) const {
  std::vector<KeyConflict> conflicts;
  while (!batch.empty() && !batch.back().expected) batch = batch.first(batch.size() - 1);
  ByKey<KeyVersion> in_batch;
  const MutexLock lock(mutex_);
  for (const TailRecord& record : batch) {
    if (record.expected) {
      KeyVersion newest = record.indexed;
      Offset undecided = kNoOffset;
      if (const auto key = keys_.find(record.hash); key != keys_.end()) {
        if (key->second.committed.offset > newest.offset) newest = key->second.committed;
        if (key->second.open_transactions > 0)
          undecided = FindInOtherTransaction(record.hash, header);
      }
      if (const auto earlier = in_batch.find(record.hash); earlier != in_batch.end())
        newest = earlier->second;
      if (newest.offset < log_start) newest = {};
      if (undecided != kNoOffset || !newest.Matches(*record.expected))
        conflicts.push_back(
            {record.offset_delta, *record.expected, std::max(undecided, newest.actual())});
    }
    if (!header.is_transactional() && &record != &batch.back())
      in_batch[record.hash] = {header.base_offset + record.offset_delta, record.is_tombstone};
  }
  return conflicts;
}

void KeyTail::Add(const records::BatchHeader& header, std::span<const TailRecord> batch) {
  const MutexLock lock(mutex_);
  for (const TailRecord& record : batch) {
    const KeyVersion version{header.base_offset + record.offset_delta, record.is_tombstone};
    Key& key = keys_[record.hash];
    if (!header.is_transactional()) {
      key.committed = version;
    } else if (transactions_[header.producer_id].insert_or_assign(record.hash, version).second) {
      ++key.open_transactions;
    }
  }
  Recount();
}

void KeyTail::EndTransaction(ProducerId producer, records::ControlType outcome) {
  const MutexLock lock(mutex_);
  const auto ended = transactions_.extract(producer);
  if (ended.empty()) return;
  for (const auto& [hash, version] : ended.mapped()) {
    Key& key = keys_[hash];
    --key.open_transactions;
    if (outcome == records::ControlType::kCommit && version.offset > key.committed.offset)
      key.committed = version;
  }
  Recount();
}

void KeyTail::Trim(Offset indexed_end) {
  const MutexLock lock(mutex_);
  indexed_end_ = indexed_end;
  const Offset end = pins_.empty() ? indexed_end : *pins_.begin();
  if (std::exchange(trimmed_to_, end) == end) return;
  // Retention can pass the records of an open transaction.
  for (auto& [producer, written] : transactions_) {
    erase_if(written, [&](const auto& entry) REQUIRES(mutex_) {
      if (entry.second.offset >= end) return false;
      --keys_[entry.first].open_transactions;
      return true;
    });
  }
  erase_if(keys_, [end](const auto& entry) {
    return entry.second.committed.offset < end && entry.second.open_transactions == 0;
  });
  if (keys_.size() < keys_.bucket_count() / 4) keys_.rehash(0);
  Recount();
}

void KeyTail::Recount() {
  std::int64_t in_transactions = 0;
  for (const auto& [producer, written] : transactions_) in_transactions += std::ssize(written);
  const std::int64_t count = std::max<std::int64_t>(std::ssize(keys_), in_transactions);
  budget_->keys += count - size_.exchange(count);
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/offsets/offset_store.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

bool IsExpired(const CommittedOffset& offset, const OffsetExpiryRule& rule,
               std::chrono::milliseconds retention, TimestampMs now) {
  if (offset.expire_time != kNoTimestamp) return now >= offset.expire_time;
  const bool by_commit = rule.base == OffsetExpiryRule::Base::kCommitTime;
  return now - (by_commit ? offset.commit_time : rule.empty_since) >= retention.count();
}

}  // namespace

void OffsetStore::EndWrite(const TopicPartition& tp) {
  --SlotOf(tp).writes;
  DropIfUnused(tp);
}

void OffsetStore::Set(const TopicPartition& tp, CommittedOffset offset, Offset written_at) {
  Slot& slot = SlotOf(tp);
  slot.committed = std::move(offset);
  slot.written_at = written_at;
}

void OffsetStore::Erase(const TopicPartition& tp) {
  Slot& slot = SlotOf(tp);
  slot.committed.reset();
  for (const auto& [producer, pending] : std::exchange(slot.pending, {})) {
    const auto transaction = transactions_.find(producer);
    transaction->second.erase(tp);
    if (transaction->second.empty()) transactions_.erase(transaction);
  }
  DropIfUnused(tp);
}

void OffsetStore::SetPending(const TopicPartition& tp, ProducerId producer, CommittedOffset offset,
                             Offset written_at) {
  SlotOf(tp).pending.insert_or_assign(producer, Pending{std::move(offset), written_at});
  transactions_[producer].insert(tp);
}

// Log compaction leaves only the last record of a partition, whatever its marker says. So the order
// of the records decides here, too, and not that of the markers.
void OffsetStore::CommitTransaction(ProducerId producer) {
  const auto transaction = transactions_.extract(producer);
  if (transaction.empty()) return;
  for (const TopicPartition& tp : transaction.mapped()) {
    Slot& slot = SlotOf(tp);
    Pending pending = std::move(slot.pending.extract(producer).mapped());
    if (slot.committed && slot.written_at > pending.written_at) continue;
    slot.committed = std::move(pending.offset);
    slot.written_at = pending.written_at;
  }
}

void OffsetStore::AbortTransaction(ProducerId producer) {
  const auto transaction = transactions_.extract(producer);
  if (transaction.empty()) return;
  for (const TopicPartition& tp : transaction.mapped()) {
    SlotOf(tp).pending.erase(producer);
    DropIfUnused(tp);
  }
}

bool OffsetStore::HasPending(const TopicPartition& tp) const {
  const Slot* const slot = FindSlot(tp.topic, tp.partition);
  return slot != nullptr && !slot->pending.empty();
}

std::vector<ProducerId> OffsetStore::OpenTransactions() const {
  std::vector<ProducerId> producers;
  for (const auto& [producer, partitions] : transactions_) producers.push_back(producer);
  return producers;
}

const OffsetStore::Slot* OffsetStore::FindSlot(std::string_view topic,
                                               PartitionId partition) const {
  const auto slots = topics_.find(topic);
  if (slots == topics_.end()) return nullptr;
  const auto slot = slots->second.find(partition.value());
  return slot == slots->second.end() ? nullptr : &slot->second;
}

const CommittedOffset* OffsetStore::Find(std::string_view topic, PartitionId partition) const {
  const Slot* const slot = FindSlot(topic, partition);
  return slot != nullptr && slot->committed ? &*slot->committed : nullptr;
}

std::vector<TopicPartition> OffsetStore::Partitions() const {
  std::vector<TopicPartition> partitions;
  for (const auto& [topic, slots] : topics_) {
    for (const auto& [partition, slot] : slots) {
      partitions.push_back({topic, PartitionId(partition)});
    }
  }
  return partitions;
}

std::vector<TopicPartition> OffsetStore::PartitionsOf(const TopicNameSet& topics) const {
  std::vector<TopicPartition> partitions;
  const auto add = [&partitions](const std::string& topic, const Slots& slots) {
    for (const auto& [partition, slot] : slots) {
      partitions.push_back({topic, PartitionId(partition)});
    }
  };
  // Through the shorter of the two: thousands of topics may be deleted, of which a group reads one.
  if (topics.size() <= topics_.size()) {
    for (const std::string& topic : topics) {
      const auto slots = topics_.find(topic);
      if (slots != topics_.end()) add(topic, slots->second);
    }
  } else {
    for (const auto& [topic, slots] : topics_) {
      if (topics.contains(topic)) add(topic, slots);
    }
  }
  return partitions;
}

bool OffsetStore::Has(const TopicPartition& tp) const {
  return FindSlot(tp.topic, tp.partition) != nullptr;
}

bool OffsetStore::HasAnyOf(const TopicNameSet& topics) const {
  if (topics.size() <= topics_.size()) {
    return std::ranges::any_of(
        topics, [this](const std::string& topic) { return topics_.contains(topic); });
  }
  return std::ranges::any_of(topics_,
                             [&topics](const auto& slots) { return topics.contains(slots.first); });
}

bool OffsetStore::IsBeingWritten(const TopicPartition& tp) const {
  const Slot* const slot = FindSlot(tp.topic, tp.partition);
  return slot != nullptr && slot->writes > 0;
}

std::vector<TopicPartition> OffsetStore::Expired(const OffsetExpiryRule& rule,
                                                 std::chrono::milliseconds retention,
                                                 TimestampMs now) const {
  std::vector<TopicPartition> expired;
  if (rule.base == OffsetExpiryRule::Base::kNever) return expired;
  for (const auto& [topic, slots] : topics_) {
    if (rule.kept_topics.contains(topic)) continue;
    for (const auto& [partition, slot] : slots) {
      if (slot.writes > 0 || !slot.pending.empty() || !slot.committed) continue;
      if (!IsExpired(*slot.committed, rule, retention, now)) continue;
      expired.push_back({topic, PartitionId(partition)});
    }
  }
  return expired;
}

OffsetStore::Slot& OffsetStore::SlotOf(const TopicPartition& tp) {
  const auto [slot, is_new] = topics_[tp.topic].try_emplace(tp.partition.value());
  if (is_new) ++size_;
  return slot->second;
}

void OffsetStore::DropIfUnused(const TopicPartition& tp) {
  const auto slots = topics_.find(tp.topic);
  const auto slot = slots->second.find(tp.partition.value());
  if (slot->second.is_used()) return;
  slots->second.erase(slot);
  --size_;
  if (slots->second.empty()) topics_.erase(slots);
}

}  // namespace gneiss::server

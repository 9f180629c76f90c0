// SPDX-License-Identifier: Apache-2.0
#include "server/testing/memory_store.h"

#include <utility>

#include <glog/logging.h>

namespace gneiss::server::testing {
namespace {

MemoryStore::Change TakeChange(engine::Commit& commit) {
  CHECK(!commit.erase_prefix && !commit.late_facts) << "not supported in memory";
  const auto offset_of = [](const engine::format::BatchKey& key) {
    return engine::format::DecodeBatchKey({key.data(), key.size()}).value();
  };
  MemoryStore::Change change{.facts = std::move(commit.facts)};
  for (const auto& key : commit.removed) change.removed.push_back(offset_of(key));
  if (commit.cut) change.removed_from = offset_of(commit.cut->from);
  if (commit.batch) {
    std::string bytes(AsText(commit.batch->header.bytes()));
    bytes += commit.batch->records.text();
    const records::BatchHeader header = records::BatchHeader::Parse(AsBytes(bytes)).value();
    CHECK_EQ(header.last_offset(), offset_of(commit.batch->key));
    change.batch = {header, SharedBytes::Own(std::move(bytes))};
  }
  return change;
}

}  // namespace

bool MemoryStore::is_writable() const {
  const MutexLock lock(mutex_);
  return !is_full_;
}

engine::Admission MemoryStore::Admit() const {
  const MutexLock lock(mutex_);
  return {.generation = generation_};
}

void MemoryStore::Enqueue(engine::Commit commit) {
  const MutexLock lock(mutex_);
  queue_.push_back(std::move(commit));
}

bool MemoryStore::has_commits() const {
  const MutexLock lock(mutex_);
  return !queue_.empty();
}

bool MemoryStore::Refuses(const engine::Commit& commit) const {
  return is_full_ || commit.admission.generation != generation_;
}

bool MemoryStore::Write() {
  bool is_written = false, syncs = false;
  {
    const MutexLock lock(mutex_);
    if (queue_.empty() || Refuses(queue_.front())) return false;
    is_written = written_ > 0;
    syncs = queue_.front().sync;
  }
  if (!is_written) WriteNext();
  return syncs;
}

bool MemoryStore::CanWriteAhead() const {
  return written_ > 0 && written_ < queue_.size() && queue_[written_ - 1].batch &&
         queue_[written_].batch && !Refuses(queue_[written_]);
}

bool MemoryStore::can_write_ahead() const {
  const MutexLock lock(mutex_);
  return CanWriteAhead();
}

void MemoryStore::WriteAhead() {
  if (can_write_ahead()) WriteNext();
}

void MemoryStore::WriteNext() {
  engine::Commit* commit = nullptr;  // stays in place until it is completed
  {
    const MutexLock lock(mutex_);
    commit = &queue_[written_++];
    Replay(wal_.emplace_back(TakeChange(*commit)));
  }
  commit->NoteWritten();
}

void MemoryStore::Complete() {
  if (Write()) Sync();
  engine::Commit commit;
  Status status;
  {
    const MutexLock lock(mutex_);
    commit = std::move(queue_.at(0));
    queue_.pop_front();
    if (written_ > 0) --written_;
    if (Refuses(commit)) status = gneiss::Fail(Errc::kDiskFull, "disk full");
  }
  commit.Complete(status);
}

void MemoryStore::Fail() {
  const MutexLock lock(mutex_);
  is_full_ = true;
  ++generation_;
}

void MemoryStore::Resume() {
  Sync();
  const MutexLock lock(mutex_);
  is_full_ = false;
}

void MemoryStore::Apply(Change change) {
  const MutexLock lock(mutex_);
  Replay(wal_.emplace_back(std::move(change)));
}

void MemoryStore::Replay(const Change& change) {
  if (change.batch)
    batches_.insert_or_assign(batches_.end(), change.batch->header.last_offset(), *change.batch);
  for (const Offset last : change.removed) batches_.erase(last);
  if (change.removed_from)
    batches_.erase(batches_.lower_bound(*change.removed_from), batches_.end());
  for (const auto& [key, value] : change.facts) {
    if (value) {
      facts_[key] = *value;
    } else {
      facts_.erase(key);
    }
  }
}

void MemoryStore::Sync() {
  const MutexLock lock(mutex_);
  synced_changes_ = wal_.size();
}

std::size_t MemoryStore::unsynced_changes() const {
  const MutexLock lock(mutex_);
  return wal_.size() - synced_changes_;
}

void MemoryStore::Crash(std::size_t lost_changes) {
  const MutexLock lock(mutex_);
  queue_.clear();
  written_ = 0;
  is_full_ = false;
  if (lost_changes == 0) return;
  wal_.resize(wal_.size() - lost_changes);
  batches_.clear();
  facts_.clear();
  for (const Change& change : wal_) Replay(change);
}

void MemoryStore::DropBelow(Offset log_start) {
  const MutexLock lock(mutex_);
  batches_.erase(batches_.begin(), batches_.lower_bound(log_start));
}

MemoryStore::Facts MemoryStore::facts() const {
  const MutexLock lock(mutex_);
  return facts_;
}

Offset MemoryStore::end() const {
  const MutexLock lock(mutex_);
  return batches_.empty() ? Offset(0) : batches_.rbegin()->first + 1;
}

std::optional<MemoryStore::Batch> MemoryStore::Seek(Offset offset) const {
  const MutexLock lock(mutex_);
  const auto found = batches_.lower_bound(offset);
  return found != batches_.end() ? std::optional(found->second) : std::nullopt;
}

std::vector<MemoryStore::Batch> MemoryStore::batches(Offset from) const {
  const MutexLock lock(mutex_);
  std::vector<Batch> all;
  for (auto at = batches_.lower_bound(from); at != batches_.end(); ++at) all.push_back(at->second);
  return all;
}

}  // namespace gneiss::server::testing

// SPDX-License-Identifier: Apache-2.0
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "engine/api/key_index.h"
#include "engine/base/rocks_status.h"
#include "engine/key_index/committed_scan.h"
#include "engine/key_index/key_store.h"

namespace gneiss::engine {
namespace {

constexpr std::int64_t kKeyIndexStepBytes = 512 << 10;

std::string IndexedPartitionOf(const PartitionLog& log) {
  return format::KeyIndexPartition(log.topic_id(), log.topic_partition().partition);
}

// Whether the log still consists of the records that were indexed. The leader epoch reveals a
// truncation from before the log was opened.
bool CheckpointMatches(const format::KeyIndexCheckpoint& checkpoint, const PartitionLog& log,
                       const LogOffsets& offsets) {
  if (offsets.rewind_id != 0 && offsets.rewind_id != checkpoint.rewind_id) return false;
  if (offsets.log_start < checkpoint.log_start || offsets.log_end < checkpoint.end) return false;
  return checkpoint.end <= offsets.log_start ||
         log.EpochAt(checkpoint.end - 1) == checkpoint.last_epoch;
}

Result<std::optional<TimestampOffset>> ScanForKey(const PartitionLog& log, std::string_view key,
                                                  Offset from, Offset to, ScanBudget& budget) {
  std::optional<TimestampOffset> newest;
  const auto visit = [&](const records::RecordView& record) {
    if (*record.key == key) newest = TimestampOffset{record.timestamp, record.offset};
  };
  GNEISS_ASSIGN_OR_RETURN(const Offset end, ScanCommitted(log, from, to, budget, visit));
  if (end < to) return Fail(Errc::kResourceExhausted, "too much of the log is not indexed");
  return newest;
}

class RocksKeyIndex final : public KeyIndex {
 public:
  explicit RocksKeyIndex(std::filesystem::path directory) : directory_(std::move(directory)) {}

  Status Retain(std::span<const std::shared_ptr<PartitionLog>> logs) override {
    if (logs.empty()) return Destroy();
    GNEISS_ASSIGN_OR_RETURN(const auto store, OpenStore());
    KeyStore::Checkpoints others = store->checkpoints();
    for (const auto& log : logs) others.erase(IndexedPartitionOf(*log));
    std::vector<std::string> partitions;
    for (const auto& other : others) partitions.push_back(other.first);
    return NoteFailure(store->Drop(partitions));
  }

  Result<bool> Update(const PartitionLog& log) override {
    GNEISS_ASSIGN_OR_RETURN(const auto store, OpenStore());
    const std::string partition = IndexedPartitionOf(log);
    const LogOffsets offsets = log.offsets();
    const auto last = store->FindCheckpoint(partition);
    if (TakeStale(partition) || (last && !CheckpointMatches(*last, log, offsets))) {
      LOG(INFO) << "rebuilding the key index after a truncation or loss of records partition="
                << log.topic_partition();
      GNEISS_RETURN_IF_ERROR(NoteFailure(store->Drop({partition})));
      return true;
    }
    rocksdb::WriteBatch batch;
    const auto add = [&](const records::RecordView& record) {
      store->Add(batch, partition, *record.key, {record.offset, !record.value.has_value()});
    };
    ScanBudget budget{kKeyIndexStepBytes};
    const Offset from = std::max(offsets.log_start, last ? last->end : Offset(0));
    const Result<Offset> end = ScanCommitted(log, from, offsets.last_stable, budget, add);
    if (!end && end.error().code == Errc::kOutOfRange) return false;  // the next call retries
    if (!end) return std::unexpected(end.error());
    const format::KeyIndexCheckpoint next{.end = *end,
                                          .last_epoch = log.EpochAt(*end - 1),
                                          .log_start = offsets.log_start,
                                          .clean_end = offsets.clean_end,
                                          .rewind_id = offsets.rewind_id};
    if (next == last || next.end == Offset(0)) return false;
    GNEISS_RETURN_IF_ERROR(NoteFailure(store->Commit(std::move(batch), partition, next)));
    return *end < offsets.last_stable;
  }

  Result<std::optional<TimestampOffset>> Find(const PartitionLog& log, std::string_view key,
                                              ScanBudget& budget) override {
    const std::string partition = IndexedPartitionOf(log);
    const auto [checkpoint, entry] = Get(partition, key);
    const LogOffsets offsets = log.offsets();
    const auto scan_from = [&](Offset from) {
      return ScanForKey(log, key, std::max(from, offsets.log_start), offsets.last_stable, budget);
    };
    // After a restart the high watermark may be below what was indexed.
    if (!checkpoint || !CheckpointMatches(*checkpoint, log, offsets) ||
        (entry && entry->offset >= offsets.last_stable)) {
      return scan_from(offsets.log_start);
    }
    GNEISS_ASSIGN_OR_RETURN(const auto newer, scan_from(checkpoint->end));
    if (newer || !entry || entry->offset < offsets.log_start) return newer;

    ScanBudget one_batch{1};
    GNEISS_ASSIGN_OR_RETURN(const auto indexed,
                            ScanForKey(log, key, entry->offset, entry->offset + 1, one_batch));
    // Log compaction leaves no older record of a key that it has removed.
    if (indexed || entry->offset < offsets.clean_end) return indexed;
    MarkStale(partition);  // the record was lost, so an older one may be the newest
    return scan_from(offsets.log_start);
  }

 private:
  // Finds nothing while the store is unusable. Holds the mutex so that only the writer closes it.
  KeyStore::Lookup Get(const std::string& partition, std::string_view key) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (store_ == nullptr) return {};
    const auto found = store_->Get(partition, key);
    if (found) return *found;
    failure_ = found.error();
    return {};
  }

  void MarkStale(const std::string& partition) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    stale_.insert(partition);
  }

  bool TakeStale(const std::string& partition) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return stale_.erase(partition) > 0;
  }

  Status NoteFailure(Status status) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (!status) failure_ = status.error();
    return status;
  }

  // Returns the previous store, so that it is closed outside the mutex.
  std::shared_ptr<KeyStore> ReplaceStore(std::shared_ptr<KeyStore> store) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    failure_.reset();
    return std::exchange(store_, std::move(store));
  }

  // After a lack of space or descriptors the store is reopened; after other failures, rebuilt.
  Result<std::shared_ptr<KeyStore>> OpenStore() EXCLUDES(mutex_) {
    std::optional<Error> failure;
    {
      const MutexLock lock(mutex_);
      if (store_ != nullptr && !failure_) return store_;
      failure = failure_;
    }
    ReplaceStore(nullptr);
    if (failure && failure->code != Errc::kDiskFull) {
      LOG_EVERY_T(WARNING, 60) << "rebuilding the key index error=" << failure->detail;
      GNEISS_RETURN_IF_ERROR(Destroy());
    }
    auto opened = KeyStore::Open(directory_);
    if (!opened) return std::unexpected(NoteFailure(std::unexpected(opened.error())).error());
    ReplaceStore(*opened);
    return opened;
  }

  Status Destroy() EXCLUDES(mutex_) {
    ReplaceStore(nullptr);
    std::error_code error;
    // First, so that what a crash leaves of the files is not opened as a database.
    std::filesystem::remove(directory_ / "CURRENT", error);
    std::filesystem::remove_all(directory_, error);
    if (error) return FromSystem(error, "remove " + directory_.string());
    return {};
  }

  const std::filesystem::path directory_;
  Mutex mutex_;
  std::shared_ptr<KeyStore> store_ GUARDED_BY(mutex_);
  std::optional<Error> failure_ GUARDED_BY(mutex_);
  std::set<std::string> stale_ GUARDED_BY(mutex_);  // partitions to rebuild
};

}  // namespace

std::unique_ptr<KeyIndex> MakeKeyIndex(std::filesystem::path directory) {
  return std::make_unique<RocksKeyIndex>(std::move(directory));
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/rocks_key_index.h"

#include <glog/logging.h>
#include <algorithm>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/key_index/committed_scan.h"
#include "engine/key_index/index_write.h"

namespace gneiss::engine {
namespace {

constexpr std::int64_t kKeyIndexStepBytes = 512 << 10;
// Other logs are indexed in between.
constexpr std::chrono::milliseconds kBulkLoadWait{10};
constexpr std::chrono::seconds kBulkLoadRetryInterval{5};

format::KeyIndexCheckpoint FirstCheckpoint(KeyUse use) {
  if (use == KeyUse::kLookups) return {};
  return {.use = use, .build_id = LoadBigEndian<std::uint64_t>(Uuid::Random().bytes.data())};
}

}  // namespace

// Whether the log still consists of the records that were indexed. The leader epoch reveals a
// truncation from before the log was opened.
bool RocksKeyIndex::CheckpointMatches(const Checkpoint& checkpoint, const PartitionLog& log,
                                      const LogOffsets& offsets) {
  if (offsets.rewind_id != 0 && offsets.rewind_id != checkpoint.rewind_id) return false;
  if (offsets.log_start < checkpoint.log_start || offsets.log_end < checkpoint.end) return false;
  if (checkpoint.use == KeyUse::kTimers && offsets.log_start != checkpoint.log_start) return false;
  // Log compaction may have removed tombstones that the index has not seen.
  if (checkpoint.use != KeyUse::kLookups &&
      offsets.clean_end > std::max({checkpoint.end, checkpoint.clean_end, offsets.log_start}))
    return false;
  return checkpoint.end <= offsets.log_start ||
         log.EpochAt(checkpoint.end - 1) == checkpoint.last_epoch;
}

Status RocksKeyIndex::Retain(std::span<const std::shared_ptr<PartitionLog>> logs) {
  const MutexLock lock(write_mutex_);
  std::erase_if(progress_, [](const auto& entry) { return entry.second.log.expired(); });
  if (logs.empty()) return Destroy();
  GNEISS_RETURN_IF_ERROR(OpenStore());
  KeyStore::Checkpoints others = store_->checkpoints();
  for (const auto& log : logs) others.erase(PartitionOf(*log));
  std::vector<std::string> partitions;
  for (const auto& other : others) partitions.push_back(other.first);
  return NoteFailure(store_->Drop(partitions));
}

bool RocksKeyIndex::NoteOpened(const RocksPartitionLog& log) {
  Progress& progress = progress_[PartitionOf(log)];
  if (progress.log.lock().get() == &log) return false;
  progress = {.log = std::static_pointer_cast<const RocksPartitionLog>(log.shared_from_this())};
  return log.health().had_losses;
}

Result<bool> RocksKeyIndex::Update(const PartitionLog& log) {
  turn_mutex_.lock();
  const MutexLock lock(write_mutex_);
  turn_mutex_.unlock();
  GNEISS_RETURN_IF_ERROR(OpenStore());
  const std::string partition = PartitionOf(log);
  if (bulk_load_ != nullptr) {
    // The next bulk load goes to the next log that needs one.
    const bool is_own = bulk_load_->source().partition == partition;
    GNEISS_RETURN_IF_ERROR(FinishBulkLoad(is_own ? kBulkLoadWait : std::chrono::milliseconds(0)));
    if (is_own) return true;
  }
  const RocksPartitionLog::KeyView view = Rocks(log).key_view();
  const LogOffsets offsets = log.offsets();
  const auto last = store_->FindCheckpoint(partition);
  const bool has_lost_records = NoteOpened(Rocks(log));
  if (TakeStale(partition) || (last && (has_lost_records || last->use != view.use ||
                                        !CheckpointMatches(*last, log, offsets)))) {
    LOG(INFO) << "rebuilding the key index, which does not match its log or configs partition="
              << log.topic_partition();
    Rocks(log).DiscardKeys();
    GNEISS_RETURN_IF_ERROR(NoteFailure(store_->Drop({partition})));
    return true;
  }
  const Checkpoint first = last ? *last : FirstCheckpoint(view.use);
  const Offset from = std::max(offsets.log_start, first.end);
  if (view.use != KeyUse::kTimers && offsets.last_stable - from > budget_->limits.bulk_offsets &&
      LoadInBulk(
          {progress_[partition].log.lock(), partition, view.generation, offsets, last, first}))
    return true;
  IndexWrite write(*store_, partition, first);
  ScanBudget budget{kKeyIndexStepBytes};
  const Result<Offset> end = ScanCommitted(log, from, offsets.last_stable, budget,
                                           std::bind_front(&IndexWrite::Add, &write),
                                           std::bind_front(&IndexWrite::OnBatch, &write));
  if (!end && end.error().code == Errc::kOutOfRange) return false;  // the next call retries
  if (!end) return std::unexpected(end.error());
  Checkpoint& next = write.checkpoint();
  next = NextCheckpoint(next, log, offsets, *end);
  // After a truncation since the check above, that epoch would vouch for other records.
  if (Rocks(log).key_view().generation != view.generation) return true;
  const bool has_tail = view.use != KeyUse::kLookups;
  if (next != last && (has_tail || next.end > Offset(0)))
    GNEISS_RETURN_IF_ERROR(NoteFailure(write.Commit()));
  const bool is_behind = *end < offsets.last_stable;
  if (!has_tail) return is_behind;
  if (view.tail != nullptr) view.tail->timer_cursor().OnAdded(write.first_timer());
  Rocks(log).SetIndexedEnd(*end, view.generation);
  GNEISS_ASSIGN_OR_RETURN(const bool is_loading, UpdateTail(Rocks(log), view, next, !is_behind));
  return is_behind || is_loading;
}

bool RocksKeyIndex::LoadInBulk(BulkLoad::Source source) {
  if (Clock::System().Now() < progress_[source.partition].next_bulk_load) return false;
  if (bulk_load_ == nullptr)
    bulk_load_ = std::make_unique<BulkLoad>(std::move(source), *store_, directory_);
  return true;
}

Status RocksKeyIndex::FinishBulkLoad(std::chrono::milliseconds wait) {
  const std::optional<Result<BulkLoad::Tables>> tables = bulk_load_->Take(wait);
  if (!tables) return {};
  const std::unique_ptr<BulkLoad> load = std::move(bulk_load_);
  const BulkLoad::Source& source = load->source();
  if (!*tables) {  // ordinary steps go on, and report the error if it stays
    progress_[source.partition].next_bulk_load = Clock::System().Now() + kBulkLoadRetryInterval;
    return {};
  }
  if (source.log->key_view().generation != source.generation ||
      store_->FindCheckpoint(source.partition) != source.stored)
    return {};
  return NoteFailure(store_->Ingest((*tables)->files, source.partition, (*tables)->checkpoint));
}

void RocksKeyIndex::CancelBulkLoad() {
  const MutexLock lock(write_mutex_);
  bulk_load_.reset();
}

Status RocksKeyIndex::ReadStore(const StoreReader& read, ReadTier tier) {
  if (failure()) return NotCovered();  // without the lock, for which the writer may be waiting
  if (tier == ReadTier::kMemory) {
    const std::shared_lock lock(store_mutex_, std::try_to_lock);
    if (!lock || store_ == nullptr || store_->files().IsOpeningTable()) return NotCovered();
    const CachedReadFileSystem::CachedReadsOnly cached_only;
    return read(*store_) ? Status() : NotCovered();
  }
  const std::shared_lock lock(store_mutex_);
  if (store_ == nullptr || !NoteFailure(read(*store_))) return NotCovered();
  return {};
}

void RocksKeyIndex::MarkStale(const PartitionLog& log) {
  Rocks(log).DiscardKeys();
  const MutexLock lock(mutex_);
  stale_.insert(PartitionOf(log));
}

bool RocksKeyIndex::TakeStale(const std::string& partition) {
  const MutexLock lock(mutex_);
  return stale_.erase(partition) > 0;
}

Status RocksKeyIndex::NoteFailure(Status status) {
  const MutexLock lock(mutex_);
  if (!status) failure_ = status.error();
  return status;
}

std::optional<Error> RocksKeyIndex::failure() {
  const MutexLock lock(mutex_);
  return failure_;
}

// Returns the previous store, so that it is closed outside the mutex.
std::shared_ptr<KeyStore> RocksKeyIndex::ReplaceStore(std::shared_ptr<KeyStore> store) {
  bulk_load_.reset();
  const std::lock_guard exclusive(store_mutex_);
  // A reopened store may have fewer writes, or one that had failed.
  for (const auto& [partition, progress] : progress_) {
    if (const auto log = progress.log.lock()) log->DiscardKeys();
  }
  const MutexLock lock(mutex_);
  failure_.reset();
  return std::exchange(store_, std::move(store));
}

// After a lack of space or descriptors the store is reopened; after other failures, rebuilt.
Status RocksKeyIndex::OpenStore() {
  const std::optional<Error> failed = failure();
  if (store_ != nullptr && !failed) return {};
  ReplaceStore(nullptr);
  if (failed && failed->code != Errc::kDiskFull) {
    LOG_EVERY_T(WARNING, 60) << "rebuilding the key index error=" << failed->detail;
    GNEISS_RETURN_IF_ERROR(Destroy());
  }
  auto opened = KeyStore::Open(directory_);
  if (!opened) return NoteFailure(std::unexpected(opened.error()));
  ReplaceStore(std::move(*opened));
  return {};
}

Status RocksKeyIndex::Destroy() {
  ReplaceStore(nullptr);
  std::error_code error;
  // First, so that what a crash leaves of the files is not opened as a database.
  std::filesystem::remove(directory_ / "CURRENT", error);
  std::filesystem::remove_all(directory_, error);
  if (error) return FromSystem(error, "remove " + directory_.string());
  return {};
}

std::unique_ptr<KeyIndex> MakeKeyIndex(std::filesystem::path directory, KeyTailLimits limits) {
  return std::make_unique<RocksKeyIndex>(std::move(directory), limits);
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
// How a Store shuts down.
#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <system_error>
#include <thread>

#include "engine/base/rocks_status.h"
#include "engine/files/small_files.h"
#include "engine/segment/segment_journal.h"
#include "engine/store/store.h"

namespace gneiss::engine {
namespace {

// Closing with a longer WAL than this flushes it, since reading it back takes 2 to 7 ms per MB.
// With many families it may be longer: a flush writes and fsyncs a file for each.
constexpr std::uint64_t kWalBytesKept = std::uint64_t{4} << 20;
constexpr std::uint64_t kWalBytesKeptPerFamily = std::uint64_t{20} << 10;
// So many column families are flushed between two checks of the deadline.
constexpr std::size_t kFlushedTogether = 16;

// From the directory: RocksDB 7.8 may wait for ever when it is asked (mended in 10.9).
std::uint64_t WalBytesIn(const std::filesystem::path& path) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end; !error && it != end;
       it.increment(error)) {
    std::error_code gone;  // deleted meanwhile
    const std::uintmax_t size = it->path().extension() == ".log" ? it->file_size(gone) : 0;
    if (!gone) bytes += size;
  }
  return bytes;
}

// RocksDB flushes in order, so a new flush would wait for all that are queued: one for each
// partition when the WAL has just filled up. False: many are still queued at `deadline`.
bool WaitForQueuedFlushes(rocksdb::DB& db, TimePoint deadline) {
  constexpr std::chrono::milliseconds kPollInterval{10};
  if (deadline == TimePoint::max()) return true;
  while (true) {
    std::uint64_t queued = 0;
    db.GetAggregatedIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &queued);
    if (queued <= kFlushedTogether) return true;
    if (Clock::System().Now() >= deadline) return false;
    std::this_thread::sleep_for(kPollInterval);
  }
}

}  // namespace

void Store::BeginShutdown() {
  if (sealer_ == nullptr) return;
  segments_->KeepBack();
  sealer_->RequestStop();
}

Status Store::SyncSegments(std::size_t threads) {
  return sealer_ == nullptr ? Status() : sealer_->SyncAll(threads);
}

Status Store::IngestSegmentsUntil(TimePoint deadline) {
  if (sealer_ == nullptr || !WaitForQueuedFlushes(db(), deadline)) return {};
  GNEISS_RETURN_IF_ERROR(WaitForGroup());
  return sealer_->BringBackUntil(PartitionFamilies(), deadline);
}

std::size_t Store::CountSegmentedPartitions() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      PartitionFamilies(), [](const auto& family) { return family->segments().segmented(); }));
}

// The committer first: it waits for batches that wait for a family, which the maker has to make.
void Store::Stop() {
  worker_.Stop();
  if (sealer_ != nullptr) sealer_->Stop();
  if (committer_ != nullptr) committer_->Stop();
  if (maker_ != nullptr) maker_->Stop();
}

Status Store::Sync(TimePoint deadline) {
  Status synced = committer_->health();
  if (synced) synced = SyncSegments(1);  // appends may have been queued until Stop
  if (synced) synced = journal_->Checkpoint();
  if (synced) synced = FlushForRestart(deadline);
  // A shutdown that has lost records is not a clean one.
  GNEISS_RETURN_IF_ERROR(FindUnusableSegment());
  GNEISS_RETURN_IF_ERROR(std::move(synced));
  if (const Status written = WriteOptionsFile(); !written) {
    LOG(WARNING) << "no OPTIONS file store=" << options_.path.string()
                 << " error=" << written.error().detail;
  }
  return {};
}

Status Store::FlushForRestart(TimePoint deadline) {
  const std::uint64_t wal_bytes = WalBytesIn(options_.path);
  GNEISS_RETURN_IF_ERROR(FromRocks(db().SyncWAL(), "sync the WAL"));
  const bool is_wal_damaged = database_->HasDamagedWal();
  if (is_wal_damaged) deadline = TimePoint::max();
  if (!WaitForQueuedFlushes(db(), deadline)) return {};
  const std::vector<std::shared_ptr<Family>> families = PartitionFamilies();
  if (is_wal_damaged || wal_bytes > kWalBytesKept + kWalBytesKeptPerFamily * families.size()) {
    for (std::span left(families); !left.empty() && Clock::System().Now() < deadline;) {
      const std::size_t count = std::min(left.size(), kFlushedTogether);
      GNEISS_RETURN_IF_ERROR(Flush(rocksdb::FlushOptions(), left.first(count)));
      left = left.subspan(count);
    }
  }
  // Unless they would wait behind other flushes, the checkpoints are flushed even after the
  // deadline: damage to the WAL would take them together with what they are there to prove.
  return FromRocks(db().Flush(rocksdb::FlushOptions(), state_->handle()), "flush the checkpoints");
}

std::vector<FamilyKind> Store::FamilyKinds() const {
  std::vector<FamilyKind> kinds;
  kinds.push_back({db().GetOptions(), {rocksdb::kDefaultColumnFamilyName}});
  kinds.push_back({db().GetOptions(state_->handle()), {state_->name()}});
  const std::vector<std::shared_ptr<Family>> families = PartitionFamilies();
  if (families.empty()) return kinds;
  kinds.push_back({db().GetOptions(families.front()->handle()), {}});
  for (const auto& family : families) kinds.back().names.push_back(family->name());
  return kinds;
}

void Store::RemoveOptionsFiles() const {
  std::error_code error;
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(options_.path, error)) {
    if (entry.path().filename().string().starts_with("OPTIONS-")) files.push_back(entry.path());
  }
  for (const std::filesystem::path& file : files) std::filesystem::remove(file, error);
}

// For stock tools, which take the column families and their options from there.
Status Store::WriteOptionsFile() const {
  std::vector<FamilyKind> kinds = FamilyKinds();
  // A tool that opens a database for writing has to name all of its families.
  std::vector<std::string> names;
  GNEISS_RETURN_IF_ERROR(FromRocks(
      rocksdb::DB::ListColumnFamilies(db().GetDBOptions(), options_.path, &names), "list them"));
  std::erase_if(names, [&](const std::string& name) {
    return name == rocksdb::kDefaultColumnFamilyName || name == state_->name();
  });
  if (kinds.size() == 2) kinds.push_back({FamilyOptions(), {}});
  kinds.back().names = std::move(names);
  GNEISS_ASSIGN_OR_RETURN(const std::string text, OptionsText(db().GetDBOptions(), kinds));
  RemoveOptionsFiles();
  return ReplaceSmallFile(options_.path / kOptionsFile, text);
}

// The journal reports to the committer, and needs the segments, until the store has left it.
Store::~Store() {
  Stop();
  journal_.reset();
}

void Store::Release() {
  Stop();
  journal_.reset();
  sealer_.reset();
  committer_.reset();
  maker_.reset();
  {
    MutexLock lock(mutex_);
    families_.clear();
    ownerless_.clear();
    postponed_.clear();
  }
  state_.reset();
  database_.reset();
}

}  // namespace gneiss::engine

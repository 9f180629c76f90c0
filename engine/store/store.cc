// SPDX-License-Identifier: Apache-2.0
#include "engine/store/store.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <system_error>
#include <tuple>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/database/flush.h"
#include "engine/database/log_check.h"
#include "engine/files/current_file.h"
#include "engine/rocks/rocksdb_releases.h"
#include "engine/segment/segment_journal.h"
#include "engine/store/segment_recovery.h"

namespace gneiss::engine {
namespace {

// So many files of segments are open besides those that RocksDB has.
constexpr int kSegmentedShare = 4;
// What an idle store may keep in memtables: less is not worth a file per partition.
constexpr std::uint64_t kIdleMemtableBytesMax = std::uint64_t{16} << 20;

// Corruption that RocksDB reports in intact files may be the format of a newer version, whose store
// is not to be touched.
Errc CodeOfFailedOpen(const Error& error, const std::filesystem::path& path) {
  if (error.code == Errc::kUnsupportedVersion) return error.code;
  const Result<LogCheck> logs = CheckLogFiles(path);
  if (error.code != Errc::kCorrupt || !logs) return Errc::kStorage;
  const bool is_ours = logs->has_synced_sizes || !logs->ToStatus(path) ||
                       error.detail.contains("Missing sst file") ||
                       SaysTablesAreAheadOfWal(error.detail);
  return is_ours ? Errc::kCorrupt : Errc::kStorage;
}

// RocksDB refuses writes once the output of a flush or compaction is damaged or missing, although
// the WAL and the inputs have all of it. Only the text survives the wrapping of such a status.
bool IsAboutDamagedFile(const Error& failure) {
  return failure.detail.contains("Corruption: ") ||
         failure.detail.contains(".sst: No such file or directory");
}

}  // namespace

Result<std::shared_ptr<Store>> Store::Open(StoreOptions options) {
  if (options.file_system == nullptr) options.file_system = rocksdb::FileSystem::Default();
  std::error_code ignored;  // then the next clone tells
  std::filesystem::remove_all(options.path / kCloneDirectory, ignored);
  std::filesystem::remove_all(options.path / kCloneTemporary, ignored);
  std::filesystem::remove(options.path / kRefetchFile, ignored);
  std::shared_ptr<Store> store(new Store(std::move(options)));
  const StoreOptions& opened = store->options_;
  Store* const self = store.get();
  GNEISS_ASSIGN_OR_RETURN(
      store->journal_,
      SegmentJournal::Open(
          {.store = opened.path,
           .file_system = opened.file_system,
           .file_bytes = opened.segments.journal_file_bytes,
           .is_low_on_space = [disk = opened.disk] { return disk != nullptr && disk->low(); },
           .on_failure =
               [self](const Error& error) {
                 self->committer_->ReportFailure(rocksdb::Status::IOError(error.detail));
               }}));
  rocksdb::DBOptions db_options = StoreDbOptions(opened.budget);
  db_options.listeners.push_back(store->counters_);
  if (opened.memory != nullptr) db_options.write_buffer_manager = opened.memory->counter();
  Result<std::shared_ptr<Database>> database =
      Database::Open(opened.path, std::move(db_options), store->FamilyOptions(),
                     {{rocksdb::kDefaultColumnFamilyName, DefaultFamilyOptions()},
                      {format::kStateFamily, StateFamilyOptions()}},
                     opened.file_system);
  if (!database) {
    return Fail(CodeOfFailedOpen(database.error(), opened.path), database.error().detail,
                database.error().os_error);
  }
  store->database_ = std::move(*database);
  store->database_->file_system().synced_sizes().LimitRate();
  // Those of the last clean shutdown lack the families to come, and tools that believe them would
  // not find those beside a running broker.
  store->RemoveOptionsFiles();
  GNEISS_RETURN_IF_ERROR(store->Adopt(Database::TakeFamilies(store->database_)));
  GNEISS_RETURN_IF_ERROR(store->OpenSegments());
  store->maker_ = std::make_unique<FamilyMaker>(
      store->database_, store->FamilyOptions(), opened.on_create,
      [self](const rocksdb::Status& status) { self->committer_->ReportFailure(status); });
  store->committer_ = std::make_unique<Committer>(
      store->state_,
      CommitterOptions{
          .clock = opened.clock,
          .disk = opened.disk,
          .memory = opened.memory,
          .on_resume = [self] { self->ReadBackAll(); },
          .on_writable = [self] { self->ErasePostponed(); },
          // Refused while RocksDB itself holds writers back, which does as well.
          .on_exhausted = [self] { std::ignore = self->BeginFlush(); },
          .on_idle = [self] { self->FlushWhenIdle(); },
          .segments = {.directory = store->segments_,
                       .busy_bytes = opened.segments.busy_bytes,
                       .steady = {opened.segments.busy_bytes / 2, opened.segments.look_interval,
                                  opened.segments.quiet_bytes},
                       .memory = opened.memory,
                       .on_begin = [self](const auto& family) { self->sealer_->Add(family); },
                       .on_full = [self] { self->sealer_->Wake(); },
                       .journal = store->journal_.get(),
                       .idle_time = opened.segments.idle_time}});
  if (store->segments_ != nullptr) {
    store->sealer_ =
        std::make_unique<SegmentSealer>(store->database_, store->segments_, *store->committer_,
                                        opened.segments, opened.disk, opened.memory);
    store->SetMemtableRate(opened.budget);
  }
  return store;
}

// Those of partitions that are gone are of no use to anybody: families get their numbers once.
Status Store::OpenSegments() {
  const std::filesystem::path path = options_.path / format::kSegmentsDirectory;
  if (options_.segments.busy_bytes == 0 && !std::filesystem::exists(path)) return {};
  GNEISS_ASSIGN_OR_RETURN(segments_, SegmentDirectory::Open(path, options_.file_system));
  SetSegmentBudget(options_.budget);
  segments_->SetUnindexedMax(options_.segments.unindexed_bytes_max);
  std::set<std::uint32_t> known;
  for (const auto& family : PartitionFamilies()) known.insert(family->id());
  {
    MutexLock lock(mutex_);
    for (const auto& [name, family] : ownerless_) known.insert(family->id());
  }
  for (const std::uint32_t family : segments_->FamiliesLeft()) {
    if (known.contains(family)) continue;
    for (const SegmentFile& file : segments_->Left(family)) segments_->Remove(file);
  }
  return {};
}

Result<std::shared_ptr<ProducerCache>> Store::RecoverSegments(const format::PartitionRef& ref,
                                                              const std::shared_ptr<Family>& family,
                                                              Replication replication) {
  if (segments_ == nullptr) return {};
  if (const MutexLock lock(mutex_); recovered_.contains(family->id())) return {};
  const auto set_aside = [&](const SegmentFile& file, Offset begin) {
    return SetSegmentAside(ref, *family, file, begin);
  };
  GNEISS_ASSIGN_OR_RETURN(
      auto producers, engine::RecoverSegments(segments_, *state_, ref, family,
                                              options_.clock->WallMs(), replication, set_aside));
  if (const auto segments = family->segments().segments(); producers != nullptr && segments) {
    for (const auto& segment : *segments) {
      if (journal_->WasSyncedByReplay(segment->file())) segment->NoteRecoveredIsSynced();
    }
  }
  if (producers != nullptr) sealer_->AddRecovered(family);
  const MutexLock lock(mutex_);
  if (!segments_->Left(family->id()).empty()) recovered_.insert(family->id());
  return producers;
}

// What the committer had begun before it could know that a partition is kept back is over then.
Status Store::WaitForGroup() {
  GNEISS_RETURN_IF_ERROR(committer_->Park());
  committer_->Unpark();
  return {};
}

Result<Store::WithoutSegments> Store::TakeSegmentsOver(const std::shared_ptr<Family>& family) {
  family->segments().KeepBack();
  WithoutSegments kept(nullptr, [family](void*) { family->segments().LetGo(); });
  if (sealer_ == nullptr) return kept;
  GNEISS_RETURN_IF_ERROR(WaitForGroup());
  GNEISS_RETURN_IF_ERROR(sealer_->BringBack({family}));
  return kept;
}

Result<Store::WithoutSegments> Store::TakeAllSegmentsOver() {
  if (segments_ == nullptr) return nullptr;
  segments_->KeepBack();
  WithoutSegments kept(nullptr, [directory = segments_](void*) { directory->LetGo(); });
  GNEISS_RETURN_IF_ERROR(WaitForGroup());
  GNEISS_RETURN_IF_ERROR(sealer_->BringBack(PartitionFamilies()));
  return kept;
}

rocksdb::ColumnFamilyOptions Store::FamilyOptions() const {
  rocksdb::ColumnFamilyOptions options = PartitionFamilyOptions(options_.budget);
  options.compaction_filter_factory = filters_;
  return options;
}

// Finds out whose families these are.
Status Store::Adopt(std::vector<std::shared_ptr<Family>> families) {
  std::map<std::string, std::shared_ptr<Family>> by_name;
  for (std::shared_ptr<Family>& family : families) {
    if (family->name() == format::kStateFamily) {
      state_ = std::move(family);
    } else if (family->name() != rocksdb::kDefaultColumnFamilyName) {
      by_name.emplace(family->name(), std::move(family));
    }
  }
  GNEISS_RETURN_IF_ERROR(VerifyColumnFamily(db(), state_->handle()));
  GNEISS_RETURN_IF_ERROR(clones_.Load(*state_));
  MutexLock lock(mutex_);
  return BindFamilies(by_name);
}

Status Store::FindDamage() const {
  database_->file_system().synced_sizes().Flush();
  GNEISS_RETURN_IF_ERROR(VerifyColumnFamily(db(), state_->handle()));
  // Without its MANIFEST the whole disk may be gone, which no restart repairs.
  if (const Status writable = committer_->health();
      !writable && IsAboutDamagedFile(writable.error()) && CurrentManifest(path())) {
    return Fail(Errc::kCorrupt, writable.error().detail);
  }
  return FindUnusableSegment();
}

Status Store::FindUnusableSegment() const {
  for (const auto& family : PartitionFamilies()) {
    const auto segments = family->segments().segments();
    if (segments == nullptr) continue;
    for (const auto& segment : *segments) {
      if (!segment->IsUnusable() || family->segments().dropped()) continue;
      // Ingestion removes it from the list before it removes the file.
      const auto still = family->segments().segments();
      if (still == nullptr || std::ranges::count(*still, segment) == 0) continue;
      return Fail(Errc::kCorrupt,
                  segments_->PathOf(segment->file()).string() + " is missing or damaged");
    }
  }
  return {};
}

std::vector<format::PartitionRef> Store::Partitions() const {
  std::vector<format::PartitionRef> partitions;
  MutexLock lock(mutex_);
  partitions.reserve(families_.size());
  for (const auto& [ref, family] : families_) partitions.push_back(ref);
  return partitions;
}

void Store::SetMemtableRate(const StoreBudget& budget) {
  const std::size_t rate = MemtableRate(budget);
  committer_->SetMemtableRate(rate);
  // Less than that: else partitions would go to and fro.
  const auto look =
      std::chrono::duration_cast<std::chrono::seconds>(options_.segments.look_interval);
  sealer_->SetQuietRoom(rate / 2 *
                        std::max<std::size_t>(1, static_cast<std::size_t>(look.count())));
}

void Store::SetSegmentBudget(const StoreBudget& budget) {
  segments_->SetSeats(budget.segmented_max);
  segments_->SetSteadyMemory(budget.steady_memory);
  segments_->SetTailMemory(budget.tail_memory, budget.all_tail_memory);
  segments_->SetOpenBytesMax(budget.open_segment_bytes);
  segments_->SetOpenFilesMax(budget.open_files_max / kSegmentedShare);
}

// What can be set per family only stays as it was: RocksDB writes and fsyncs its MANIFEST for each.
void Store::SetBudget(const StoreBudget& budget) {
  if (sealer_ != nullptr) SetMemtableRate(budget);
  if (segments_ != nullptr) SetSegmentBudget(budget);
  const rocksdb::Status status =
      db().SetDBOptions({{"max_total_wal_size", std::to_string(WalBytesMax(budget))},
                         {"max_open_files", std::to_string(budget.open_files_max)}});
  LOG_IF(ERROR, !status.ok()) << "store keeps its old budget path=" << options_.path.string()
                              << " error=" << status.ToString();
}

std::shared_ptr<Family> Store::FindFamily(const format::PartitionRef& ref) const {
  MutexLock lock(mutex_);
  const auto at = families_.find(ref);
  return at == families_.end() ? nullptr : at->second;
}

std::vector<std::shared_ptr<Family>> Store::PartitionFamilies() const {
  std::vector<std::shared_ptr<Family>> families;
  MutexLock lock(mutex_);
  for (const auto& [ref, family] : families_) families.push_back(family);
  return families;
}

void Store::Register(std::weak_ptr<Recoverable> state) {
  MutexLock lock(mutex_);
  // Only when the list would have to grow: with thousands of partitions a sweep takes time.
  if (recoverables_.size() == recoverables_.capacity()) {
    std::erase_if(recoverables_, [](const auto& known) { return known.expired(); });
  }
  recoverables_.push_back(std::move(state));
}

void Store::ReadBackAll() {
  std::vector<std::weak_ptr<Recoverable>> all;
  {
    MutexLock lock(mutex_);
    all = recoverables_;
  }
  for (const std::weak_ptr<Recoverable>& weak : all) {
    if (const std::shared_ptr<Recoverable> state = weak.lock()) state->ReadBack(*this);
  }
}

// A store that nobody writes to any more gives its memory back, and is quick to open again even
// after a crash. The flushes run in the background.
void Store::FlushWhenIdle() {
  std::uint64_t bytes = 0;
  db().GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
  if (bytes < kIdleMemtableBytesMax) return;
  if (Status flushed = BeginFlush(); !flushed) {
    LOG(WARNING) << "flush of an idle store failed error=" << flushed.error().detail;
  }
}

Status Store::Flush(const rocksdb::FlushOptions& options,
                    std::span<const std::shared_ptr<Family>> families) {
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  for (const auto& family : families) handles.push_back(family->handle());
  return FromRocks(FlushFamilies(*state_, options, handles), "flush " + options_.path.string());
}

Status Store::BeginFlush() {
  rocksdb::FlushOptions options = FlushAtOnce();
  options.wait = false;
  std::vector<std::shared_ptr<Family>> families = PartitionFamilies();
  families.push_back(state_);
  return Flush(options, families);
}

}  // namespace gneiss::engine

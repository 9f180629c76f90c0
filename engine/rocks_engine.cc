// SPDX-License-Identifier: Apache-2.0
#include "engine/rocks_engine.h"

#include <glog/logging.h>
#include <sys/stat.h>

#include <algorithm>
#include <optional>
#include <set>
#include <system_error>
#include <thread>
#include <utility>

#include "engine/api/disk_health.h"
#include "engine/base/fault_point.h"
#include "engine/base/parallel.h"
#include "engine/base/rocks_status.h"
#include "engine/base/sync_directory.h"
#include "engine/clone/partition_cloner.h"
#include "engine/files/passing_errors.h"
#include "engine/format/format.h"
#include "engine/metadata/stored_clock.h"
#include "engine/refetch/file_refetch.h"
#include "engine/set_aside/entry_directory.h"
#include "engine/snapshot/engine_snapshot.h"
#include "engine/stores/descriptors.h"
#include "protocol/base/process_limits.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

// Reading the state of a partition is a few lookups, and computes more than it waits.
constexpr std::size_t kLogsPerOpener = 200;
// 300 bytes each.
constexpr std::size_t kPreferredMax = 10'000;
// Closing waits for fsyncs.
constexpr std::size_t kClosers = 8;
// What closing a partition takes after ingestion has ended: checkpoint, OPTIONS file, memory.
constexpr std::chrono::microseconds kCloseTimePerPartition{250};
// A start on a full disk waits for 1, 2, 4, 8 and 16 looks of DiskGuard, and then for 16 each time.
constexpr int kDoublingsOfTheWait = 4;
constexpr int kWaitsBesideOpenStores = 5;

// What makes a data directory unusable without a mistake of the operator: others can be served.
bool MayBeOffline(Errc code) { return code == Errc::kStorage; }

// What `gneiss repair` has left for people to look at and remove (engine/repair).
std::uint64_t CountDamagedStores(const std::vector<std::filesystem::path>& data_dirs) {
  std::uint64_t count = 0;
  for (const std::filesystem::path& directory : data_dirs) {
    std::error_code error;
    for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
         it.increment(error)) {
      if (it->path().filename().string().find(".damaged-") != std::string::npos) ++count;
    }
  }
  return count;
}

std::vector<HeldPartition> HeldAmong(const std::vector<std::shared_ptr<RocksPartitionLog>>& logs) {
  std::vector<HeldPartition> held;
  for (const auto& log : logs) {
    const LogOffsets offsets = log->offsets();
    if (offsets.last_stable >= offsets.high_watermark) continue;
    const std::vector<ActiveProducer> producers = CachedProducers(*log);
    const auto first = std::ranges::find(producers, offsets.last_stable,
                                         &ActiveProducer::current_txn_start_offset);
    if (first == producers.end()) continue;  // it has ended meanwhile
    held.push_back({log->topic_partition(), first->producer_id, first->last_timestamp});
  }
  return held;
}

// More than there are cores, for a start with an empty page cache.
std::size_t OpenersMax() { return 4 * std::max<std::size_t>(2, UsableCores()); }

// How many threads each closer may use to wait for fsyncs. Their stacks count against RLIMIT_DATA.
std::size_t SyncThreadsPerCloser() {
  constexpr std::size_t kStackBytes = std::size_t{8} << 20, kThreadsMax = 32;
  const std::size_t affordable = ProcessMemory::Own().Headroom() / kStackBytes / kClosers;
  return std::clamp<std::size_t>(affordable, 1, kThreadsMax);
}

// All segments become durable first, whatever that takes. The remaining time goes into ingesting
// them, so that stock RocksDB tools see their batches. Store::Sync reports a failed fsync.
void CloseSegments(const std::vector<std::shared_ptr<Store>>& stores, TimePoint deadline) {
  for (const auto& store : stores) store->BeginShutdown();
  const std::size_t threads = SyncThreadsPerCloser();
  // Flushes of small memtables mostly wait for fsyncs, too.
  rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(
      static_cast<int>(std::min(threads, 2 * stores.size())), rocksdb::Env::Priority::HIGH);
  // More than about 32 fsyncs at a time only contend.
  const std::size_t threads_each =
      std::min(threads, 32 / std::clamp<std::size_t>(stores.size(), 1, kClosers));
  std::vector<Status> results(stores.size());
  RunInParallel(stores.size(), kClosers,
                [&](std::size_t i) { results[i] = stores[i]->SyncSegments(threads_each); });
  RunInParallel(stores.size(), kClosers, [&](std::size_t i) {
    if (results[i]) results[i] = stores[i]->IngestSegmentsUntil(deadline);
    LOG_IF(WARNING, !results[i]) << "segments stay until the next start store="
                                 << stores[i]->path().string()
                                 << " error=" << results[i].error().detail;
  });
  std::size_t left = 0;
  for (const auto& store : stores) left += store->CountSegmentedPartitions();
  LOG_IF(INFO, left > 0) << "shutdown leaves segments for the next start to ingest partitions="
                         << left;
}

}  // namespace

// When a file was last added to one of its stores. Opening them changes that.
static std::optional<TimestampMs> LastWriteTime(const DataDirectory& directory) {
  std::optional<TimestampMs> last;
  for (const int store : directory.stores()) {
    struct stat status{};
    if (::stat(directory.StorePath(store).c_str(), &status) == 0)
      last = std::max(last, std::optional(TimestampMs{status.st_mtime} * 1000));
  }
  return last;
}

Result<std::unique_ptr<Engine>> Engine::Open(EngineOptions options) {
  return RocksEngine::Open(std::move(options), rocksdb::FileSystem::Default());
}

Result<std::unique_ptr<RocksEngine>> RocksEngine::Open(
    EngineOptions options, std::shared_ptr<rocksdb::FileSystem> file_system) {
  std::unique_ptr<RocksEngine> engine(new RocksEngine(std::move(options)));
  for (const auto priority : {rocksdb::Env::Priority::LOW, rocksdb::Env::Priority::HIGH}) {
    // Never fewer: a program that embeds the engine shares these pools.
    rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(
        std::max(engine->options_.background_threads, static_cast<int>(UsableCores() / 8)),
        priority);
  }
  GNEISS_ASSIGN_OR_RETURN(auto directories, engine->ClaimDirectories());
  std::size_t stores = 0;
  std::optional<TimestampMs> written_at;
  for (const LogDirectory& directory : directories) {
    if (directory.claim == nullptr) continue;
    stores += directory.claim->stores().size();
    written_at = std::max(written_at, LastWriteTime(*directory.claim));
  }
  GNEISS_RETURN_IF_ERROR(CheckDescriptors(stores, DescriptorLimit()));
  engine->write_timer_ = std::make_shared<WriteTimer>(file_system, engine->options_.data_dirs);
  file_system = std::make_shared<PassingErrors>(engine->write_timer_);
  engine->stores_ = std::make_unique<StoreSet>(engine->options_, std::move(directories),
                                               file_system, *engine->write_timer_);
  GNEISS_RETURN_IF_ERROR(engine->OpenDatabases(file_system));
  GNEISS_RETURN_IF_ERROR(
      StoredClock(*engine->metadata_log_, *engine->options_.clock).Restore(written_at));
  // Before the first store is made: a start refuses stores without metadata (found_data.h).
  GNEISS_RETURN_IF_ERROR(SyncDirectory(engine->options_.metadata_dir));
  engine->placements_ = std::make_unique<PlacementTable>(*engine->metadata_log_);
  engine->move_table_ = std::make_unique<MoveTable>(*engine->metadata_log_);
  GNEISS_RETURN_IF_ERROR(engine->move_table_->Load());
  GNEISS_RETURN_IF_ERROR(engine->stores_->Adopt(*engine->placements_, *engine->move_table_));
  if (engine->metadata_directory_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(engine->metadata_directory_->RaiseFormat());
  }
  engine->housekeeper_ = std::make_unique<Housekeepers>(
      Housekeeper::Options{.clock = engine->options_.clock,
                           .check_interval = engine->options_.retention_check_interval},
      engine->options_.data_dirs.size());
  engine->mover_ = std::make_unique<PartitionMover>(*engine->stores_, *engine->move_table_,
                                                    *engine->housekeeper_, *engine->options_.clock);
  engine->log_ends_ = std::make_unique<LogEndWriter>(
      *engine->metadata_log_, *engine->options_.clock, engine->options_.log_end_interval,
      [](const PartitionLog& log) {
        return dynamic_cast<const RocksPartitionLog&>(log).BackUpState();
      });
  GNEISS_RETURN_IF_ERROR(engine->log_ends_->Load());
  if (engine->options_.cleaner.enabled) {
    engine->cleaner_ =
        std::make_unique<CleanerPool>(engine->options_.cleaner, *engine->options_.clock,
                                      [self = engine.get()] { return self->LogsToClean(); });
  }
  return engine;
}

// RocksDB writes when it opens, and what is offline after the start stays so. Hence the start waits
// for room: until it comes where there is nothing to serve without it, and else for a while. Stores
// that are open must be served in the end, for deleting their topics may be the way to make room.
Status RocksEngine::OpenDatabases(const std::shared_ptr<rocksdb::FileSystem>& file_system) {
  int waits_beside_open_stores = 0;
  for (int waits = 0;; ++waits) {
    // The metadata log opens beside the stores: most of either is waiting for the disk.
    Result<std::unique_ptr<RocksMetadataLog>> metadata_log = std::move(metadata_log_);
    std::thread opener([&] {
      if (*metadata_log != nullptr) return;
      metadata_log =
          RocksMetadataLog::Open(options_.metadata_dir / format::kMetadataDirectory, file_system);
    });
    Status opened = stores_->OpenExisting();
    opener.join();
    if (metadata_log) {
      metadata_log_ = std::move(*metadata_log);
    } else {
      opened = std::unexpected(std::move(metadata_log.error()));
    }
    if (opened || !IsFullDisk(opened.error())) return opened;
    const bool has_metadata = metadata_log_ != nullptr;
    if (!options_.on_wait_for_room) return has_metadata ? Status() : opened;
    const bool could_serve = has_metadata && !stores().empty();
    if (could_serve && waits_beside_open_stores++ == kWaitsBesideOpenStores) return {};
    if (!has_metadata) stores_->FoundFull(options_.metadata_dir);
    LOG(ERROR) << "the disk is full, startup is waiting for disk space cause=\""
               << opened.error().detail << "\"";
    options_.on_wait_for_room();
    std::this_thread::sleep_for(options_.disk_check_interval *
                                (1 << std::min(waits, kDoublingsOfTheWait)));
  }
}

std::vector<std::shared_ptr<RocksPartitionLog>> RocksEngine::Logs() const {
  std::vector<std::shared_ptr<RocksPartitionLog>> logs;
  MutexLock lock(mutex_);
  logs.reserve(logs_.size());
  for (const auto& [ref, log] : logs_) logs.push_back(log);
  return logs;
}

// A replica has to know that it had a tombstone before the leader removes it (LogRecovery).
std::vector<std::shared_ptr<RocksPartitionLog>> RocksEngine::LogsToClean() {
  std::vector<std::shared_ptr<RocksPartitionLog>> logs = Logs();
  const auto expires_soon = [this](const auto& log) {
    const LogConfig config = log->cleaning_view().config;
    return config.cleanup_compact &&
           std::chrono::milliseconds(config.delete_retention_ms) < 2 * options_.log_end_interval;
  };
  if (options_.is_in_cluster && std::ranges::any_of(logs, expires_soon))
    std::ignore = log_ends_->RecordNow();  // its thread reports failures
  return logs;
}

RocksEngine::~RocksEngine() {
  const Status closed = CloseStores(Shutdown::kAbrupt);
  LOG_IF(ERROR, !closed) << "close of the engine failed error=" << closed.error().detail;
}

Result<std::vector<LogDirectory>> RocksEngine::ClaimDirectories() {
  if (options_.data_dirs.empty()) {
    return Fail(Errc::kInvalidArgument, "No data directory is given.");
  }
  const std::set<std::filesystem::path> paths(options_.data_dirs.begin(), options_.data_dirs.end());
  if (paths.size() != options_.data_dirs.size()) {
    return Fail(Errc::kInvalidArgument, "A data directory is given twice.");
  }
  if (!paths.contains(options_.metadata_dir)) {
    GNEISS_ASSIGN_OR_RETURN(metadata_directory_, DataDirectory::Claim(options_.metadata_dir));
  }
  std::vector<LogDirectory> directories;
  std::optional<Error> failure;
  for (const std::filesystem::path& path : options_.data_dirs) {
    LogDirectory& directory = directories.emplace_back();
    directory.path = path;
    auto claim = DataDirectory::Claim(path);
    if (claim) {
      directory.claim = std::move(*claim);
      RemovePartialEntries(path);
      continue;
    }
    failure = claim.error();
    if (!MayBeOffline(failure->code) || path == options_.metadata_dir) {
      return std::unexpected(std::move(*failure));
    }
    LOG(ERROR) << "data directory is offline, the others are served path=" << path.string()
               << " cause=\"" << failure->detail << "\"";
  }
  if (std::ranges::none_of(directories, [](const auto& d) { return d.claim != nullptr; })) {
    return std::unexpected(std::move(*failure));
  }
  return directories;
}

void RocksEngine::SetCleanerOptions(const CleanerOptions& options) {
  if (cleaner_ != nullptr) cleaner_->SetOptions(options);
}

Status RocksEngine::Close() { return CloseStores(Shutdown::kClean); }

Status RocksEngine::CloseStores(Shutdown how) {
  const TimePoint began = Clock::System().Now();
  if (cleaner_ != nullptr) cleaner_->Stop();
  if (mover_ != nullptr) mover_->Stop();
  std::map<format::PartitionRef, std::shared_ptr<RocksPartitionLog>> logs;
  {
    MutexLock lock(mutex_);
    if (std::exchange(closed_, true) || stores_ == nullptr) return {};
    logs.swap(logs_);
  }
  if (housekeeper_ != nullptr) housekeeper_->Stop();
  if (log_ends_ != nullptr) log_ends_->Stop();
  const std::vector<std::shared_ptr<Store>> stores = stores_->stores();
  TimePoint deadline = TimePoint::max();
  if (const auto limit = options_.segments.close_time_max) {
    deadline = began + *limit;
    for (const auto& store : stores)
      deadline -= kCloseTimePerPartition * std::ssize(store->Partitions());
    deadline = std::max(deadline, began + *limit / 3);  // a few busy ones among many quiet ones
  }
  if (how == Shutdown::kClean) {
    CloseSegments(stores, deadline);
    for (const auto& [ref, log] : logs) log->WriteCheckpoint([](const Status&) {});
  }
  std::vector<Status> synced(stores.size());
  RunInParallel(stores.size(), kClosers, [&](std::size_t i) {
    stores[i]->Stop();
    if (how == Shutdown::kClean) synced[i] = stores[i]->Sync(deadline);
  });
  if (how == Shutdown::kClean) RecordShutdown(synced);
  for (const auto& [ref, log] : logs) log->Close();
  RunInParallel(stores.size(), kClosers, [&](std::size_t i) { stores[i]->Release(); });
  for (Status& status : synced) GNEISS_RETURN_IF_ERROR(std::move(status));
  return {};
}

// What the next start lacks of these logs was taken by damage, and not by a power cut.
void RocksEngine::RecordShutdown(std::span<const Status> stores_synced) {
  const auto is_unsynced = [](const Status& one) {
    return !one && one.error().code != Errc::kCorrupt;
  };
  if (std::ranges::any_of(stores_synced, is_unsynced) && !has_found_damage_) return;
  Status recorded = log_ends_->RecordNow(/*are_synced=*/true);
  if (recorded) recorded = metadata_log_->FlushIfWalIsDamaged();
  LOG_IF(WARNING, !recorded) << "cannot checkpoint log end offsets error="
                             << recorded.error().detail;
}

void RocksEngine::ForgetLostReplicas(std::span<const PartitionToOpen> partitions) {
  std::vector<TopicPartition> lost;
  for (const PartitionToOpen& partition : partitions) {
    const format::PartitionRef ref{partition.topic_id, partition.tp.partition};
    if (!partition.can_refetch || !stores_->IsLost(ref)) continue;
    log_ends_->Forget(ref);
    stores_->ForgetIfOffline(ref);
    // If the old disk was only not mounted, it takes the place of this directory again. The
    // controllers then have the replica in a directory that is gone, which marks the old one stale.
    if (const std::vector<std::size_t> fresh = stores_->NewDirectories(); !fresh.empty()) {
      PreferDirectory(partition.tp, fresh[lost.size() % fresh.size()]);
    }
    lost.push_back(partition.tp);
  }
  LOG_IF(WARNING, !lost.empty())
      << "replicas of a lost log directory are fetched again from their leaders partitions="
      << lost.size() << " first=" << lost.front();
}

Status RocksEngine::PlaceInLostDirectory(std::span<const Partition> partitions) {
  std::vector<format::PartitionRef> refs;
  for (const auto& [topic_id, partition] : partitions) refs.push_back({topic_id, partition});
  return stores_->PlaceInLostDirectory(refs);
}

std::vector<Engine::OpenedPartition> RocksEngine::OpenPartitions(
    std::span<const PartitionToOpen> partitions) {
  ForgetLostReplicas(partitions);
  std::vector<OpenedPartition> opened(partitions.size());
  MutexLock lock(mutex_);
  std::vector<std::size_t> fresh;
  std::vector<StoreSet::Wanted> refs;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const format::PartitionRef ref{partitions[i].topic_id, partitions[i].tp.partition};
    if (const auto known = logs_.find(ref); known != logs_.end()) {
      opened[i] = known->second;
    } else if (closed_) {
      opened[i] = Fail(Errc::kShuttingDown, "the engine is closed");
    } else {
      fresh.push_back(i);
      StoreSet::Wanted& wanted = refs.emplace_back(ref);
      if (const auto preferred = preferred_.extract(partitions[i].tp)) {
        wanted.directory = preferred.mapped();
      }
    }
  }
  if (fresh.empty()) return opened;
  const std::vector<Result<Place>> places = stores_->Find(refs);
  std::vector<std::shared_ptr<RocksPartitionLog>> logs(fresh.size());
  RunInParallel(
      fresh.size(), std::min(fresh.size() / kLogsPerOpener + 1, OpenersMax()),
      [&](std::size_t i) { opened[fresh[i]] = OpenLog(partitions[fresh[i]], places[i], logs[i]); });
  for (std::size_t i = 0; i < fresh.size(); ++i) {
    if (logs[i] == nullptr) continue;
    const std::int64_t lost = logs[i]->health().records_lost_at_end;
    records_lost_ += static_cast<std::uint64_t>(lost);
    if (lost > 0) ++partitions_with_losses_;
    housekeeper_->Add(logs[i]);
    log_ends_->Add(logs[i]);
    logs_.emplace(refs[i].ref, std::move(logs[i]));
  }
  return opened;
}

// kWouldBlock if it has succeeded.
Error RocksEngine::DiscardReplica(const format::PartitionRef& ref, Store& store,
                                  SetAsideReason reason) {
  if (const auto kept = store.SetAside(ref, Offset(0), reason); !kept)
    return {Errc::kStorage, "an earlier replica cannot be set aside: " + kept.error().detail};
  if (stores_->BeginErasure(ref) != nullptr) store.Erase(ref);
  log_ends_->Forget(ref);
  SetDamage(ref, std::nullopt);
  return {Errc::kWouldBlock, "an earlier replica is being erased"};
}

Engine::OpenedPartition RocksEngine::OpenLog(const PartitionToOpen& partition,
                                             const Result<Place>& place,
                                             std::shared_ptr<RocksPartitionLog>& log) {
  if (!place) return std::unexpected(place.error());
  const format::PartitionRef ref{partition.topic_id, partition.tp.partition};
  if (place->is_new && partition.can_refetch && place->store->FindFamily(ref) != nullptr)
    return std::unexpected(DiscardReplica(ref, *place->store, SetAsideReason::kOutdated));
  if (const auto damage = DamageOf(ref); damage && damage->code == Errc::kCorrupt) {
    return std::unexpected(partition.can_refetch
                               ? DiscardReplica(ref, *place->store, SetAsideReason::kDamaged)
                               : *damage);
  }
  const auto ended_at = log_ends_->EndOf(ref);
  auto opened =
      RocksPartitionLog::Open({.tp = partition.tp,
                               .topic_id = partition.topic_id,
                               .place = *place,
                               .ended_at = ended_at.log_end,
                               .high_watermark = ended_at.high_watermark,
                               .replication = partition.replication,
                               .clock = options_.clock,
                               .attention = housekeeper_->attention(),
                               .recovery = {.backup = log_ends_->BackupOf(ref),
                                            .skips_lost_records = options_.skips_lost_records}},
                              partition.config);
  if (!opened && opened.error().code == Errc::kCorrupt) {
    std::string& text = opened.error().detail;
    if (!text.contains("gneiss repair"))
      text = partition.tp.ToString() + ": " + text + ". Stop the broker and run `gneiss repair`.";
    LOG(ERROR) << "a damaged partition is offline: " << text;
    SetDamage(ref, opened.error());
    return OpenLog(partition, place, log);
  }
  if (opened || opened.error().code == Errc::kWouldBlock) {
    SetDamage(ref, std::nullopt);
  } else {
    SetDamage(ref,
              Error{opened.error().code, partition.tp.ToString() + ": " + opened.error().detail});
  }
  GNEISS_ASSIGN_OR_RETURN(log, std::move(opened));
  if (options_.is_in_cluster) FileRefetch::FindInterrupted(log);
  return log;
}

std::optional<Error> RocksEngine::DamageOf(const format::PartitionRef& ref) const {
  const MutexLock lock(damaged_mutex_);
  const auto found = damaged_.find(ref);
  return found == damaged_.end() ? std::nullopt : std::optional(found->second);
}

void RocksEngine::SetDamage(const format::PartitionRef& ref, std::optional<Error> damage) {
  const MutexLock lock(damaged_mutex_);
  damaged_.erase(ref);
  if (damage) damaged_.emplace(ref, std::move(*damage));
}

std::vector<std::string> RocksEngine::DescribeOfflineLogs() const {
  std::vector<std::string> lines;
  const MutexLock lock(damaged_mutex_);
  for (const auto& [ref, damage] : damaged_) lines.push_back(damage.detail);
  return lines;
}

// A standalone broker has no other copy of its metadata, so it would not start again.
Status RocksEngine::FindDamageForRestart() {
  std::vector<Status> results;
  for (const std::shared_ptr<Store>& store : stores()) results.push_back(store->FindDamage());
  rocksdb::DB& metadata = metadata_log_->db();
  if (options_.is_in_cluster)
    results.push_back(VerifyColumnFamily(metadata, metadata.DefaultColumnFamily()));
  for (Status& result : results) {
    if (result || result.error().code != Errc::kCorrupt) continue;
    has_found_damage_ = true;
    return std::move(result);
  }
  return {};
}

void RocksEngine::DropPartition(const TopicPartition& tp, const Uuid& topic_id) {
  const format::PartitionRef ref{topic_id, tp.partition};
  std::shared_ptr<RocksPartitionLog> log;
  std::shared_ptr<Store> store;
  {
    MutexLock lock(mutex_);
    if (const auto known = logs_.find(ref); known != logs_.end()) {
      log = std::move(known->second);
      logs_.erase(known);
    }
    if (!closed_) store = stores_->BeginErasure(ref);
  }
  // What was not open, its store being offline, is erased when the store is back (DropUnclaimed).
  if (log != nullptr) {
    log->Drop();
  } else if (store != nullptr) {
    store->Erase(ref);
  } else if (options_.is_in_cluster) {
    stores_->ForgetIfOffline(ref);
  }
  mover_->Forget(ref);
  SetDamage(ref, std::nullopt);
  log_ends_->Forget(ref);
}

void RocksEngine::PreferDirectory(const TopicPartition& tp, std::size_t directory) {
  MutexLock lock(mutex_);
  if (preferred_.size() < kPreferredMax || preferred_.contains(tp)) preferred_[tp] = directory;
}

std::vector<Status> RocksEngine::MovePartitions(std::span<const PartitionToMove> partitions) {
  std::vector<Status> answers(partitions.size());
  std::vector<PartitionMover::Wish> wishes;
  std::vector<std::size_t> asked;  // of each wish, the index of its partition
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const PartitionToMove& partition = partitions[i];
    std::shared_ptr<RocksPartitionLog> log = FindLog({partition.topic_id, partition.tp.partition});
    if (log == nullptr) {
      answers[i] = Fail(Errc::kNotFound, partition.tp.ToString() + " is not served here.");
    } else if (!stores_->IsOnline(partition.directory)) {
      answers[i] = Fail(Errc::kStorage, "The data directory is offline.");
    } else {
      wishes.push_back({std::move(log), partition.directory});
      asked.push_back(i);
    }
  }
  if (const Status recorded = mover_->Request(wishes); !recorded) {
    for (const std::size_t i : asked) answers[i] = recorded;
  }
  return answers;
}

Status RocksEngine::ClonePartitions(std::span<const PartitionToClone> clones) {
  std::vector<std::pair<std::shared_ptr<Store>, format::PartitionRef>> begun;
  Status cloned;
  MutexLock places(mover_->places_mutex());  // a clone lies in the store of its source
  for (std::size_t i = 0; i < clones.size() && cloned; ++i) {
    const PartitionToClone& clone = clones[i];
    const format::PartitionRef source{clone.source_id, clone.source.partition};
    const format::PartitionRef target{clone.target_id, clone.target.partition};
    const std::shared_ptr<RocksPartitionLog> log = FindLog(source);
    const std::shared_ptr<Store> store = log == nullptr ? nullptr : log->store().lock();
    if (store == nullptr) {
      cloned = Fail(Errc::kNotFound, clone.source.ToString() + " is not served here.");
      break;
    }
    // In the store of its source: files cannot be linked into another database.
    stores_->PlaceBeside(source, target);
    begun.emplace_back(store, target);
    cloned = ClonePartition(*store, *log, clone);
  }
  if (cloned) {
    GNEISS_FAULT_POINT("clone.before_record");
    return {};
  }
  GNEISS_FAULT_POINT("clone.before_undo");
  for (const auto& [store, ref] : begun) store->Erase(ref);
  return cloned;
}

std::shared_ptr<RocksPartitionLog> RocksEngine::FindLog(const format::PartitionRef& ref) const {
  MutexLock lock(mutex_);
  const auto known = logs_.find(ref);
  return closed_ || known == logs_.end() ? nullptr : known->second;
}

// The metadata is complete by now, and has not heard of them.
RocksEngine::PartitionsInStores RocksEngine::DropInterruptedClones() {
  PartitionsInStores dropped;
  for (const std::shared_ptr<Store>& store : stores_->stores()) {
    for (const format::PartitionRef& ref : store->clones().List()) {
      LOG(INFO) << "dropping what an interrupted clone or deletion has left topic_id="
                << ref.topic_id << " partition=" << ref.partition;
      GNEISS_FAULT_POINT("clone.before_drop");
      store->Erase(ref);
      dropped.emplace(store.get(), ref);
    }
  }
  return dropped;
}

std::vector<Engine::StoredPartition> RocksEngine::Unclaimed() const {
  std::vector<StoredPartition> unclaimed;
  const std::vector<StoreSet::PartitionInStore> stored = stores_->Partitions();
  MutexLock lock(mutex_);
  for (const StoreSet::PartitionInStore& placed : stored) {
    const format::PartitionRef& ref = placed.partition;
    if (!logs_.contains(ref)) unclaimed.push_back({ref.topic_id, ref.partition});
  }
  return unclaimed;
}

Result<std::vector<SetAsideEntry>> RocksEngine::DescribeUnclaimed() const {
  std::vector<SetAsideEntry> entries;
  for (const auto& [ref, store] : stores_->Partitions()) {
    if (store == nullptr || FindLog(ref) != nullptr) continue;
    if (std::ranges::count(store->clones().List(), ref) > 0) continue;
    GNEISS_ASSIGN_OR_RETURN(auto entry, store->DescribeStray(ref));
    if (entry) entries.push_back(std::move(*entry));
  }
  return entries;
}

Result<std::optional<SetAsideEntry>> RocksEngine::SetAside(const StoredPartition& partition,
                                                           SetAsideReason reason) {
  const format::PartitionRef ref{partition.topic_id, partition.partition};
  const MutexLock places(mover_->places_mutex());
  const std::vector<StoreSet::PartitionInStore> stored = stores_->Partitions();
  const auto placed = std::ranges::find(stored, ref, &StoreSet::PartitionInStore::partition);
  if (placed == stored.end() || placed->store == nullptr) return std::nullopt;
  Store::WithoutSegments ingested;
  if (const auto family = placed->store->FindFamily(ref); family && FindLog(ref)) {
    // RocksDB refuses a damaged segment, which is then set aside as it is.
    auto taken = placed->store->TakeSegmentsOver(family);
    if (!taken && taken.error().code != Errc::kCorrupt) return std::unexpected(taken.error());
    ingested = std::move(taken).value_or(nullptr);
  }
  return placed->store->SetAside(ref, Offset(0), reason);
}

void RocksEngine::DropUnclaimed(const std::function<bool(const StoredPartition&)>& is_gone) {
  const PartitionsInStores clones = DropInterruptedClones();
  for (const std::shared_ptr<Store>& store : stores_->stores()) store->EndClaims();
  for (const StoreSet::PartitionInStore& placed : stores_->Partitions()) {
    const format::PartitionRef& ref = placed.partition;
    if (placed.store == nullptr && options_.is_in_cluster &&
        is_gone({ref.topic_id, ref.partition})) {
      log_ends_->Forget(ref);
      stores_->ForgetIfOffline(ref);
    }
    if (placed.store == nullptr || clones.contains({placed.store.get(), ref})) continue;
    {
      MutexLock lock(mutex_);
      if (logs_.contains(ref) || DamageOf(ref)) continue;
    }
    // Without a family nothing is left of it but where it was: a clone's removal was interrupted at
    // its very end.
    if (is_gone({ref.topic_id, ref.partition}) || placed.store->FindFamily(ref) == nullptr) {
      if (stores_->BeginErasure(ref) != nullptr) placed.store->Erase(ref);
      if (is_gone({ref.topic_id, ref.partition})) log_ends_->Forget(ref);
    } else {
      LOG(WARNING) << "partition is not in the metadata and stays offline topic_id=" << ref.topic_id
                   << " partition=" << ref.partition;
    }
  }
  mover_->Resume([this](const format::PartitionRef& ref) { return FindLog(ref); },
                 [&](const format::PartitionRef& ref) {
                   return is_gone({ref.topic_id, ref.partition}) ||
                          !stores_->HoldsAny(ref.topic_id);
                 });
}

bool RocksEngine::MayHold(const Uuid& topic_id) const { return stores_->HoldsAny(topic_id); }

EngineStats RocksEngine::Stats(std::size_t partitions_max) const {
  EngineStats stats;
  stats.directories = LogDirs();
  stats.damaged_stores_kept = CountDamagedStores(options_.data_dirs);
  stats.stores = stores_->Stats();
  {
    MutexLock lock(mutex_);
    stats.snapshots = snapshots_;
    stats.records_lost = records_lost_;
    stats.partitions_with_losses = partitions_with_losses_;
  }
  stats.housekeeping = housekeeper_->stats();
  if (cleaner_ != nullptr) stats.cleaner = cleaner_->stats();
  std::vector<std::shared_ptr<RocksPartitionLog>> logs = Logs();
  stats.partition_count = logs.size();
  stats.held = HeldAmong(logs);
  std::ranges::sort(logs, {}, [](const auto& log) { return log->topic_partition(); });
  if (logs.size() > partitions_max) logs.resize(partitions_max);
  for (const auto& log : logs) {
    const LogOffsets offsets = log->offsets();
    stats.partitions.push_back({.tp = log->topic_partition(),
                                .log_start = offsets.log_start,
                                .high_watermark = offsets.high_watermark,
                                .size_bytes = log->size_bytes(),
                                .disk_bytes = log->DiskBytes(),
                                .retention = log->retention_status(),
                                .cleaning = cleaner_ ? cleaner_->StatusOf(*log) : std::nullopt});
  }
  return stats;
}

Status RocksEngine::FlushSegments() {
  Status flushed;
  for (const std::shared_ptr<Store>& store : stores()) {
    const auto taken = store->TakeAllSegmentsOver();
    if (taken || !flushed) continue;
    flushed = Fail(taken.error().code, store->path().string() + ": " + taken.error().detail);
  }
  GNEISS_RETURN_IF_ERROR(flushed);
  GNEISS_RETURN_IF_ERROR(stores_->AllOnline());
  return {};
}

Result<SnapshotReport> RocksEngine::Snapshot(const std::filesystem::path& to) {
  if (snapshot_running_.exchange(true)) {
    return Fail(Errc::kAlreadyExists, "A snapshot is being taken already.");
  }
  const SnapshotSources sources{.data_dirs = options_.data_dirs,
                                .metadata = *metadata_log_,
                                .stores = [this] { return stores_->AllOnline(); },
                                .is_interrupted = [this] { return snapshots_have_ended_.load(); }};
  Result<SnapshotReport> report = TakeSnapshot(sources, to);
  if (!report && snapshots_have_ended_)
    report = Fail(Errc::kShuttingDown, "The broker is shutting down.");
  {
    MutexLock lock(mutex_);
    ++(report ? snapshots_.taken : snapshots_.failed);
    if (report) {
      snapshots_.last_taken_ms = options_.clock->WallMs();
      snapshots_.last_pause_us = static_cast<std::uint64_t>(report->pause.count());
      snapshots_.last_duration_us = static_cast<std::uint64_t>(report->duration.count());
    }
  }
  snapshot_running_ = false;
  return report;
}

std::vector<LogDirUsage> RocksEngine::LogDirs() const {
  std::vector<LogDirUsage> usages;
  for (std::size_t i = 0; i < options_.data_dirs.size(); ++i) {
    const std::filesystem::path& directory = options_.data_dirs[i];
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(directory, error);
    LogDirUsage usage{.path = directory.string(),
                      .online = !error && stores_->IsOnline(i),
                      .low_on_space = stores_->IsLowOnSpace(i)};
    if (!error) {
      usage.total_bytes = static_cast<std::int64_t>(space.capacity);
      usage.usable_bytes = static_cast<std::int64_t>(space.available);
    }
    usages.push_back(std::move(usage));
  }
  return usages;
}

std::vector<std::chrono::nanoseconds> WriteStalls(const Engine& engine) {
  return dynamic_cast<const RocksEngine&>(engine).write_timer().Stalls();
}

std::vector<StoreStats> StoreStates(const Engine& engine) {
  return dynamic_cast<const RocksEngine&>(engine).store_states();
}

std::vector<std::string> DescribeOfflineLogs(const Engine& engine) {
  return dynamic_cast<const RocksEngine&>(engine).DescribeOfflineLogs();
}

Status FindDamageForRestart(Engine& engine) {
  return dynamic_cast<RocksEngine&>(engine).FindDamageForRestart();
}

std::vector<bool> RocksEngine::FailedLogDirs() const {
  std::vector<bool> failed;
  for (std::size_t i = 0; i < options_.data_dirs.size(); ++i) {
    failed.push_back(!stores_->IsOnline(i));
  }
  return failed;
}

}  // namespace gneiss::engine

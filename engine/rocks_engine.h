// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "engine/api/engine.h"
#include "engine/api/partition_places.h"
#include "engine/cleaner/cleaner_pool.h"
#include "engine/files/write_timer.h"
#include "engine/housekeeping/housekeepers.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/metadata/log_end_writer.h"
#include "engine/metadata/move_table.h"
#include "engine/metadata/placement_table.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "engine/move/partition_mover.h"
#include "engine/store/store.h"
#include "engine/stores/data_directory.h"
#include "engine/stores/store_set.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// RocksEngine is the Engine: the stores, the logs of the partitions in them, and the metadata log.
// Threads: as Engine. Lock order: mutex_, then those of StoreSet and RocksPartitionLog.
class RocksEngine final : public Engine, public PartitionPlaces {
 public:
  // `file_system` lies below RocksDB; tests put one there that fails or forgets.
  static Result<std::unique_ptr<RocksEngine>> Open(
      EngineOptions options, std::shared_ptr<rocksdb::FileSystem> file_system);

  ~RocksEngine() override;  // without Close: as a crash leaves it, but what is queued is written

  Status Close() override EXCLUDES(mutex_);
  MetadataLog& metadata_log() override { return *metadata_log_; }
  std::vector<OpenedPartition> OpenPartitions(std::span<const PartitionToOpen> partitions) override
      EXCLUDES(mutex_);
  void DropPartition(const TopicPartition& tp, const Uuid& topic_id) override EXCLUDES(mutex_);
  std::vector<StoredPartition> Unclaimed() const override EXCLUDES(mutex_);
  Result<std::vector<SetAsideEntry>> DescribeUnclaimed() const override EXCLUDES(mutex_);
  Result<std::optional<SetAsideEntry>> SetAside(const StoredPartition& partition,
                                                SetAsideReason reason) override EXCLUDES(mutex_);
  void DropUnclaimed(const std::function<bool(const StoredPartition&)>& is_gone) override
      EXCLUDES(mutex_);
  bool MayHold(const Uuid& topic_id) const override;
  Status ClonePartitions(std::span<const PartitionToClone> clones) override EXCLUDES(mutex_);
  void SetCleanerOptions(const CleanerOptions& options) override;
  PartitionPlaces& places() override { return *this; }
  const PartitionPlaces& places() const override { return *this; }
  std::vector<LogDirUsage> LogDirs() const override;
  std::vector<bool> FailedLogDirs() const override;
  std::vector<StoreHealth> StoreHealths() const override { return stores_->Healths(); }
  std::optional<PartitionStore> StoreOf(const Uuid& topic_id,
                                        PartitionId partition) const override {
    return stores_->StoreOf({topic_id, partition});
  }
  EngineStats Stats(std::size_t partitions_max) const override EXCLUDES(mutex_);
  Status FlushSegments() override;
  Result<SnapshotReport> Snapshot(const std::filesystem::path& to) override;
  void EndSnapshots() override { snapshots_have_ended_ = true; }

  std::vector<Status> MovePartitions(std::span<const PartitionToMove> partitions) override
      EXCLUDES(mutex_);
  Status PlaceInLostDirectory(std::span<const Partition> partitions) override;
  std::vector<PartitionMove> Moves() const override { return mover_->List(); }
  MoveStats move_stats() const override { return mover_->stats(); }
  void SetMovePace(const MovePace& pace) override { mover_->SetPace(pace); }
  void SetCordoned(std::vector<bool> directories) override {
    stores_->SetCordoned(std::move(directories));
  }
  void PreferDirectory(const TopicPartition& tp, std::size_t directory) override EXCLUDES(mutex_);

  // Those that are online. More may come at any time.
  std::vector<std::shared_ptr<Store>> stores() const { return stores_->stores(); }
  const CleanerPool* cleaner() const { return cleaner_.get(); }  // null: there is none
  Housekeepers& housekeeper() { return *housekeeper_; }

  std::vector<StoreStats> store_states() const { return stores_->Stats(/*reads_disks=*/false); }
  const WriteTimer& write_timer() const { return *write_timer_; }
  LogEndWriter& log_ends() { return *log_ends_; }

  // See engine/api/disk_health.h.
  std::vector<std::string> DescribeOfflineLogs() const EXCLUDES(damaged_mutex_);
  Status FindDamageForRestart();

 private:
  explicit RocksEngine(EngineOptions options) : options_(std::move(options)) {}

  enum class Shutdown { kClean, kAbrupt };

  std::shared_ptr<RocksPartitionLog> FindLog(const format::PartitionRef& ref) const
      EXCLUDES(mutex_);
  void ForgetLostReplicas(std::span<const PartitionToOpen> partitions);
  using PartitionsInStores = std::set<std::pair<const Store*, format::PartitionRef>>;
  PartitionsInStores DropInterruptedClones();

  void RecordShutdown(std::span<const Status> stores_synced);
  std::vector<std::shared_ptr<RocksPartitionLog>> LogsToClean();
  Status CloseStores(Shutdown how) EXCLUDES(mutex_);
  std::vector<std::shared_ptr<RocksPartitionLog>> Logs() const EXCLUDES(mutex_);
  Result<std::vector<LogDirectory>> ClaimDirectories();
  Status OpenDatabases(const std::shared_ptr<rocksdb::FileSystem>& file_system);
  OpenedPartition OpenLog(const PartitionToOpen& partition, const Result<Place>& place,
                          std::shared_ptr<RocksPartitionLog>& log);
  Error DiscardReplica(const format::PartitionRef& ref, Store& store, SetAsideReason reason);
  std::optional<Error> DamageOf(const format::PartitionRef& ref) const EXCLUDES(damaged_mutex_);
  void SetDamage(const format::PartitionRef& ref, std::optional<Error> damage)
      EXCLUDES(damaged_mutex_);

  const EngineOptions options_;
  std::shared_ptr<WriteTimer> write_timer_;
  std::unique_ptr<DataDirectory> metadata_directory_;  // null: it is one of the data directories
  std::unique_ptr<RocksMetadataLog> metadata_log_;
  std::unique_ptr<PlacementTable> placements_;
  std::unique_ptr<MoveTable> move_table_;
  std::unique_ptr<LogEndWriter> log_ends_;
  std::unique_ptr<StoreSet> stores_;  // last: it uses the above
  std::unique_ptr<Housekeepers> housekeeper_;
  std::unique_ptr<PartitionMover> mover_;

  std::atomic<bool> snapshot_running_ = false;
  std::atomic<bool> snapshots_have_ended_ = false;

  std::atomic<bool> has_found_damage_ = false;
  mutable Mutex damaged_mutex_;
  std::map<format::PartitionRef, Error> damaged_ GUARDED_BY(damaged_mutex_);  // did not open

  mutable Mutex mutex_;
  SnapshotStats snapshots_ GUARDED_BY(mutex_);
  std::uint64_t records_lost_ GUARDED_BY(mutex_) = 0;
  std::uint64_t partitions_with_losses_ GUARDED_BY(mutex_) = 0;
  std::map<format::PartitionRef, std::shared_ptr<RocksPartitionLog>> logs_ GUARDED_BY(mutex_);
  std::map<TopicPartition, std::size_t> preferred_ GUARDED_BY(mutex_);  // directories
  bool closed_ GUARDED_BY(mutex_) = false;

  std::unique_ptr<CleanerPool> cleaner_;  // null: log.cleaner.enable=false
};

}  // namespace gneiss::engine

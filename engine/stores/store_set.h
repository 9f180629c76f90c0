// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "engine/api/engine_stats.h"
#include "engine/files/write_timer.h"
#include "engine/format/format.h"
#include "engine/metadata/move_table.h"
#include "engine/metadata/placement_table.h"
#include "engine/rocks/rocks_options.h"
#include "engine/store/disk_guard.h"
#include "engine/store/place.h"
#include "engine/store/store.h"
#include "engine/stores/data_directory.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// One of EngineOptions::data_dirs; without a claim it is offline, for the reason given.
struct LogDirectory {
  std::filesystem::path path;
  std::unique_ptr<DataDirectory> claim;
  std::string cause;
};

// StoreSet holds the stores of all data directories, also those that could not be opened, and says
// in which of them a partition lies. Every store has its share of the budgets; there are as many as
// the partitions need.
//
// A partition that was placed stays where it is, until it is moved. When its store or its directory
// is offline, so is the partition: it never comes up empty elsewhere, unless it is forgotten.
// Threads: any, except OpenExisting, Adopt and Close. Lock order: growth_mutex_, mutex_.
class StoreSet {
 public:
  // `directories` are those of `options`, in their order. `writes` outlives it.
  StoreSet(const EngineOptions& options, std::vector<LogDirectory> directories,
           std::shared_ptr<rocksdb::FileSystem> file_system, const WriteTimer& writes);

  // Opens the stores that are there, in parallel. What does not open is offline. kDiskFull: some
  // lacked room for it, and another call tries those again.
  Status OpenExisting() EXCLUDES(mutex_);
  // Somebody else's write to a data directory failed for want of space: its reserve is given up.
  void FoundFull(const std::filesystem::path& directory);

  // Takes over what is placed where, finds out which stores are missing, opens the first stores if
  // need be, drops what moves have left, and reports what is offline. Called once, after
  // OpenExisting; both tables outlive the stores. kStorage when the partitions of a damaged store
  // cannot be told.
  Status Adopt(PlacementTable& placements, MoveTable& moves) EXCLUDES(mutex_);

  struct Wanted {
    format::PartitionRef ref;
    std::optional<std::size_t> directory = std::nullopt;  // where it is to lie if it is new
  };
  // Where each partition lies; a new one goes to the store with the fewest in the directory with
  // the fewest. Opens stores when there are many new ones. kStorage: offline. kWouldBlock:
  // an earlier replica of the partition is still being erased.
  std::vector<Result<Place>> Find(std::span<const Wanted> partitions)
      EXCLUDES(mutex_, growth_mutex_);

  // The caller is about to have the partition erased: Find refuses it until that is complete.
  // Returns its store; null if it has none that is online, or is being erased already.
  std::shared_ptr<Store> BeginErasure(const format::PartitionRef& ref) EXCLUDES(mutex_);

  // Whether the partition's store is gone or beyond repair, rather than on a disk that has failed.
  bool IsLost(const format::PartitionRef& ref) const EXCLUDES(mutex_);
  // The directories that had no store at the start, as a disk that was replaced.
  std::vector<std::size_t> NewDirectories() const;
  // Gives up its placement in a store that is offline. What that store has of it is not touched.
  void ForgetIfOffline(const format::PartitionRef& ref) EXCLUDES(mutex_);
  // As PartitionPlaces::PlaceInLostDirectory.
  Status PlaceInLostDirectory(std::span<const format::PartitionRef> partitions) EXCLUDES(mutex_);

  // New partitions go elsewhere than to these directories, if there is an elsewhere.
  void SetCordoned(std::vector<bool> directories) EXCLUDES(mutex_);

  // A new partition that has to lie in the store of another one, whose clone it is.
  void PlaceBeside(const format::PartitionRef& other, const format::PartitionRef& partition)
      EXCLUDES(mutex_);

  // ---- For moves to another directory. ----

  struct MoveDestination {
    format::Placement id;
    Place place;
  };
  // The store that has the most room in a directory; one is opened when none has any. kStorage:
  // offline.
  Result<MoveDestination> FindStoreIn(std::size_t directory) EXCLUDES(mutex_, growth_mutex_);
  // kDiskFull, as a sentence, when the volume of a directory has no room for so much more.
  Status CheckRoom(std::size_t directory, std::int64_t bytes) const;
  // The partition lies in `to` from now on, and what is in the store that held it is a copy.
  // Durable when it returns; what an error means MoveTable::Switch tells.
  Status Relocate(const format::PartitionRef& ref, const format::Placement& to) EXCLUDES(mutex_);
  // Where it lies. REQUIRES: it is placed.
  format::Placement PlacementOf(const format::PartitionRef& ref) const EXCLUDES(mutex_);
  std::optional<std::size_t> FindDirectory(const Uuid& id) const;
  // REQUIRES: IsOnline(directory).
  const Uuid& DirectoryId(std::size_t directory) const {
    return directories_[directory].claim->id();
  }

  // Those that are online, oldest first.
  std::vector<std::shared_ptr<Store>> stores() const EXCLUDES(mutex_);
  // The same; kStorage, as a sentence, when one is offline.
  Result<std::vector<std::shared_ptr<Store>>> AllOnline() const EXCLUDES(mutex_);
  struct PartitionInStore {
    format::PartitionRef partition;
    std::shared_ptr<Store> store;  // null: offline
  };
  std::vector<PartitionInStore> Partitions() const EXCLUDES(mutex_);
  // Whether a partition of this topic is placed anywhere, in a store that is offline, too.
  bool HoldsAny(const Uuid& topic_id) const EXCLUDES(mutex_);
  // With `reads_disks` it lists directories. Without, it has only paths, health and partitions.
  std::vector<StoreStats> Stats(bool reads_disks = true) const EXCLUDES(mutex_);
  // As Engine::StoreHealths and StoreOf.
  std::vector<StoreHealth> Healths() const EXCLUDES(mutex_);
  std::optional<Engine::PartitionStore> StoreOf(const format::PartitionRef& ref) const
      EXCLUDES(mutex_);

  bool IsOnline(std::size_t directory) const { return directories_[directory].claim != nullptr; }
  bool IsLowOnSpace(std::size_t directory) const {
    return disks_[directory] != nullptr && disks_[directory]->low();
  }

 private:
  // A store of one directory, which may be offline.
  struct StoreSlot {
    std::size_t directory = 0;
    format::Placement id;
    std::filesystem::path path;
    std::shared_ptr<Store> store;  // null: offline
    std::string cause;             // why
    bool lacks_room = false;       // the cause is a full disk
    bool needs_newer_version = false;
    std::size_t partitions = 0;  // that are placed here, with a family or without one yet
    bool is_lost = false;        // see IsLost

    // Nothing is left of it to report or to wait for.
    bool is_forgotten() const { return is_lost && partitions == 0; }
  };

  static StoreHealth HealthOf(const StoreSlot& slot) {
    return slot.store != nullptr ? slot.store->health() : StoreHealth::kOffline;
  }
  std::unique_ptr<StoreSlot> NewSlot(std::size_t directory, int number) const;
  void OpenSlots(const std::vector<std::unique_ptr<StoreSlot>>& slots, const StoreBudget& budget);
  StoreSlot& SlotOf(const format::Placement& id) REQUIRES(mutex_);
  Status CheckNamed() const REQUIRES(mutex_);
  Status FindUnrecordedCopies() EXCLUDES(mutex_);
  Status AdoptFamilies() EXCLUDES(mutex_);
  bool AdoptFamily(const format::PartitionRef& ref, StoreSlot& slot) REQUIRES(mutex_);
  void Assign(const format::PartitionRef& ref, StoreSlot& slot) REQUIRES(mutex_);
  void EraseCopies() EXCLUDES(mutex_);
  void ReportOffline() const EXCLUDES(mutex_);
  void MakeRoom(std::size_t partitions) REQUIRES(growth_mutex_) EXCLUDES(mutex_);
  std::vector<std::unique_ptr<StoreSlot>> PlanStores(std::size_t partitions) const EXCLUDES(mutex_);
  std::unique_ptr<StoreSlot> PlanStoreIn(std::size_t directory) const EXCLUDES(mutex_);
  void OpenPlanned(std::vector<std::unique_ptr<StoreSlot>> planned, std::size_t partitions)
      REQUIRES(growth_mutex_) EXCLUDES(mutex_);
  StoreSlot* EmptiestIn(std::size_t directory) const REQUIRES(mutex_);
  StoreBudget BudgetOf(std::size_t stores, std::size_t partitions) const;
  void DivideBudgets(std::size_t coming) EXCLUDES(mutex_);
  void KeepThreadsFree() const EXCLUDES(mutex_);
  Result<Place> FindOne(const Wanted& wanted) REQUIRES(mutex_);
  bool IsCordoned(std::size_t directory) const REQUIRES(mutex_) {
    return directory < cordoned_.size() && cordoned_[directory];
  }
  std::vector<bool> StalledDirectories() const;
  StoreSlot* Emptiest() REQUIRES(mutex_);
  Status Announce(std::span<const format::PartitionRef> partitions, const format::Placement& id);
  void Forget(const format::PartitionRef& ref, const format::Placement& id) EXCLUDES(mutex_);

  const EngineOptions& options_;
  const std::vector<LogDirectory> directories_;
  const std::shared_ptr<rocksdb::FileSystem> file_system_;
  const WriteTimer& writes_;
  std::vector<std::shared_ptr<DiskGuard>> disks_;  // one per directory that is online
  const std::shared_ptr<MemtableMemory> memory_;
  PlacementTable* placements_ = nullptr;  // set once, before any family is made
  MoveTable* moves_ = nullptr;            // the same

  Mutex growth_mutex_;  // one at a time makes stores
  mutable Mutex mutex_;
  std::vector<std::unique_ptr<StoreSlot>> slots_ GUARDED_BY(mutex_);  // never shrinks
  std::map<format::PartitionRef, StoreSlot*> placed_ GUARDED_BY(mutex_);
  std::set<format::PartitionRef> erasing_ GUARDED_BY(mutex_);  // all are placed
  bool lacked_placements_ GUARDED_BY(mutex_) = false;          // a directory was of format 1
  std::vector<bool> cordoned_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::engine

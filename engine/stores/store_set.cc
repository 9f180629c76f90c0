// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/store_set.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <set>
#include <thread>
#include <tuple>
#include <utility>

#include "engine/base/parallel.h"
#include "engine/base/rocks_status.h"
#include "engine/files/numbered_files.h"
#include "engine/repair/cut_manifest.h"
#include "engine/repair/repair.h"
#include "engine/rocks/rocksdb_releases.h"
#include "engine/stores/descriptors.h"
#include "protocol/base/process_limits.h"
#include "protocol/base/process_memory.h"

// What happens at a start:
//
//  1. OpenExisting opens the stores of all data directories at the same time. One that does not
//     open is offline, and the others are served. Those on a full disk get further attempts.
//  2. Adopt reads in which store each partition lies. Where that store is missing, the partition
//     is offline, too: it must never come up empty elsewhere.
//  3. AdoptFamilies finds partitions that only their store knows of, as the first disk format
//     had it.
//  4. EraseCopies drops what interrupted moves have left. That comes after 2, which tells the
//     partition from its copy.
//  5. MakeRoom makes the stores that the number of partitions asks for, and DivideBudgets shares
//     memory and descriptors among all.
//
// Later Find places new partitions. It makes further stores before many partitions come, not
// after.

namespace gneiss::engine {
namespace {

// A flush writes a file for each partition of a store. Memtables may grow to this much per
// partition before one is made, or it would cost more fsyncs than it frees memory.
constexpr std::size_t kMemtableBytesPerPartition = std::size_t{20} << 10;
// What a memtable takes as soon as there is one record in it.
constexpr std::size_t kMemtableBytesLeast = std::size_t{8} << 10;
// Thousands of slow partitions then write their tails only at checkpoints.
constexpr std::size_t kTailMemoryMax = std::size_t{256} << 20;
// A tenth of what a disk can do, all stores together.
constexpr std::size_t kFlushedPerSecond = 100;
constexpr std::chrono::seconds kFlushIntervalMax{100};
constexpr std::size_t kMemoryOfPartition = (std::size_t{32} << 10) + kFamilyBytesAdded;
constexpr std::size_t kMemoryOfOpenFile = std::size_t{8} << 10;
constexpr int kOpenFilesLeast = 64;
// Each holds a mapping or two, besides those of RocksDB's files (descriptors.cc).
constexpr int kSegmentedMax = 15'000;
constexpr std::int64_t kOpenSegmentBytes = std::int64_t{20} << 30;
// Opening waits for the disk more than it computes.
constexpr std::size_t kOpenersMin = 4;
// New partitions and stores avoid a directory while a read or write there has hung for so long.
constexpr std::chrono::seconds kAvoidedStall{2};
// The directory of a placement that is none of ours.
constexpr std::size_t kNoDirectory = std::numeric_limits<std::size_t>::max();

// All partitions of a store need its MANIFEST, WAL and state column family. If one is damaged, the
// store is salvaged at once, which reads all of it. LogRecovery then decides for each partition.
Result<std::shared_ptr<Store>> OpenOrRepair(StoreOptions options) {
  const Status cleared = ClearInterruptedRepair(options.path);
  LOG_IF(WARNING, !cleared) << cleared.error().detail;
  GNEISS_ASSIGN_OR_RETURN(const bool is_cut, HasCutManifest(options.path));
  Result<std::shared_ptr<Store>> opened =
      is_cut ? Fail(Errc::kCorrupt, "the MANIFEST is truncated") : Store::Open(options);
  if (opened || opened.error().code != Errc::kCorrupt) return opened;
  LOG(ERROR) << "a store is repaired before it is served path=" << options.path.string()
             << " cause=\"" << opened.error().detail << "\"";
  const Result<RepairReport> report = RepairStore({.store = options.path, .is_automatic = true});
  if (!report && report.error().code == Errc::kUnsupportedVersion)
    return std::unexpected(report.error());
  if (!report) {
    // After a failed system call, such as for want of descriptors, another attempt may succeed.
    return Fail(report.error().os_error != 0 ? Errc::kStorage : Errc::kCorrupt,
                opened.error().detail + "; the repair has failed: " + report.error().detail,
                report.error().os_error);
  }
  for (const DamagedFile& file : report->files) {
    LOG(ERROR) << (file.name.ends_with(".log") ? "a write-ahead log" : "a file")
               << " is damaged path=" << (options.path / file.name).string() << " damage=\""
               << file.damage << '"';
  }
  for (const LostRange& lost : report->lost) {
    LOG(ERROR) << "records are lost family=" << lost.partition << " from=" << lost.from
               << " to=" << lost.to;
  }
  LOG(WARNING) << "a store was repaired path=" << options.path.string()
               << " damaged_kept_at=" << report->damaged_kept_at.string();
  options.was_repaired = true;
  return Store::Open(std::move(options));
}

}  // namespace

StoreSet::StoreSet(const EngineOptions& options, std::vector<LogDirectory> directories,
                   std::shared_ptr<rocksdb::FileSystem> file_system, const WriteTimer& writes)
    : options_(options),
      directories_(std::move(directories)),
      file_system_(std::move(file_system)),
      writes_(writes),
      disks_(directories_.size()),
      memory_(std::make_shared<MemtableMemory>(options.memtable_bytes_total)) {
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    if (!IsOnline(i)) continue;
    disks_[i] =
        std::make_shared<DiskGuard>(DiskGuardOptions{.directory = directories_[i].path,
                                                     .free_bytes_min = options_.disk_free_bytes_min,
                                                     .reserve_bytes = options_.disk_reserve_bytes,
                                                     .interval = options_.disk_check_interval,
                                                     .file_system = file_system_});
  }
}

// ---- Opening ----

Status StoreSet::OpenExisting() {
  std::vector<std::unique_ptr<StoreSlot>> found;
  {
    MutexLock lock(mutex_);
    found.swap(slots_);
  }
  if (found.empty()) {
    for (std::size_t i = 0; i < directories_.size(); ++i) {
      if (!IsOnline(i)) continue;
      const DataDirectory& directory = *directories_[i].claim;
      for (const int number : directory.stores()) found.push_back(NewSlot(i, number));
    }
  }
  OpenSlots(found, BudgetOf(found.size(), 0));
  MutexLock lock(mutex_);
  slots_ = std::move(found);
  for (const auto& slot : slots_) {
    if (slot->lacks_room) return Fail(Errc::kDiskFull, slot->cause, ENOSPC);
  }
  return {};
}

void StoreSet::FoundFull(const std::filesystem::path& directory) {
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    if (IsOnline(i) && directories_[i].path == directory) disks_[i]->FoundFull();
  }
}

std::unique_ptr<StoreSet::StoreSlot> StoreSet::NewSlot(std::size_t directory, int number) const {
  const DataDirectory& claim = *directories_[directory].claim;
  auto slot = std::make_unique<StoreSlot>();
  slot->directory = directory;
  slot->id = {.directory_id = claim.id(), .store = number};
  slot->path = claim.StorePath(number);
  return slot;
}

void StoreSet::OpenSlots(const std::vector<std::unique_ptr<StoreSlot>>& slots,
                         const StoreBudget& budget) {
  RunInParallel(slots.size(), std::max(kOpenersMin, UsableCores()), [&](std::size_t i) {
    StoreSlot& slot = *slots[i];
    const bool was_tried = slot.store != nullptr || !slot.cause.empty();
    if (was_tried && !slot.lacks_room) return;
    StoreOptions options;
    options.path = slot.path;
    options.budget = budget;
    options.segments = options_.segments;
    options.memory = memory_;
    options.clock = options_.clock;
    options.file_system = file_system_;
    options.disk = disks_[slot.directory];
    options.on_create = [this, id = slot.id](std::span<const format::PartitionRef> partitions) {
      return Announce(partitions, id);
    };
    options.on_erased = [this, id = slot.id](const format::PartitionRef& ref) { Forget(ref, id); };
    Result<std::shared_ptr<Store>> opened = OpenOrRepair(std::move(options));
    slot.lacks_room = !opened && IsFullDisk(opened.error());
    if (slot.lacks_room) disks_[slot.directory]->FoundFull();
    if (opened) {
      slot.store = std::move(*opened);
      slot.cause.clear();
    } else {
      slot.is_lost =
          options_.is_in_cluster && !slot.lacks_room && opened.error().code == Errc::kCorrupt;
      slot.needs_newer_version = opened.error().code == Errc::kUnsupportedVersion;
      slot.cause = std::move(opened.error().detail);
    }
  });
}

Status StoreSet::Adopt(PlacementTable& placements, MoveTable& moves) {
  placements_ = &placements;
  moves_ = &moves;
  {
    MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(
        placements.Load([this](const format::PartitionRef& ref, const format::Placement& id)
                            REQUIRES(mutex_) { Assign(ref, SlotOf(id)); }));
    GNEISS_RETURN_IF_ERROR(CheckNamed());
    lacked_placements_ = std::ranges::any_of(directories_, [](const auto& one) {
      return one.claim != nullptr && one.claim->format() < format::kFirstFormatWithPlacements;
    });
  }
  if (options_.is_in_cluster) GNEISS_RETURN_IF_ERROR(FindUnrecordedCopies());
  GNEISS_RETURN_IF_ERROR(AdoptFamilies());
  EraseCopies();
  for (const LogDirectory& directory : directories_) {
    if (directory.claim != nullptr) GNEISS_RETURN_IF_ERROR(directory.claim->RaiseFormat());
  }
  {
    MutexLock growth(growth_mutex_);
    MakeRoom(0);
  }
  DivideBudgets(0);
  ReportOffline();
  return {};
}

// The store that a placement names; when it was not found, one that is offline from now on.
StoreSet::StoreSlot& StoreSet::SlotOf(const format::Placement& id) {
  for (const auto& slot : slots_) {
    if (slot->id == id) return *slot;
  }
  auto missing = std::make_unique<StoreSlot>();
  missing->id = id;
  missing->directory = kNoDirectory;
  missing->path = format::StoreDirectory(id.store);
  missing->cause = "its data directory, of id " + id.directory_id.ToString() + ", is not there";
  // Else it may be one of those that cannot be read.
  missing->is_lost = std::ranges::all_of(
      directories_, [](const LogDirectory& one) { return one.claim != nullptr; });
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    if (!IsOnline(i) || directories_[i].claim->id() != id.directory_id) continue;
    missing->directory = i;
    missing->path = directories_[i].claim->StorePath(id.store);
    missing->cause = "it is not there, or its files are missing";
    const Result<bool> has_files = HasTablesOrWals(missing->path);
    missing->is_lost = has_files && !*has_files;
    if (!missing->is_lost)
      missing->cause = has_files ? "it could not be listed at startup" : has_files.error().detail;
  }
  return *slots_.emplace_back(std::move(missing));
}

// Before placements were kept, only the store itself knew its partitions.
Status StoreSet::CheckNamed() const {
  for (const auto& slot : slots_) {
    if (slot->store != nullptr || slot->partitions != 0 || slot->directory == kNoDirectory)
      continue;
    if (directories_[slot->directory].claim->format() >= format::kFirstFormatWithPlacements) {
      continue;
    }
    return Fail(
        Errc::kStorage,
        "The store " + slot->path.string() +
            " cannot be opened, and which partitions it holds is not known outside of it: " +
            slot->cause);
  }
  return {};
}

// The record of an unfinished move is lost with the metadata store. Its copy must not pass for the
// replica: it has batches, but gets the partition's state only at the end.
Status StoreSet::FindUnrecordedCopies() {
  MutexLock lock(mutex_);
  if (lacked_placements_) return {};
  for (const auto& slot : slots_) {
    if (slot->store == nullptr) continue;
    for (const format::PartitionRef& ref : slot->store->Partitions()) {
      if (placed_.contains(ref) || !slot->store->LacksState(ref)) continue;
      GNEISS_RETURN_IF_ERROR(moves_->AddCopy({.partition = ref, .place = slot->id}));
    }
  }
  return {};
}

// Families without a placement are of a directory of format 1, of one that lost its id, or of a
// broker that lost its metadata store.
Status StoreSet::AdoptFamilies() {
  std::vector<std::pair<format::Placement, std::vector<format::PartitionRef>>> found;
  {
    MutexLock lock(mutex_);
    for (const auto& slot : slots_) {
      if (slot->store == nullptr) continue;
      std::vector<format::PartitionRef> adopted;
      for (const format::PartitionRef& ref : slot->store->Partitions()) {
        if (AdoptFamily(ref, *slot)) adopted.push_back(ref);
      }
      if (!adopted.empty()) found.emplace_back(slot->id, std::move(adopted));
    }
  }
  for (const auto& [id, partitions] : found) {
    GNEISS_RETURN_IF_ERROR(placements_->Record(partitions, id));
  }
  return {};
}

// True when the placement is to be written.
bool StoreSet::AdoptFamily(const format::PartitionRef& ref, StoreSlot& slot) {
  const auto placed = placed_.find(ref);
  if (placed != placed_.end() && placed->second == &slot) return false;
  if (moves_->HasCopy({.partition = ref, .place = slot.id})) return false;
  if (placed != placed_.end() && placed->second->directory != kNoDirectory) {
    // It was fetched again while this directory was missing. As a copy it is erased.
    if (options_.is_in_cluster && placed->second->store != nullptr &&
        slot.store->SetAside(ref, Offset(0), SetAsideReason::kOutdated) &&
        moves_->AddCopy({.partition = ref, .place = slot.id})) {
      return false;
    }
    LOG(ERROR) << "column family is not used: its partition is placed elsewhere store="
               << slot.path.string() << " topic_id=" << ref.topic_id
               << " partition=" << ref.partition << " placed_in=" << placed->second->path.string();
    return false;
  }
  if (placed != placed_.end()) --placed->second->partitions;
  placed_.erase(ref);
  Assign(ref, slot);
  return true;
}

// Of moves that were interrupted, or had only this left to do. Those in stores that are offline
// stay on record.
void StoreSet::EraseCopies() {
  for (const format::Copy& copy : moves_->Copies()) {
    std::shared_ptr<Store> store;
    bool forget = false;
    {
      MutexLock lock(mutex_);
      const auto slot = std::ranges::find(slots_, copy.place, [](const auto& s) { return s->id; });
      if (slot != slots_.end()) store = (*slot)->store;
      const auto placed = placed_.find(copy.partition);
      const bool is_partition = placed != placed_.end() && placed->second->id == copy.place;
      const bool store_is_gone = slot == slots_.end() && FindDirectory(copy.place.directory_id);
      forget = is_partition || store_is_gone;
    }
    if (forget) {
      moves_->ForgetCopy(copy);
    } else if (store != nullptr) {
      store->Erase(copy.partition);
    }
  }
}

void StoreSet::Assign(const format::PartitionRef& ref, StoreSlot& slot) {
  if (placed_.emplace(ref, &slot).second) ++slot.partitions;
}

void StoreSet::ReportOffline() const {
  MutexLock lock(mutex_);
  for (const auto& slot : slots_) {
    if (slot->store != nullptr || slot->is_forgotten()) continue;
    const char* remedy = "stop the broker, restore the directory or run gneiss repair";
    if (slot->lacks_room) remedy = "free disk space, then restart the broker";
    if (slot->needs_newer_version) remedy = "see the cause; a repair does not help";
    if (slot->cause.contains("Permission denied"))
      remedy = "give the store and its files to the broker's user, then restart the broker";
    if (slot->is_lost && options_.is_in_cluster) {
      remedy =
          "partitions that another broker leads are fetched again; for the others restore the "
          "directory, or delete their topics";
    }
    LOG(ERROR) << "store is offline, the others are served store=" << slot->path.string()
               << " partitions=" << slot->partitions << " cause=\"" << slot->cause << "\" remedy=\""
               << remedy << "\"";
  }
}

// ---- Growth ----

// Opens what so many more partitions need. Without it they go where there is a store already.
void StoreSet::MakeRoom(std::size_t partitions) {
  std::vector<std::unique_ptr<StoreSlot>> planned = PlanStores(partitions);
  if (!planned.empty()) OpenPlanned(std::move(planned), partitions);
}

void StoreSet::OpenPlanned(std::vector<std::unique_ptr<StoreSlot>> planned,
                           std::size_t partitions) {
  const std::size_t stores_then = stores().size() + planned.size();
  OpenSlots(planned, BudgetOf(stores_then, partitions));
  {
    MutexLock lock(mutex_);
    for (std::unique_ptr<StoreSlot>& slot : planned) {
      if (slot->store == nullptr) {
        LOG(ERROR) << "cannot create another store store=" << slot->path.string()
                   << " error=" << slot->cause;
        continue;
      }
      slots_.push_back(std::move(slot));
    }
  }
  DivideBudgets(partitions);
}

// The stores that are to be made before so many more partitions are placed.
std::vector<std::unique_ptr<StoreSet::StoreSlot>> StoreSet::PlanStores(
    std::size_t partitions) const {
  MutexLock lock(mutex_);
  std::map<std::size_t, std::size_t> in_directory;
  std::set<format::Placement> taken;
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    if (IsOnline(i)) in_directory[i] = 0;
  }
  const auto cordoned = [&](const auto& entry) REQUIRES(mutex_) { return IsCordoned(entry.first); };
  if (!std::ranges::all_of(in_directory, cordoned)) std::erase_if(in_directory, cordoned);
  const auto stalled = [all = StalledDirectories()](const auto& entry) -> bool {
    return all[entry.first];
  };
  if (!std::ranges::all_of(in_directory, stalled)) std::erase_if(in_directory, stalled);
  std::size_t stores = 0;
  for (const auto& slot : slots_) {
    taken.insert(slot->id);
    if (slot->store == nullptr) continue;
    ++stores;
    if (const auto known = in_directory.find(slot->directory); known != in_directory.end()) {
      ++known->second;
    }
    partitions += slot->partitions;
  }
  std::vector<std::unique_ptr<StoreSlot>> planned;
  const std::size_t wanted =
      std::max({options_.stores_min,
                (partitions + options_.partitions_per_store - 1) / options_.partitions_per_store});
  while (!in_directory.empty()) {
    const auto fewest =
        std::ranges::min_element(in_directory, {}, [](auto& e) { return e.second; });
    if (stores >= wanted && fewest->second > 0) break;
    int number = 0;
    const Uuid& directory_id = directories_[fewest->first].claim->id();
    while (!taken.insert({directory_id, number}).second) ++number;
    planned.push_back(NewSlot(fewest->first, number));
    ++fewest->second;
    ++stores;
  }
  return planned;
}

StoreBudget StoreSet::BudgetOf(std::size_t stores, std::size_t partitions) const {
  stores = std::max(stores, std::size_t{1});
  const std::size_t for_partitions = partitions * kMemtableBytesPerPartition;
  StoreBudget budget;
  budget.memtable_bytes = std::max(options_.memtable_bytes_total, for_partitions) / stores;
  budget.wal_bytes = options_.wal_bytes_total / stores;
  budget.family_buffer_bytes = options_.memtable_bytes_total / 4;
  budget.flush_interval = std::clamp(std::chrono::seconds(partitions / kFlushedPerSecond),
                                     budget.flush_interval, kFlushIntervalMax);
  budget.open_files_max = ShareDescriptors(DescriptorLimit()).of_stores / static_cast<int>(stores);
  budget.segmented_max = kSegmentedMax / static_cast<int>(stores);
  budget.open_segment_bytes = kOpenSegmentBytes / static_cast<std::int64_t>(stores);
  // Open files take memory, too, which they do not give back when the process is short of it.
  const std::size_t limit = ProcessMemory::Own().limit();
  const std::size_t spare = limit - std::min(limit, partitions * kMemoryOfPartition);
  const std::size_t files = std::min(options_.wal_bytes_total, spare / 12) / kMemoryOfOpenFile;
  budget.open_files_max =
      std::min(budget.open_files_max, std::max(kOpenFilesLeast, static_cast<int>(files / stores)));
  budget.steady_memory = spare / 8 / stores;
  budget.all_tail_memory = std::min(spare / 32, kTailMemoryMax);
  budget.tail_memory = budget.all_tail_memory / stores;
  budget.background_threads = options_.background_threads;
  return budget;
}

// For what is placed and `coming` partitions that are about to be.
void StoreSet::DivideBudgets(std::size_t coming) {
  std::size_t partitions = coming;
  {
    MutexLock lock(mutex_);
    partitions += placed_.size();
  }
  const std::vector<std::shared_ptr<Store>> online = stores();
  const StoreBudget budget = BudgetOf(online.size(), partitions);
  memory_->SetBudget(std::max(WalBytesMax(budget) * std::max(online.size(), std::size_t{1}),
                              partitions * kMemtableBytesLeast));
  const std::vector<bool> stalled = StalledDirectories();
  std::vector<std::shared_ptr<Store>> responsive;  // the others keep their budget until next time
  {
    const MutexLock lock(mutex_);
    for (const auto& slot : slots_) {
      if (slot->store != nullptr && !stalled[slot->directory]) responsive.push_back(slot->store);
    }
  }
  for (const std::shared_ptr<Store>& store : responsive) store->SetBudget(budget);
  if (directories_.size() > 1) KeepThreadsFree();
}

// RocksDB's threads are those of the process, and a disk that hangs holds all that its stores may
// take. So there are more than the stores of any one directory can hold.
void StoreSet::KeepThreadsFree() const {
  std::vector<int> stores(directories_.size());
  {
    MutexLock lock(mutex_);
    for (const auto& slot : slots_) {
      if (slot->store != nullptr) ++stores[slot->directory];
    }
  }
  const int threads = (std::ranges::max(stores) + 1) * options_.background_threads;
  for (const auto priority : {rocksdb::Env::Priority::LOW, rocksdb::Env::Priority::HIGH}) {
    rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(threads, priority);
  }
}

// ---- Placement ----

std::vector<Result<Place>> StoreSet::Find(std::span<const Wanted> partitions) {
  MutexLock growth(growth_mutex_);
  std::size_t fresh = 0;
  {
    MutexLock lock(mutex_);
    for (const Wanted& wanted : partitions) fresh += placed_.contains(wanted.ref) ? 0 : 1;
  }
  if (fresh != 0) MakeRoom(fresh);
  std::vector<Result<Place>> places;
  places.reserve(partitions.size());
  MutexLock lock(mutex_);
  for (const Wanted& wanted : partitions) places.push_back(FindOne(wanted));
  return places;
}

Result<Place> StoreSet::FindOne(const Wanted& wanted) {
  const auto placed = placed_.find(wanted.ref);
  StoreSlot* slot = placed != placed_.end() ? placed->second : nullptr;
  if (slot == nullptr && wanted.directory) slot = EmptiestIn(*wanted.directory);
  if (slot == nullptr) slot = Emptiest();
  if (slot == nullptr) return Fail(Errc::kStorage, "no store is online");
  if (slot->store == nullptr) {
    return Fail(Errc::kStorage, slot->path.string() + " is offline: " + slot->cause);
  }
  if (erasing_.contains(wanted.ref) ||
      (placed == placed_.end() && moves_->HasCopy({.partition = wanted.ref, .place = slot->id}))) {
    return Fail(HealthOf(*slot) == StoreHealth::kFailed ? Errc::kStorage : Errc::kWouldBlock,
                "an earlier replica is not yet erased from " + slot->path.string());
  }
  const bool is_new = placed == placed_.end() && !lacked_placements_;
  Assign(wanted.ref, *slot);
  return Place{.directory = slot->directory, .store = slot->store, .is_new = is_new};
}

std::shared_ptr<Store> StoreSet::BeginErasure(const format::PartitionRef& ref) {
  MutexLock lock(mutex_);
  const auto placed = placed_.find(ref);
  if (placed == placed_.end() || placed->second->store == nullptr) return nullptr;
  return erasing_.insert(ref).second ? placed->second->store : nullptr;
}

bool StoreSet::IsLost(const format::PartitionRef& ref) const {
  MutexLock lock(mutex_);
  const auto placed = placed_.find(ref);
  return placed != placed_.end() && placed->second->is_lost;
}

std::vector<std::size_t> StoreSet::NewDirectories() const {
  std::vector<std::size_t> fresh;
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    if (IsOnline(i) && directories_[i].claim->stores().empty()) fresh.push_back(i);
  }
  return fresh;
}

void StoreSet::ForgetIfOffline(const format::PartitionRef& ref) {
  format::Placement id;
  {
    MutexLock lock(mutex_);
    const auto placed = placed_.find(ref);
    if (placed == placed_.end() || placed->second->store != nullptr) return;
    id = placed->second->id;
  }
  Forget(ref, id);
}

Status StoreSet::PlaceInLostDirectory(std::span<const format::PartitionRef> partitions) {
  const format::Placement nowhere{.directory_id = Uuid::Random()};
  GNEISS_RETURN_IF_ERROR(placements_->Record(partitions, nowhere));
  {
    MutexLock lock(mutex_);
    for (const format::PartitionRef& ref : partitions) Assign(ref, SlotOf(nowhere));
  }
  ReportOffline();
  return {};
}

void StoreSet::SetCordoned(std::vector<bool> directories) {
  MutexLock lock(mutex_);
  cordoned_ = std::move(directories);
}

void StoreSet::PlaceBeside(const format::PartitionRef& other,
                           const format::PartitionRef& partition) {
  MutexLock lock(mutex_);
  const auto placed = placed_.find(other);
  if (placed != placed_.end()) Assign(partition, *placed->second);
}

// None if all are: then there is no better place.
std::vector<bool> StoreSet::StalledDirectories() const {
  std::vector<bool> stalled;
  for (auto stall : writes_.Stalls()) {
    if (options_.read_stall) stall = std::max(stall, options_.read_stall(stalled.size()));
    stalled.push_back(stall >= kAvoidedStall);
  }
  if (std::ranges::all_of(stalled, std::identity())) stalled.flip();
  return stalled;
}

StoreSet::StoreSlot* StoreSet::Emptiest() {
  const std::vector<bool> stalled = StalledDirectories();
  std::map<std::size_t, std::size_t> in_directory;
  for (const auto& slot : slots_) {
    if (slot->store != nullptr) in_directory[slot->directory] += slot->partitions;
  }
  const auto load = [&](const std::unique_ptr<StoreSlot>& slot) REQUIRES(mutex_) {
    if (slot->store == nullptr) return std::tuple(4, std::size_t{0}, std::size_t{0});
    // One that refuses writes is taken only when all do, and a cordoned one only when all are.
    const int refuses = slot->store->committer().health() && !stalled[slot->directory] ? 0 : 1;
    const int cordoned = IsCordoned(slot->directory) ? 2 : 0;
    return std::tuple(refuses + cordoned, in_directory[slot->directory], slot->partitions);
  };
  const auto emptiest = std::ranges::min_element(slots_, {}, load);
  return emptiest == slots_.end() || (*emptiest)->store == nullptr ? nullptr : emptiest->get();
}

// Remembers that these are about to have a family there, unless it is to be that of a copy.
Status StoreSet::Announce(std::span<const format::PartitionRef> partitions,
                          const format::Placement& id) {
  std::vector<format::PartitionRef> placed;
  std::ranges::copy_if(partitions, std::back_inserter(placed), [&](const auto& ref) {
    return !moves_->HasCopy({.partition = ref, .place = id});
  });
  return placed.empty() ? Status() : placements_->Record(placed, id);
}

// On record first: as long as the placement may be there, so must be the removal of its topic, for
// which HoldsAny is asked.
void StoreSet::Forget(const format::PartitionRef& ref, const format::Placement& id) {
  const format::Copy copy{.partition = ref, .place = id};
  if (moves_->HasCopy(copy)) return moves_->ForgetCopy(copy);
  {
    MutexLock lock(mutex_);
    const auto placed = placed_.find(ref);
    if (placed != placed_.end() && placed->second->id != id) return;  // that is a later replica
  }
  const Status erased = placements_->Erase(ref);
  LOG_IF(WARNING, !erased) << "placement stays until the next start topic_id=" << ref.topic_id
                           << " partition=" << ref.partition << " error=" << erased.error().detail;
  MutexLock lock(mutex_);
  erasing_.erase(ref);
  const auto placed = placed_.find(ref);
  if (!erased || placed == placed_.end()) return;
  --placed->second->partitions;
  placed_.erase(placed);
}

// ---- Moves ----

StoreSet::StoreSlot* StoreSet::EmptiestIn(std::size_t directory) const {
  StoreSlot* emptiest = nullptr;
  for (const auto& slot : slots_) {
    if (slot->directory != directory || slot->store == nullptr) continue;
    const Status health = slot->store->committer().health();
    if (!health && health.error().code == Errc::kStorage) continue;  // for good
    if (emptiest == nullptr || slot->partitions < emptiest->partitions) emptiest = slot.get();
  }
  return emptiest;
}

std::unique_ptr<StoreSet::StoreSlot> StoreSet::PlanStoreIn(std::size_t directory) const {
  int number = 0;
  MutexLock lock(mutex_);
  for (const auto& slot : slots_) {
    if (slot->id.directory_id == DirectoryId(directory))
      number = std::max(number, slot->id.store + 1);
  }
  return NewSlot(directory, number);
}

Result<StoreSet::MoveDestination> StoreSet::FindStoreIn(std::size_t directory) {
  if (!IsOnline(directory)) return Fail(Errc::kStorage, "the data directory is offline");
  MutexLock growth(growth_mutex_);
  std::size_t partitions = 0;
  const auto find = [&]() -> Result<MoveDestination> {
    MutexLock lock(mutex_);
    const StoreSlot* const slot = EmptiestIn(directory);
    if (slot == nullptr) return Fail(Errc::kStorage, "no store of the data directory is online");
    partitions = slot->partitions;
    return MoveDestination{.id = slot->id, .place = {.directory = directory, .store = slot->store}};
  };
  Result<MoveDestination> target = find();
  if (target && partitions < options_.partitions_per_store) return target;
  std::vector<std::unique_ptr<StoreSlot>> planned;
  planned.push_back(PlanStoreIn(directory));
  OpenPlanned(std::move(planned), 1);
  return find();
}

Status StoreSet::CheckRoom(std::size_t directory, std::int64_t bytes) const {
  const auto& disk = disks_[directory];
  if (disk == nullptr || disk->HasRoomFor(static_cast<std::uint64_t>(bytes))) return {};
  return Fail(Errc::kDiskFull, directories_[directory].path.string() + " has no disk space for " +
                                   std::to_string(bytes) + " bytes more");
}

Status StoreSet::Relocate(const format::PartitionRef& ref, const format::Placement& to) {
  GNEISS_RETURN_IF_ERROR(moves_->Switch(ref, PlacementOf(ref), to));
  MutexLock lock(mutex_);
  const auto placed = placed_.find(ref);
  if (placed == placed_.end()) return {};  // deleted meanwhile
  --placed->second->partitions;
  placed->second = &SlotOf(to);
  ++placed->second->partitions;
  return {};
}

format::Placement StoreSet::PlacementOf(const format::PartitionRef& ref) const {
  MutexLock lock(mutex_);
  return placed_.at(ref)->id;
}

std::optional<std::size_t> StoreSet::FindDirectory(const Uuid& id) const {
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    if (IsOnline(i) && DirectoryId(i) == id) return i;
  }
  return std::nullopt;
}

// ---- What there is ----

std::vector<std::shared_ptr<Store>> StoreSet::stores() const {
  std::vector<std::shared_ptr<Store>> online;
  MutexLock lock(mutex_);
  for (const auto& slot : slots_) {
    if (slot->store != nullptr) online.push_back(slot->store);
  }
  return online;
}

Result<std::vector<std::shared_ptr<Store>>> StoreSet::AllOnline() const {
  MutexLock lock(mutex_);
  for (const auto& slot : slots_) {
    if (slot->store != nullptr || slot->is_forgotten()) continue;
    return Fail(Errc::kStorage, "The store " + slot->path.string() + " is offline.");
  }
  std::vector<std::shared_ptr<Store>> all;
  for (const auto& slot : slots_) {
    if (slot->store != nullptr) all.push_back(slot->store);
  }
  return all;
}

std::vector<StoreSet::PartitionInStore> StoreSet::Partitions() const {
  std::vector<PartitionInStore> partitions;
  MutexLock lock(mutex_);
  for (const auto& [ref, slot] : placed_) partitions.push_back({ref, slot->store});
  return partitions;
}

bool StoreSet::HoldsAny(const Uuid& topic_id) const {
  MutexLock lock(mutex_);
  const auto first = placed_.lower_bound({topic_id, PartitionId(0)});
  return first != placed_.end() && first->first.topic_id == topic_id;
}

std::vector<StoreStats> StoreSet::Stats(bool reads_disks) const {
  std::vector<StoreStats> stats;
  std::vector<std::shared_ptr<Store>> stores;
  {
    MutexLock lock(mutex_);
    for (const auto& slot : slots_) {
      if (slot->is_forgotten()) continue;
      stats.push_back(
          {.path = slot->path.string(), .health = HealthOf(*slot), .partitions = slot->partitions});
      stores.push_back(slot->store);
    }
  }
  for (std::size_t i = 0; i < stores.size(); ++i) {
    if (stores[i] == nullptr || !reads_disks) continue;
    const std::uint64_t partitions = stats[i].partitions;
    stats[i] = stores[i]->Stats();
    stats[i].partitions = partitions;
  }
  return stats;
}

std::vector<StoreHealth> StoreSet::Healths() const {
  std::vector<StoreHealth> healths;
  MutexLock lock(mutex_);
  for (const auto& slot : slots_) healths.push_back(HealthOf(*slot));
  return healths;
}

std::optional<Engine::PartitionStore> StoreSet::StoreOf(const format::PartitionRef& ref) const {
  MutexLock lock(mutex_);
  const auto placed = placed_.find(ref);
  if (placed == placed_.end()) return std::nullopt;
  const auto slot =
      std::ranges::find(slots_, placed->second, [](const auto& one) { return one.get(); });
  return Engine::PartitionStore{.number = static_cast<std::size_t>(slot - slots_.begin()),
                                .health = HealthOf(**slot)};
}

}  // namespace gneiss::engine

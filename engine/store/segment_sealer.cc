// SPDX-License-Identifier: Apache-2.0
#include "engine/store/segment_sealer.h"

#include <glog/logging.h>

#include <algorithm>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "engine/base/fault_point.h"
#include "engine/base/parallel.h"
#include "engine/base/rocks_status.h"
#include "engine/database/flush.h"
#include "engine/rocks/rocks_options.h"
#include "engine/rocks/rocksdb_releases.h"
#include "engine/store/last_append.h"
#include "engine/store/segment_indexer.h"
#include "protocol/base/process_memory.h"
#include "protocol/base/thread_name.h"

namespace gneiss::engine {
namespace {

// So many partitions are held together, for the fsyncs of their last few bytes.
constexpr std::size_t kHeldMax = 16;
// So many share the fsyncs of a turn that holds none of them.
constexpr std::size_t kTurnMax = 32;
constexpr std::uint64_t kTurnBytes = std::uint64_t{64} << 20;  // that have to be fsynced
constexpr std::size_t kSealThreads = 4;
// What has just become segmented is flushed together.
constexpr std::chrono::milliseconds kPause{100};
constexpr std::chrono::milliseconds kPauseAfterRecovery{1000};
// More than it takes to have RocksDB take a segment over.
constexpr std::uint64_t kNotesBytes = std::uint64_t{16} << 10;
constexpr std::uint64_t kIndexBytesPerBatch = 64;

// Of any store, since they share the CPUs.
std::atomic<TimePoint> last_recovery_at;

TimePoint LastActivity() { return std::max(LastAppend::time(), last_recovery_at.load()); }

// What a full segment counts for: besides its bytes a descriptor, and memory for batches and facts.
std::size_t CostOf(const Segment& segment) {
  constexpr std::size_t kMin = std::size_t{4} << 20, kBatch = std::size_t{1} << 10;
  constexpr std::size_t kFact = std::size_t{16} << 10;
  return std::max({std::size_t{segment.file_bytes()}, segment.fact_count() * kFact,
                   segment.batches() * kBatch, kMin});
}

void Report(const Status& status) {
  LOG_IF_EVERY_N(WARNING, !status, 100)
      << "segment ingestion postponed error=" << status.error().detail;
}

// Whether RocksDB takes no more writes. That a partition was deleted is no such failure.
bool HasStopped(const rocksdb::Status& status) {
  return status.IsIOError() || status.severity() >= rocksdb::Status::kHardError;
}

bool IsExpired(const Family& family, const Segment& segment) {
  return segment.end() <= family.rules()->drop_below();
}

std::uint64_t SegmentBytesOf(const Family& family) {
  std::uint64_t bytes = 0;
  if (const auto segments = family.segments().segments()) {
    for (const auto& segment : *segments) bytes += segment->file_bytes();
  }
  return bytes;
}

template <class T>
std::vector<T> TakeLast(std::vector<T>& all, std::size_t most) {
  const auto first = all.end() - static_cast<std::ptrdiff_t>(std::min(all.size(), most));
  std::vector<T> last(first, all.end());
  all.erase(first, all.end());
  return last;
}

}  // namespace

SegmentSealer::SegmentSealer(std::shared_ptr<Database> database,
                             std::shared_ptr<SegmentDirectory> directory, Committer& committer,
                             const SegmentOptions& options, std::shared_ptr<DiskGuard> disk,
                             std::shared_ptr<const MemtableMemory> memory)
    : database_(std::move(database)),
      directory_(std::move(directory)),
      committer_(committer),
      options_(options),
      disk_(std::move(disk)),
      memory_(std::move(memory)),
      thread_([this] { Run(); }) {}

SegmentSealer::~SegmentSealer() { Stop(); }

void SegmentSealer::Add(const std::shared_ptr<Family>& family) {
  MutexLock lock(mutex_);
  // It may have been one not long ago.
  if (std::ranges::find(families_, family) == families_.end()) families_.push_back(family);
  if (!is_indexing_) is_indexing_ = indexer_.Post([this] { RunIndexer(); }).has_value();
  woken_ = true;
  wake_.NotifyAll();
}

void SegmentSealer::AddRecovered(const std::shared_ptr<Family>& family) {
  last_recovery_at = Clock::System().Now();
  Add(family);
}

void SegmentSealer::Wake() {
  committer_.SetRoomIsComing(true);  // it may be long until this thread gets to MakeRoom
  MutexLock lock(mutex_);
  woken_ = true;
  wake_.NotifyAll();
}

void SegmentSealer::Hurry() {
  MutexLock lock(mutex_);
  woken_ = hurries_ = true;
  wake_.NotifyAll();
}

void SegmentSealer::RequestStop() {
  indexer_.RequestStop();
  MutexLock lock(mutex_);
  stopping_ = true;
  wake_.NotifyAll();
}

bool SegmentSealer::IsStopping() {
  MutexLock lock(mutex_);
  return stopping_;
}

void SegmentSealer::Stop() {
  RequestStop();
  if (thread_.joinable()) thread_.join();
  indexer_.Stop();
}

void SegmentSealer::RunIndexer() {
  constexpr std::chrono::milliseconds kBusyPause{20};
  PartitionRotation steady(SteadyRate::kChecksPerWindow * options_.look_interval,
                           Clock::System().Now());
  for (bool is_needed = false; indexer_.Sleep(is_needed ? kBusyPause : kPause);) {
    const bool is_writable = committer_.health().has_value();
    directory_->SetUnindexedShared(is_writable);
    is_needed = is_writable && directory_->needs_indexing();
    Families families;
    {
      const MutexLock lock(mutex_);
      is_indexing_ = !families_.empty();
      if (!is_indexing_) break;
      if (!is_writable) continue;
      families = is_needed ? families_ : steady.TakeDue(families_, Clock::System().Now());
      woken_ |= is_needed;
      if (is_needed) wake_.NotifyAll();
    }
    if (!is_needed) {
      if (disk_ == nullptr || !disk_->low()) Report(Tell(IndexSteady(families)));
      continue;
    }
    Report(Tell(IndexOpenSegments(*directory_, families)));
    WriteBehind(families);
  }
  directory_->SetUnindexedShared(true);
}

bool SegmentSealer::IsNewlyIdle() const {
  const TimePoint last = LastActivity();
  return options_.idle_time && last != idle_since_ &&
         Clock::System().Now() - last >= *options_.idle_time;
}

// Appends do not wake this thread: it looks when the process could first be idle.
void SegmentSealer::AwaitWork(TimePoint next_look) {
  while (!woken_ && !stopping_) {
    const TimePoint now = Clock::System().Now();
    TimePoint until = now + std::chrono::hours(1);
    if (!families_.empty()) {
      if (now >= next_look || IsNewlyIdle()) return;
      until = next_look;
      if (options_.idle_time) {
        const TimePoint last = LastActivity();
        until =
            std::min(until, (now - last < *options_.idle_time ? last : now) + *options_.idle_time);
      }
    }
    wake_.WaitFor(mutex_, until - now);
  }
}

void SegmentSealer::Run() {
  NameThisThread("segment-sealer");
  TimePoint next_look = Clock::System().Now() + options_.look_interval;
  while (true) {
    bool hurries = false;
    {
      MutexLock lock(mutex_);
      AwaitWork(next_look);
      if (!stopping_) wake_.WaitFor(mutex_, kPause);
      if (stopping_) return;
      const auto pause = std::min(options_.look_interval, kPauseAfterRecovery);
      woken_ = Clock::System().Now() - last_recovery_at.load() < pause &&
               !ProcessMemory::Own().IsShort();
      if (woken_) continue;
      hurries = std::exchange(hurries_, false);
    }
    const Families families = Segmented();
    if (ProcessMemory::Own().IsShort()) MakeRoom(families);
    SealFull(families, hurries);
    if (memory_ != nullptr && memory_->over_budget()) FlushFresh(families);
    if (IsNewlyIdle()) IngestWhileIdle();
    if (Clock::System().Now() < next_look) continue;
    next_look = Clock::System().Now() + options_.look_interval;
    BringBackQuiet(families);
    CloseOld(families);
    if (memory_ == nullptr || memory_->half_full()) FlushFresh(Segmented());
  }
}

SegmentSealer::Families SegmentSealer::Segmented() {
  Families segmented, dropped;
  {
    MutexLock lock(mutex_);
    for (const auto& family : families_) {
      if (family->segments().dropped()) {
        dropped.push_back(family);
      } else if (family->segments().segmented()) {
        segmented.push_back(family);
      }
    }
    families_ = segmented;
  }
  if (!dropped.empty()) RemoveFiles(dropped);
  return segmented;
}

void SegmentSealer::RemoveFiles(const Families& dropped) {
  MutexLock work(work_mutex_);
  for (const auto& family : dropped) {
    if (!family->segments().owner()) {  // nobody has asked for the partition since the start
      for (const SegmentFile& file : directory_->Left(family->id())) directory_->Remove(file);
    }
    const auto segments = family->segments().segments();
    if (segments == nullptr) continue;
    for (const auto& segment : *segments) {
      const Status kept = segment->KeepMapped();  // for who reads it just now
      LOG_IF(WARNING, !kept) << kept.error().detail;
      segment->Retire();
      directory_->Remove(segment->file());
    }
    family->segments().Remove(*segments);
  }
}

// Full segments hold their indexes in memory. Many go in one turn, or writers would outrun this.
void SegmentSealer::MakeRoom(const Families& families) {
  MutexLock work(work_mutex_);
  std::vector<Item> full = FullOf(families);
  while (!full.empty() && committer_.health() && !IsStopping()) {
    Report(TakeOver(TakeLast(full, kTurnMax)));
  }
  committer_.SetRoomIsComing(!FullOf(families).empty());
}

std::vector<SegmentSealer::Item> SegmentSealer::FullOf(const Families& families) {
  std::vector<Item> full;
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    if (segments == nullptr) continue;
    const auto open = std::ranges::find_if(*segments, [](auto& one) { return !one->closed(); });
    if (open != segments->begin()) full.push_back({family, {segments->begin(), open}});
  }
  return full;
}

// The oldest first, until little enough is left. Of one partition never a later one before an
// earlier one: readers would pass over it, and the next start would drop what it follows on.
void SegmentSealer::SealFull(const Families& families, bool hurries) {
  MutexLock work(work_mutex_);
  Report(FinishTaken());
  struct Full {
    Item item;
    TimePoint made_at;
    bool expired;
  };
  std::vector<Full> full;
  std::size_t bytes = 0;
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    if (segments == nullptr) continue;
    // Asked once for all: if the log start moved in between, a segment would go before an older
    // one, and the next start would take what lies behind the gap for lost.
    const Offset expired_below = family->rules()->drop_below();
    TimePoint made_at{};  // one that stands for lost records is younger than what follows on it
    for (const auto& segment : *segments) {
      if (!segment->closed()) continue;
      made_at = std::max(made_at, segment->made_at());
      bytes += CostOf(*segment);
      full.push_back({{family, {segment}}, made_at, segment->end() <= expired_below});
    }
  }
  std::ranges::sort(full, {}, [](const Full& one) {
    return std::pair(one.made_at, one.item.segments.front()->begin());
  });
  const TimePoint now = Clock::System().Now();
  std::set<std::shared_ptr<Family>> failed;
  std::vector<Item> turn;
  std::uint64_t turn_cost = 0;
  bool is_pressed = true;  // never again once it was not, or a later segment could go first
  for (const auto& [item, made_at, expired] : full) {
    if (IsStopping() || (!failed.empty() && !committer_.health())) return;
    if (failed.contains(item.family)) continue;
    is_pressed =
        is_pressed && (hurries || bytes > options_.full_bytes_max || directory_->needs_indexing());
    if (!is_pressed && now - made_at <= options_.full_age_max && !expired) continue;
    const std::shared_ptr<Segment>& segment = item.segments.front();
    bytes -= CostOf(*segment);
    const auto known = std::ranges::find(turn, item.family, &Item::family);
    (known != turn.end() ? *known : turn.emplace_back(item.family)).segments.push_back(segment);
    turn_cost += std::max(segment->unindexed_bytes(), kTurnBytes / kTurnMax);
    if (turn_cost < kTurnBytes) continue;
    TakeOverEach(std::exchange(turn, {}), failed);
    turn_cost = 0;
  }
  TakeOverEach(turn, failed);
}

// In one turn if possible. One partition that fails is no reason to leave the others.
void SegmentSealer::TakeOverEach(const std::vector<Item>& items,
                                 std::set<std::shared_ptr<Family>>& failed) {
  if (items.size() > 1 && TakeOver(items)) return;
  for (const Item& item : items) {
    const auto left = item.family->segments().segments();
    if (left == nullptr || left->front() != item.segments.front()) continue;  // it was ingested
    const Status taken =
        items.size() > 1 && !committer_.health() ? committer_.health() : TakeOver({item});
    Report(taken);
    if (!taken) failed.insert(item.family);
  }
}

// Up to an eighth earlier, so that segments which began together are not ingested all at once.
void SegmentSealer::CloseOld(const Families& families) {
  constexpr int kShortestAgeShare = 6;  // five minutes, the default interval of retention checks
  const TimePoint now = Clock::System().Now();
  const auto is_old = [&](const Family& family, const std::shared_ptr<Segment>& segment) {
    const auto age_max =
        std::clamp(std::chrono::milliseconds(family.segments().retention_step().ms),
                   options_.open_age_max / kShortestAgeShare, options_.open_age_max);
    const auto early = age_max * (family.id() % 32) / 256;
    return segment != nullptr && !segment->closed() && now - segment->made_at() >= age_max - early;
  };
  CloseOpen(families, is_old);
}

void SegmentSealer::CloseOpen(const Families& families, const Predicate& is_wanted) {
  Families wanted;
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    if (segments != nullptr && is_wanted(*family, segments->back())) wanted.push_back(family);
  }
  if (wanted.empty()) return;
  Commit commit;
  commit.done = [&](const Status&) {  // only the committer may close one, between two writes
    for (const auto& family : wanted) {
      if (is_wanted(*family, family->segments().open())) family->segments().CloseOpen();
    }
  };
  Report(CommitAndWait(std::move(commit)));
}

// So that RocksDB's tools see all records. The partitions stay segmented, and it ends with the next
// append, so a pause costs a load few small files.
void SegmentSealer::IngestWhileIdle() {
  idle_since_ = LastActivity();
  const auto is_open = [](const Family&, const std::shared_ptr<Segment>& segment) {
    return segment != nullptr && !segment->closed();
  };
  for (Families left = Segmented();
       !left.empty() && LastActivity() == idle_since_ && committer_.health() && !IsStopping();) {
    const Families some = TakeLast(left, kTurnMax);
    CloseOpen(some, is_open);
    SealFull(some, /*hurries=*/true);
  }
}

// Not at once: what became segmented a moment ago has little in memtables, and may be quiet again.
void SegmentSealer::FlushFresh(const Families& families) {
  MutexLock work(work_mutex_);
  std::vector<Item> fresh;
  for (const auto& family : families) {
    if (!family->segments().flushed()) fresh.push_back({family, {}});
  }
  while (!fresh.empty() && !IsStopping()) Report(FlushOlder(TakeLast(fresh, kTurnMax)));
}

void SegmentSealer::BringBackQuiet(const Families& families) {
  Families wanted;
  std::vector<std::pair<std::size_t, std::shared_ptr<Family>>> by_traffic;
  // Their next batch would get a segment again, and each turn leaves a small file.
  const bool memtables_are_full = memory_ != nullptr && memory_->over_budget();
  for (const auto& family : families) {
    SegmentList& list = family->segments();
    const std::size_t traffic = list.TakeTraffic();
    const bool is_steady = list.rate().Check();
    if (list.TakeWish()) {
      wanted.push_back(family);
    } else if (traffic < options_.quiet_bytes && !is_steady && !memtables_are_full) {
      by_traffic.emplace_back(traffic, family);
    }
  }
  Families quiet;
  std::ranges::sort(by_traffic, {}, [](const auto& one) { return one.first; });
  std::size_t room = quiet_room_;
  for (const auto& [traffic, family] : by_traffic) {
    if (traffic > room) break;
    room -= traffic;
    quiet.push_back(family);
  }
  Status back;
  const auto bring_back_some = [&](Families& left) {
    Status some = BringBack(TakeLast(left, kHeldMax));
    if (back) back = std::move(some);
  };
  for (Families left = wanted; !left.empty() && !IsStopping();) bring_back_some(left);
  // Thousands take minutes. MakeRoom cannot wait for that, nor can full and old segments.
  const TimePoint next_look = Clock::System().Now() + options_.look_interval;
  const auto needs_room = [&] {
    return (ProcessMemory::Own().IsShort() || directory_->needs_indexing()) &&
           !FullOf(families).empty();
  };
  while (!quiet.empty() && committer_.health() && !needs_room() && !IsStopping()) {
    bring_back_some(quiet);
    if (Clock::System().Now() >= next_look) break;
  }
  if (back) return;
  LOG(WARNING) << "partitions stay segmented for now error=" << back.error().detail;
  for (const auto& family : wanted) {
    if (family->segments().segmented()) family->segments().AskForFiles();
  }
}

Status SegmentSealer::BringBack(Families families) {
  std::ignore = Segmented();  // removes the files of partitions that are gone
  Status first_failure;
  while (!families.empty()) {
    const MutexLock work(work_mutex_);  // by turn: a truncation is not to wait for a whole snapshot
    Families some = TakeLast(families, kHeldMax);
    Status back = BringBackSome(some);
    // One that is deleted meanwhile is no reason to leave the others.
    const auto is_dropped = [](const auto& family) { return family->segments().dropped(); };
    while (!back && std::erase_if(some, is_dropped) > 0) back = BringBackSome(some);
    if (!back && !committer_.health()) return back;
    if (!back && first_failure) first_failure = std::move(back);
  }
  return first_failure;
}

// The next start reads what is left, hence the largest first. A turn cannot be interrupted, so its
// size follows from how long the previous one took.
Status SegmentSealer::BringBackUntil(const Families& families, TimePoint deadline) {
  std::multimap<std::uint64_t, std::shared_ptr<Family>> by_size;
  for (const auto& family : families) {
    if (family->segments().segmented()) by_size.emplace(SegmentBytesOf(*family), family);
  }
  Families left;
  for (const auto& [bytes, family] : by_size) left.push_back(family);
  Status first_failure;
  std::size_t count = 1;
  for (TimePoint now = Clock::System().Now(); !left.empty() && count > 0 && now < deadline;) {
    Status back = BringBack(TakeLast(left, count));
    if (!back && !committer_.health()) return back;
    if (first_failure) first_failure = std::move(back);
    const TimePoint began = std::exchange(now, Clock::System().Now());
    const auto each = (now - began) / static_cast<int>(count) + TimePoint::duration(1);
    count =
        static_cast<std::size_t>(std::clamp<std::int64_t>((deadline - now) / each, 0, kHeldMax));
  }
  return first_failure;
}

// Concurrent fsyncs share journal commits and flushes of the disk's cache.
Status SegmentSealer::SyncAll(std::size_t threads) {
  const Families families = Segmented();
  MutexLock work(work_mutex_);
  SegmentList::Segments all;
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    if (segments != nullptr) all.insert(all.end(), segments->begin(), segments->end());
  }
  if (all.empty()) return {};
  GNEISS_RETURN_IF_ERROR(SyncNames());
  std::ranges::for_each(all, &Segment::BeginSync);
  std::vector<Status> synced(all.size());
  threads = std::min(threads, static_cast<std::size_t>(directory_->room_for_files()));
  RunInParallel(all.size(), threads, [&](std::size_t i) { synced[i] = all[i]->Sync(); });
  for (Status& status : synced) GNEISS_RETURN_IF_ERROR(Tell(std::move(status)));
  constexpr std::uint64_t kUnindexedShareLeft = 1000;  // not worth a file each
  return Tell(IndexAllSegments(
      families, static_cast<std::uint64_t>(options_.unindexed_bytes_max) / kUnindexedShareLeft,
      threads));
}

// Most of the work is done before anybody has to wait for it.
Status SegmentSealer::BringBackSome(const Families& all) {
  Families families;
  std::ranges::copy_if(all, std::back_inserter(families), [](const auto& family) {
    return family->segments().segmented() && !family->segments().dropped();
  });
  if (families.empty()) return {};
  std::vector<Item> full;
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    Item& item = full.emplace_back(family);
    if (segments == nullptr) continue;
    for (const auto& segment : *segments) {
      if (segment->closed()) item.segments.push_back(segment);
      GNEISS_RETURN_IF_ERROR(Tell(segment->Sync()));
    }
  }
  GNEISS_RETURN_IF_ERROR(TakeOver(full));
  GNEISS_ASSIGN_OR_RETURN(const Admission held, Hold(families));
  std::vector<Item> rest;
  for (const auto& family : families) {
    const auto segments = family->segments().segments();
    rest.push_back({family, segments == nullptr ? SegmentList::Segments() : *segments});
  }
  const Status taken = TakeOver(rest);
  const Status let_go = LetGo(families, held, taken ? Then::kToMemtables : Then::kGoOn);
  return taken ? let_go : taken;
}

// From its return until LetGo nothing is written for these partitions. What it returns is for
// LetGo: the committer does not end before that.
Result<Admission> SegmentSealer::Hold(const Families& families) {
  Commit commit;
  GNEISS_ASSIGN_OR_RETURN(commit.admission, committer_.Admit(0));
  const Admission to_let_go = committer_.AdmitAlways();
  std::promise<Status> promise;
  std::future<Status> held = promise.get_future();
  for (const auto& family : families) family->segments().AnnounceHold();
  commit.done = [&](const Status& status) {
    for (const auto& family : families) {
      if (!status) {
        family->segments().EndHold();
        continue;
      }
      family->segments().CloseOpen();
      family->segments().Hold(true);
    }
    promise.set_value(status);
  };
  committer_.Enqueue(std::move(commit));
  if (Status status = held.get(); !status) {
    committer_.Withdraw(to_let_go);
    return std::unexpected(std::move(status.error()));
  }
  return to_let_go;
}

// One that goes back to memtables does so with the write that says it: if that fails, what comes
// next is in segments still, and the state family has to know of them.
Status SegmentSealer::LetGo(const Families& families, const Admission& held, Then then) {
  Commit commit;
  commit.admission = committer_.AdmitAlways();  // as things are now
  committer_.Withdraw(held);
  const bool to_memtables = then == Then::kToMemtables;
  if (to_memtables) commit.late_facts = [&] { return FactsWithoutSegments(families); };
  std::promise<Status> promise;
  std::future<Status> done = promise.get_future();
  commit.done = [&](const Status& status) {
    for (const auto& family : families) {
      SegmentList& list = family->segments();
      if (to_memtables && status) {
        list.ForgetRestored();
        list.End();
      }
      list.Hold(false);
      committer_.TakeUp(*family);
      list.EndHold();
    }
    promise.set_value(status);
  };
  committer_.Enqueue(std::move(commit));
  return done.get();
}

std::vector<format::StateFact> SegmentSealer::FactsWithoutSegments(const Families& families) {
  std::vector<format::StateFact> facts;
  for (const auto& family : families) {
    const SegmentList& list = family->segments();
    if (list.dropped()) continue;
    for (auto& [key, value] : list.FactsWith({})) facts.push_back({key, value});
    facts.emplace_back(format::SegmentedKey(*list.owner()));
  }
  return facts;
}

// ---- One turn ----

// RocksDB takes a full disk for an error of its own. Partitions are moved away to make room, so on
// a disk that is low on space it is asked for what is needed: the indexes, and what RocksDB notes
// of them. What has expired needs none.
Status SegmentSealer::CheckRoom(const std::vector<Item>& items) const {
  if (disk_ == nullptr || !disk_->low()) return {};
  std::uint64_t bytes = 0;
  for (const Item& item : items) {
    for (const auto& segment : item.segments) {
      if (IsExpired(*item.family, *segment)) continue;
      bytes += kNotesBytes + kIndexBytesPerBatch * segment->batches();
    }
  }
  if (bytes == 0 || disk_->CanStillTake(bytes)) return {};
  return Fail(Errc::kDiskFull, "no disk space for the indexes of segments");
}

Status SegmentSealer::TakeOver(const std::vector<Item>& items) {
  GNEISS_RETURN_IF_ERROR(FinishTaken());
  GNEISS_RETURN_IF_ERROR(CheckRoom(items));
  GNEISS_RETURN_IF_ERROR(FlushOlder(items));
  if (std::ranges::all_of(items, [](const Item& item) { return item.segments.empty(); })) return {};
  GNEISS_RETURN_IF_ERROR(SealAll(items));
  GNEISS_RETURN_IF_ERROR(SyncNames());
  GNEISS_FAULT_POINT("segment.sealed");
  GNEISS_RETURN_IF_ERROR(TellFacts(items));
  GNEISS_FAULT_POINT("segment.told");
  GNEISS_RETURN_IF_ERROR(Ingest(items));
  GNEISS_FAULT_POINT("segment.ingested");
  for (const Item& item : items) item.family->segments().Remove(item.segments);
  const Status said = SayTaken(items);
  for (const Item& item : items) {
    if (!item.segments.empty()) taken_.push_back(item);
  }
  GNEISS_RETURN_IF_ERROR(said);
  GNEISS_FAULT_POINT("segment.before_unlink");
  RemoveTaken();
  return {};
}

Status SegmentSealer::SealAll(const std::vector<Item>& items) {
  std::vector<std::pair<const Family*, Segment*>> wanted;
  for (const Item& item : items) {
    for (const auto& segment : item.segments) {
      const bool is_expired = IsExpired(*item.family, *segment);
      if (!is_expired || segment->file().sealed)
        GNEISS_RETURN_IF_ERROR(segment->CheckCanBeIngested());
      GNEISS_RETURN_IF_ERROR(segment->KeepMapped());
      if (!is_expired) wanted.emplace_back(item.family.get(), segment.get());
    }
  }
  if (wanted.size() > 1) GNEISS_RETURN_IF_ERROR(SyncNames());
  std::vector<Status> sealed(wanted.size());
  RunInParallel(wanted.size(), kSealThreads, [&](std::size_t i) {
    sealed[i] = Tell(wanted[i].second->Seal(wanted[i].first->name()));
  });
  for (Status& status : sealed) GNEISS_RETURN_IF_ERROR(std::move(status));
  return {};
}

Status SegmentSealer::SyncNames() {
  Status named = directory_->SyncNames();
  if (!named) committer_.ReportFailure(rocksdb::Status::IOError(named.error().detail));
  return named;
}

// What has failed for good the store has to know before anything else is written.
Status SegmentSealer::Tell(Status done) {
  if (!done && done.error().code != Errc::kDiskFull) {
    committer_.ReportFailure(rocksdb::Status::IOError(done.error().detail));
  }
  return done;
}

// What a full disk has left of turns before.
Status SegmentSealer::FinishTaken() {
  if (taken_.empty()) return {};
  GNEISS_RETURN_IF_ERROR(SayTaken(taken_));
  RemoveTaken();
  return {};
}

void SegmentSealer::RemoveTaken() {
  for (const Item& item : taken_) {
    for (const auto& segment : item.segments) directory_->Remove(segment->file());
  }
  taken_.clear();
}

Status SegmentSealer::FlushOlder(const std::vector<Item>& items) {
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  std::vector<std::pair<SegmentList*, std::uint64_t>> turns;
  for (const Item& item : items) {
    SegmentList& list = item.family->segments();
    turns.emplace_back(&list, list.turn());
    if (!list.flushed()) handles.push_back(item.family->handle());
  }
  if (handles.empty()) return {};
  GNEISS_RETURN_IF_ERROR(committer_.health());
  const rocksdb::Status flushed = FlushFamilies(*items.front().family, FlushAtOnce(), handles);
  // Who writes into open segments alone would not hear of it from RocksDB.
  if (HasStopped(flushed)) committer_.ReportFailure(flushed);
  GNEISS_RETURN_IF_ERROR(FromRocks(flushed, "flush before segment ingestion"));
  for (const auto& [list, turn] : turns) list->SetFlushed(turn);
  return {};
}

Status SegmentSealer::CommitAndWait(Commit commit) {
  GNEISS_ASSIGN_OR_RETURN(commit.admission, committer_.Admit(0));
  std::promise<Status> promise;
  std::future<Status> written = promise.get_future();
  commit.done = [&promise, done = std::move(commit.done)](const Status& status) mutable {
    if (done) done(status);
    promise.set_value(status);
  };
  committer_.Enqueue(std::move(commit));
  return written.get();
}

// What the state family is to hold of these partitions is known when it is the commit's turn: until
// then others may write some of it themselves.
Status SegmentSealer::TellFacts(const std::vector<Item>& items) {
  Commit commit;
  commit.late_facts = [&items] {
    std::vector<format::StateFact> facts;
    for (const Item& item : items) {
      const SegmentList& list = item.family->segments();
      if (list.dropped() || item.segments.empty()) continue;
      for (auto& [key, value] : list.FactsWith(item.segments)) facts.push_back({key, value});
      const format::Segmented segmented{
          .begin = item.segments.front()->begin(),
          .facts_end = std::max(item.segments.back()->end(), list.stored_facts_end())};
      facts.push_back({format::SegmentedKey(*list.owner()), format::EncodeSegmented(segmented)});
    }
    return facts;
  };
  GNEISS_RETURN_IF_ERROR(CommitAndWait(std::move(commit)));
  for (const Item& item : items) {
    if (item.segments.empty()) continue;
    // If this turn fails, a later one with fewer segments must not take the state back.
    SegmentList& list = item.family->segments();
    list.SetStoredFactsEnd(std::max(list.stored_facts_end(), item.segments.back()->end()));
    list.ForgetRestored();
    for (const auto& segment : item.segments) segment->ClearFacts();
  }
  return {};
}

Status SegmentSealer::Ingest(const std::vector<Item>& items) {
  std::vector<rocksdb::IngestExternalFileArg> args;
  for (const Item& item : items) {
    rocksdb::IngestExternalFileArg arg;
    for (const auto& segment : item.segments) {
      if (IsExpired(*item.family, *segment) && !segment->file().sealed) continue;
      GNEISS_ASSIGN_OR_RETURN(const auto link, directory_->LinkForRocks(segment->file()));
      arg.external_files.push_back(link);
    }
    if (arg.external_files.empty()) continue;
    arg.column_family = item.family->handle();
    arg.options.move_files = true;
    arg.options.snapshot_consistency = false;  // a snapshot's reader would look at segments, too
    arg.options.allow_global_seqno = false;
    arg.options.allow_blocking_flush = false;
    arg.options.write_global_seqno = false;
    args.push_back(std::move(arg));
  }
  if (args.empty()) return {};
  // Writers wait while RocksDB writes its MANIFEST, but not for the fsync.
  MutexLock turn(database_->file_system().faults().manifest_turn());
  rocksdb::DB& db = database_->db();
  GNEISS_RETURN_IF_ERROR(FromRocks(db.DisableFileDeletions(), "ingest segments"));
  database_->file_system().DeferManifestSyncs();
  rocksdb::Status taken = db.IngestExternalFiles(args);
  if (taken.IsInvalidArgument()) {
    ForgetDeletions(items);
    taken = db.IngestExternalFiles(args);
  }
  const bool full = taken.IsNoSpace();  // a failed fsync is for good, whatever the reason
  const rocksdb::Status synced = database_->file_system().SyncManifest();
  if (taken.ok()) taken = synced;
  if (taken.IsIOError()) {
    // Nobody knows what the MANIFEST on disk says, so nothing that it may name is deleted.
    if (!full) committer_.ReportFailure(taken);
    if (std::exchange(deletions_held_, true)) EnableFileDeletions(db).PermitUncheckedError();
    return FromRocks(taken, "ingest segments");
  }
  database_->file_system().ResumeDeletions(db).PermitUncheckedError();
  if (taken.ok() && std::exchange(deletions_held_, false)) {
    EnableFileDeletions(db).PermitUncheckedError();
  }
  return FromRocks(taken, "ingest segments");
}

// No file may lie where a range was deleted (the end of a clone's source) as long as that is noted.
void SegmentSealer::ForgetDeletions(const std::vector<Item>& items) {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  for (const Item& item : items) {
    if (item.segments.empty()) continue;
    const format::BatchKey begin = format::EncodeBatchKey(item.segments.front()->begin());
    const rocksdb::Slice from(begin.data(), begin.size());
    item.family->db()
        .CompactRange(options, item.family->handle(), &from, nullptr)
        .PermitUncheckedError();  // then files are refused once more
  }
}

Status SegmentSealer::SayTaken(const std::vector<Item>& items) {
  Commit commit;
  commit.late_facts = [&items] {
    std::vector<format::StateFact> facts;
    for (const Item& item : items) {
      const SegmentList& list = item.family->segments();
      if (list.dropped() || item.segments.empty()) continue;
      // Whose family it is was written once, long ago: by now the log may be the only place.
      facts.push_back(
          {format::BindingKey(item.family->name()),
           format::EncodeBinding({.partition = *list.owner(), .family_id = item.family->id()})});
      const Offset end = item.segments.back()->end();
      facts.push_back({format::SegmentedKey(*list.owner()),
                       format::EncodeSegmented(
                           {.begin = end, .facts_end = std::max(end, list.stored_facts_end())})});
    }
    return facts;
  };
  GNEISS_RETURN_IF_ERROR(CommitAndWait(std::move(commit)));
  GNEISS_RETURN_IF_ERROR(committer_.health());
  const rocksdb::Status synced = database_->db().SyncWAL();
  if (!synced.ok()) committer_.ReportFailure(synced);
  return FromRocks(synced, "sync the WAL after segment ingestion");
}

}  // namespace gneiss::engine

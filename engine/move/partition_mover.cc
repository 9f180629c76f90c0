// SPDX-License-Identifier: Apache-2.0
#include "engine/move/partition_mover.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "engine/base/fault_point.h"
#include "protocol/base/thread_name.h"

// One move:
//
//  1. Request records the wish, so that a restart does not end it.
//  2. Begin looks for a store with room and records that it will hold a copy. Whatever ends the
//     move, the next start knows what to erase.
//  3. CatchUp copies batches while clients write and read. Each time less has come meanwhile.
//     Until it is little, other moves have their turn in between.
//  4. HandOver holds writes for some milliseconds, copies the rest and records the new place.
//     This record decides: before it the source is the partition, after it the copy.
//  5. The source is erased, and its space is given back in the background.
//
// A failure before 4 costs the copy, and the move begins anew. If nobody knows whether the
// record of 4 is on disk, the partition is offline until the next start reads it.

namespace gneiss::engine {
namespace {

// What is in the way goes by itself: a family that is being made or dropped, files being rewritten.
constexpr std::chrono::milliseconds kMoverPause{50};

}  // namespace

PartitionMover::PartitionMover(StoreSet& stores, MoveTable& table, Housekeepers& housekeeper,
                               const Clock& clock)
    : stores_(stores),
      table_(table),
      housekeeper_(housekeeper),
      clock_(clock),
      throttle_(MovePace().bytes_per_second, clock),
      thread_([this] { Run(); }) {}

PartitionMover::~PartitionMover() { Stop(); }

void PartitionMover::Stop() {
  throttle_.Stop();
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    wake_.NotifyAll();
  }
  if (thread_.joinable()) thread_.join();
  // They hold on to databases that are about to be closed.
  MutexLock lock(mutex_);
  queue_.clear();
  moves_.clear();
}

void PartitionMover::SetPace(const MovePace& pace) {
  throttle_.SetRate(pace.bytes_per_second);
  MutexLock lock(mutex_);
  pace_ = pace;
}

// ---- Wishes ----

Status PartitionMover::Request(std::span<const Wish> wishes) {
  std::vector<std::shared_ptr<Move>> fresh;
  MoveTable::Wishes changes;
  MutexLock places(places_mutex_);  // or one could just be arriving somewhere
  {
    MutexLock lock(mutex_);
    for (const Wish& wish : wishes) {
      const format::PartitionRef& ref = wish.log->ref();
      const auto known = moves_.find(ref);
      if (known != moves_.end() && known->second->directory == wish.directory) continue;
      changes[ref] = std::nullopt;
      if (static_cast<std::size_t>(wish.log->log_dir_index()) == wish.directory) continue;
      changes[ref] = stores_.DirectoryId(wish.directory);
      const auto& move = fresh.emplace_back(std::make_shared<Move>());
      move->log = wish.log;
      move->directory = wish.directory;
    }
  }
  GNEISS_RETURN_IF_ERROR(table_.Record(changes));
  GNEISS_FAULT_POINT("move.wanted");
  MutexLock lock(mutex_);
  for (const auto& [ref, directory_id] : changes) Cancel(ref);
  for (const auto& move : fresh) {
    moves_[move->log->ref()] = move;
    queue_.push_back(move);
  }
  wake_.NotifyAll();
  return {};
}

void PartitionMover::Cancel(const format::PartitionRef& ref) {
  const auto known = moves_.find(ref);
  if (known == moves_.end()) return;
  known->second->progress.cancelled = true;
  known->second->not_before = {};
  moves_.erase(known);
  throttle_.Wake();
  wake_.NotifyAll();
}

void PartitionMover::Resume(const FindLog& find,
                            const std::function<bool(const format::PartitionRef&)>& is_gone) {
  std::vector<Wish> wishes;
  for (const auto& [ref, directory_id] : table_.Wanted()) {
    std::shared_ptr<RocksPartitionLog> log = find(ref);
    const auto directory = stores_.FindDirectory(directory_id);
    if (log == nullptr && is_gone(ref)) {
      Forget(ref);
    } else if (log != nullptr && directory) {
      LOG(INFO) << "resuming move to another log directory partition=" << log->topic_partition()
                << " directory=" << *directory;
      wishes.push_back({std::move(log), *directory});
    }  // else one of the two is offline: at the start that finds both
  }
  const Status resumed = Request(wishes);
  LOG_IF(WARNING, !resumed) << "moves are not resumed error=" << resumed.error().detail;
}

void PartitionMover::Forget(const format::PartitionRef& ref) {
  {
    MutexLock lock(mutex_);
    Cancel(ref);
  }
  ForgetWish(ref);
}

void PartitionMover::ForgetWish(const format::PartitionRef& ref) {
  const Status forgotten = table_.Record({{ref, std::nullopt}});
  LOG_IF(WARNING, !forgotten)
      << "cannot delete the entry of a finished move until the next start error="
      << forgotten.error().detail;
}

std::vector<PartitionMove> PartitionMover::List() const {
  std::vector<PartitionMove> moves;
  MutexLock lock(mutex_);
  for (const auto& [ref, move] : moves_) {
    moves.push_back({.tp = move->log->topic_partition(),
                     .topic_id = ref.topic_id,
                     .directory = move->directory,
                     .copied_end = move->progress.end,
                     .copied_bytes = move->progress.bytes});
  }
  std::ranges::sort(moves, {}, &PartitionMove::tp);
  return moves;
}

MoveStats PartitionMover::stats() const {
  MutexLock lock(mutex_);
  MoveStats stats = stats_;
  stats.under_way = moves_.size();
  return stats;
}

// ---- Work ----

void PartitionMover::Run() {
  NameThisThread("partition-mover");
  while (const std::shared_ptr<Move> move = TakeNext()) Settle(move, Advance(*move));
}

// Null: stopped.
std::shared_ptr<PartitionMover::Move> PartitionMover::TakeNext() {
  MutexLock lock(mutex_);
  while (!stopping_) {
    const TimePoint now = clock_.Now();
    const auto due =
        std::ranges::find_if(queue_, [&](const auto& move) { return move->not_before <= now; });
    if (due != queue_.end()) {
      const std::shared_ptr<Move> move = std::move(*due);
      queue_.erase(due);
      return move;
    }
    if (queue_.empty()) {
      wake_.Wait(mutex_);
    } else {
      wake_.WaitFor(mutex_, kMoverPause);
    }
  }
  return nullptr;
}

Result<PartitionMover::Outcome> PartitionMover::Advance(Move& move) {
  if (move.progress.cancelled) return Fail(Errc::kShuttingDown, "the move was cancelled");
  if (move.copy == nullptr) GNEISS_RETURN_IF_ERROR(Begin(move));
  GNEISS_ASSIGN_OR_RETURN(const bool near, move.copy->CatchUp());
  if (!near) return Outcome::kUnfinished;
  // Clones may take seconds. What came in that time would be copied while writes are held.
  if (!places_mutex_.try_lock()) {
    throttle_.Pause(kMoverPause);
    return Outcome::kUnfinished;
  }
  Result<Outcome> outcome = HandOver(move);
  places_mutex_.unlock();
  return outcome;
}

Status PartitionMover::Begin(Move& move) {
  // What is compressed stays so.
  const auto on_disk = static_cast<std::int64_t>(move.log->DiskBytes().value_or(INT64_MAX));
  GNEISS_RETURN_IF_ERROR(
      stores_.CheckRoom(move.directory, std::min(move.log->size_bytes(), on_disk)));
  GNEISS_ASSIGN_OR_RETURN(move.target, stores_.FindStoreIn(move.directory));
  const format::Copy copy{.partition = move.log->ref(), .place = move.target.id};
  Store& target = *move.target.place.store;
  if (!table_.HasCopy(copy) && &target != move.log->store().lock().get() &&
      target.FindFamily(copy.partition) != nullptr) {
    // An earlier replica, which was fetched again while this directory was missing.
    GNEISS_RETURN_IF_ERROR(target.SetAside(copy.partition, Offset(0), SetAsideReason::kOutdated));
    GNEISS_RETURN_IF_ERROR(table_.AddCopy(copy));
    target.Erase(copy.partition);
  }
  if (table_.HasCopy(copy))
    return Fail(Errc::kWouldBlock, "an earlier future replica is being dropped");
  move.copy =
      std::make_unique<PartitionCopy>(move.log, move.target.place, throttle_, move.progress);
  GNEISS_RETURN_IF_ERROR(move.copy->TakeSource());
  GNEISS_RETURN_IF_ERROR(table_.AddCopy(copy));
  GNEISS_FAULT_POINT("move.copy_recorded");
  move.has_target = true;
  return move.copy->Begin();
}

Result<PartitionMover::Outcome> PartitionMover::HandOver(Move& move) {
  const std::shared_ptr<Store> source = move.log->store().lock();
  auto switched = PartitionCopy::Switched::kNo;
  const auto held = move.copy->HandOver([&] { return switched = Relocate(move); });
  if (switched == PartitionCopy::Switched::kUnknown) return Outcome::kOffline;
  if (!held && held.error().code == Errc::kResourceExhausted) return Outcome::kUnfinished;
  if (!held) return std::unexpected(held.error());
  move.copy.reset();
  LOG(INFO) << "partition has moved partition=" << move.log->topic_partition()
            << " directory=" << move.directory << " bytes=" << move.progress.bytes
            << " writes_held_us=" << held->count();
  GNEISS_FAULT_POINT("move.before_erase");
  source->Erase(move.log->ref());
  housekeeper_.Add(move.log);  // which keeps what it knows of files
  for (AttentionList& list : *housekeeper_.attention())
    list.Add(move.log->ref(), AttentionList::Look::kSpace);
  {
    MutexLock lock(mutex_);
    ++stats_.finished;
    stats_.copied_bytes += static_cast<std::uint64_t>(move.progress.bytes);
  }
  End(move);
  return Outcome::kMoved;
}

PartitionCopy::Switched PartitionMover::Relocate(const Move& move) {
  const format::PartitionRef& ref = move.log->ref();
  const format::Placement from = stores_.PlacementOf(ref);
  const Status writable = table_.EnsureWritable();
  const Status relocated = writable ? stores_.Relocate(ref, move.target.id) : writable;
  if (relocated) return PartitionCopy::Switched::kYes;
  LOG(ERROR) << "placement cannot be recorded partition=" << move.log->topic_partition()
             << " error=" << relocated.error().detail;
  if (!writable) return PartitionCopy::Switched::kNo;
  // It may be on disk all the same. Writing the opposite behind it settles that.
  return table_.Switch(ref, move.target.id, from) ? PartitionCopy::Switched::kNo
                                                  : PartitionCopy::Switched::kUnknown;
}

void PartitionMover::Settle(const std::shared_ptr<Move>& move, const Result<Outcome>& outcome) {
  // Offline: the next start tells which copy is the partition. Stopped: it drops the copy.
  const bool over = outcome && *outcome != Outcome::kUnfinished;
  if (over || throttle_.stopped()) return;
  if (outcome) {
    MutexLock lock(mutex_);
    if (IsWanted(*move)) return queue_.push_back(move);
  }
  GiveUpCopy(*move);
  if (outcome) return;  // called back
  if (outcome.error().code == Errc::kNotFound) End(*move);
  MutexLock lock(mutex_);
  if (!IsWanted(*move)) return;
  Report(*move, outcome.error());
  const bool busy = outcome.error().code == Errc::kWouldBlock;
  move->not_before = clock_.Now() + (busy ? kMoverPause : pace_.retry_after);
  queue_.push_back(move);
}

bool PartitionMover::IsWanted(const Move& move) const {
  const auto known = moves_.find(move.log->ref());
  return known != moves_.end() && known->second.get() == &move;
}

// It is done, or its partition was deleted.
void PartitionMover::End(const Move& move) {
  {
    MutexLock lock(mutex_);
    if (!IsWanted(move)) return;
    moves_.erase(move.log->ref());
  }
  ForgetWish(move.log->ref());
}

// Its space is given back in the background.
void PartitionMover::GiveUpCopy(Move& move) {
  move.copy.reset();
  {
    MutexLock lock(mutex_);
    stats_.copied_bytes += static_cast<std::uint64_t>(move.progress.bytes);
  }
  move.progress.end = Offset(0);
  move.progress.bytes = 0;
  if (!std::exchange(move.has_target, false)) return;
  GNEISS_FAULT_POINT("move.before_give_up");
  move.target.place.store->Erase(move.log->ref());
}

void PartitionMover::Report(Move& move, const Error& error) const {
  if (error.code == Errc::kWouldBlock) return;
  if (std::exchange(move.failure, error.detail) == error.detail) return;
  LOG(ERROR) << "move to another log directory failed, will retry partition="
             << move.log->topic_partition() << " directory=" << move.directory
             << " error=" << error.detail;
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/log/joint_write.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <utility>

#include "engine/api/commit_burst.h"

namespace gneiss::engine {
namespace {

// Held while the batches of a joint write become visible, and while a reader that has met one
// takes the offsets of its logs again. Either takes microseconds.
Mutex& VisibilityMutex() {
  static Mutex mutex;
  return mutex;
}

// Rises while a joint write holds the mutexes of all its logs.
std::atomic<std::uint64_t> joint_writes_ended = 0;

Error NotTogether() {
  return {Errc::kWouldBlock, "another append of the atomic write was refused"};
}

}  // namespace

JointWrite::JointWrite(std::vector<JointAppend> appends) {
  parts_.reserve(appends.size());
  for (JointAppend& append : appends) {
    Part& part = parts_.emplace_back(
        Part{.log = std::dynamic_pointer_cast<RocksPartitionLog>(std::move(append.log)),
             .batch = std::move(append.batch),
             .terms = append.terms,
             .done = std::move(append.done)});
    if (part.log != nullptr) in_order_.push_back(part.log.get());
    Result<RocksPartitionLog::Marker> marker = RocksPartitionLog::MarkerOf(part.batch);
    if (marker) {
      part.marker = *marker;
    } else {
      part.refusal = std::move(marker.error());
    }
  }
  std::ranges::sort(in_order_, std::less<>());
}

std::shared_ptr<Store> JointWrite::StoreOf(const RocksPartitionLog& log) {
  MutexLock lock(log.mutex_);
  // What has other copies waits for them.
  const bool is_settled = log.family_ != nullptr && log.moving_.next_store == nullptr &&
                          log.replication_ == Replication::kNone;
  return is_settled ? log.place_.store : nullptr;
}

void JointWrite::Start() {
  if (TryStart()) return;
  for (Part& part : parts_) {
    part.done(std::unexpected(part.refusal ? std::move(*part.refusal) : NotTogether()));
  }
}

bool JointWrite::TryStart() {
  const bool is_each_once = std::ranges::adjacent_find(in_order_) == in_order_.end();
  if (in_order_.size() != parts_.size() || !is_each_once) return false;
  if (std::ranges::any_of(parts_, [](const Part& part) { return part.refusal.has_value(); })) {
    return false;
  }
  LockAll();
  bool started = false;
  if (CanJoinAll()) {
    std::size_t joined = 0;
    while (joined < parts_.size() && parts_[joined].log->family_->segments().TryJoin()) ++joined;
    started = joined == parts_.size() && Admit();
    if (started) Enqueue();
    for (std::size_t i = 0; i < joined; ++i) parts_[i].log->family_->segments().EndJoin();
  }
  UnlockAll();
  return started;
}

void JointWrite::LockAll() {
  for (RocksPartitionLog* const log : in_order_) log->mutex_.lock();
}

void JointWrite::UnlockAll() {
  for (RocksPartitionLog* const log : in_order_) log->mutex_.unlock();
}

bool JointWrite::CanJoinAll() const {
  const std::shared_ptr<Store>& store = parts_.front().log->place_.store;
  for (const RocksPartitionLog* const log : in_order_) {
    if (!log->CheckOpen() || log->family_ == nullptr) return false;
    if (log->replication_ != Replication::kNone) return false;
    if (log->moving_.next_store != nullptr || log->place_.store != store) return false;
  }
  return true;
}

// Looks at all of them, so that each that is refused knows why.
bool JointWrite::Admit() {
  bool admitted = true;
  for (Part& part : parts_) {
    if (Status checked = Check(part); !checked) {
      part.refusal = std::move(checked.error());
      admitted = false;
    }
  }
  // A failure in between would have one of them refused alone.
  const auto generation_of = [](const Part& part) { return part.admission->generation; };
  admitted = admitted && std::ranges::all_of(parts_, [&](const Part& part) {
               return generation_of(part) == generation_of(parts_.front());
             });
  if (!admitted) Withdraw();
  return admitted;
}

Status JointWrite::Check(Part& part) const {
  RocksPartitionLog& log = *part.log;
  if (log.config_.key_use != KeyUse::kLookups)  // only markers join
    GNEISS_RETURN_IF_ERROR(log.AdmitKeys(part.batch.header, nullptr));
  GNEISS_ASSIGN_OR_RETURN(part.admission, log.committer().Admit(part.batch.size_in_bytes()));
  if (!part.batch.header.has_producer_id()) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto duplicate,
                          log.CheckProducer(part.batch.header, part.marker, part.terms));
  if (duplicate) return Fail(Errc::kInvalidArgument, "a retry cannot join other appends");
  return {};
}

void JointWrite::Withdraw() {
  for (Part& part : parts_) {
    if (part.admission) part.log->committer().Withdraw(*part.admission);
  }
}

void JointWrite::Enqueue() {
  std::vector<Commit> commits;
  commits.reserve(parts_.size());
  for (Part& part : parts_) {
    RocksPartitionLog& log = *part.log;
    part.committed = log.WillCommit(part.batch, part.terms.acks);
    Commit commit = log.MakeCommit(std::move(part.batch), part.marker, part.terms, *part.admission);
    commit.batch->family = log.family_;
    part.committed.is_synced = commit.sync;
    if (!log.state_.bound()) log.AddBinding(commit);
    log.NoteFacts(commit);
    commit.done = [](const Status&) {};
    commits.push_back(std::move(commit));
  }
  // They are all in one group, so what holds for the last holds for all.
  commits.back().done = [self = shared_from_this()](const Status& status) { self->End(status); };
  parts_.front().log->committer().EnqueueTogether(std::move(commits));
}

void JointWrite::End(const Status& status) {
  std::vector<RocksPartitionLog::Aftermath> aftermaths;
  aftermaths.reserve(parts_.size());
  {
    const MutexLock visibility(VisibilityMutex());
    LockAll();
    ++joint_writes_ended;
    for (Part& part : parts_) {
      aftermaths.push_back(part.log->EndCommit(part.committed, status, part.done));
    }
    UnlockAll();
  }
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    Part& part = parts_[i];
    part.log->Tell(std::move(aftermaths[i]), part.done);
  }
}

// ---- engine/api/joint_append.h ----

bool CanJoin(const PartitionLog& one, const PartitionLog& other) {
  const auto* const first = dynamic_cast<const RocksPartitionLog*>(&one);
  const auto* const second = dynamic_cast<const RocksPartitionLog*>(&other);
  if (first == nullptr || second == nullptr || first == second) return false;
  const std::shared_ptr<Store> store = JointWrite::StoreOf(*first);
  return store != nullptr && store == JointWrite::StoreOf(*second);
}

void AppendTogether(std::vector<JointAppend> appends) {
  const CommitBurst burst;  // the committer is woken when the partitions' mutexes are free
  if (!appends.empty()) std::make_shared<JointWrite>(std::move(appends))->Start();
}

std::vector<LogOffsets> OffsetsAtOnce(std::span<const PartitionLog* const> logs) {
  std::vector<LogOffsets> offsets;
  offsets.reserve(logs.size());
  const std::uint64_t ended = joint_writes_ended;
  for (const PartitionLog* const log : logs) offsets.push_back(log->offsets());
  if (ended == joint_writes_ended) return offsets;
  offsets.clear();
  const MutexLock visibility(VisibilityMutex());
  for (const PartitionLog* const log : logs) offsets.push_back(log->offsets());
  return offsets;
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/group_shard.h"

#include <set>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/group/common/group_memory.h"

// One event of a group:
//
//  1. A call, or a deadline that has passed, takes the mutex and finds the group.
//  2. The group's state machine decides. It knows neither time nor threads nor the log, so
//     simulations can play it, and returns what to answer, what to write, and when to wake it.
//  3. What is to be written is queued under the mutex: the order of the log is the order of the
//     events.
//  4. AppendAndDeliver hands the queue to the log and sends the responses that wait for nothing,
//     without the mutex: either may call back here at once.
//  5. When the log has the records, GroupWriter takes the mutex again, and whoever waited is
//     answered. So nobody is told what a crash could take back.

namespace gneiss::server {
namespace {

bool AnyGroup(const GroupEntry&) { return true; }

}  // namespace

GroupShard::GroupShard(const ShardSettings& settings, GroupJournal::FindPartition find_partition,
                       ConsumerGroupSources consumer, Clock& clock)
    : find_log_starts_(settings.find_log_starts),
      journal_(std::move(find_partition), clock, settings.write_timeout),
      state_(settings, journal_, clock,
             [this] { return GroupTable::MutexPtr(shared_from_this(), &mutex_); }) {
  AddType<ClassicGroupType>(settings.group);
  AddType<ConsumerGroupType>(std::move(consumer), settings.migration);
}

void GroupShard::set_alarms(std::unique_ptr<Alarm> of_groups, std::unique_ptr<Alarm> of_writes) {
  const MutexLock lock(mutex_);
  state_.groups.set_alarm(std::move(of_groups));
  journal_.set_alarm(std::move(of_writes));
}

// --- loading, closing, timers ---

GroupReplay GroupShard::NewReplay() const {
  std::set<std::int16_t> raw_types;
  const MutexLock lock(mutex_);
  for (const auto& type : state_.groups.types()) raw_types.merge(type->RawRecordTypes());
  return GroupReplay(std::move(raw_types));
}

void GroupShard::StartEmpty() {
  const MutexLock lock(mutex_);
  if (status_ == kLoading) status_ = ErrorCode::kNone;
}

void GroupShard::Load(const ReadGroups& read, const IsOrphan& is_orphan) {
  Result<ReplayedGroups> groups = read();
  if (!groups.has_value()) {
    LOG(ERROR) << "failed to load group metadata and offsets error=" << groups.error().detail;
    Close(ErrorCode::kNotCoordinator);
    return;
  }
  {
    const MutexLock lock(mutex_);
    if (status_ != kLoading) return;  // closed meanwhile
    for (auto next = groups->begin(); next != groups->end(); next = groups->erase(next)) {
      auto& [name, replayed] = *next;
      state_.offsets.TrackOpenTransactions(state_.groups.Restore(name, std::move(replayed)));
    }
    // Some of these markers may have been read as well. That does no harm, for nobody could begin
    // another transaction meanwhile.
    for (const auto& [producer, end] : std::exchange(ended_while_loading_, {})) {
      state_.offsets.EndTransaction(producer, end);
    }
    status_ = ErrorCode::kNone;
  }
  ForEachGroup(AnyGroup, [&](GroupOffsets& offsets, GroupEntry& group) {
    offsets.RemoveOrphans(group, is_orphan);
  });
}

bool GroupShard::IsLoading() const {
  const MutexLock lock(mutex_);
  return status_ == kLoading;
}

void GroupShard::Close(ErrorCode error) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    status_ = error;
    state_.groups.Close(error, deliveries);
  }
  AppendAndDeliver(journal_, std::move(deliveries));
}

void GroupShard::Tick() {
  journal_.GiveUpLate();
  bool more = true;
  const auto tick = [&more](State& state, Deliveries& out) { more = state.groups.TickSome(out); };
  while (more) {
    if (Write(tick) != ErrorCode::kNone) return;
  }
}

// --- groups ---

void GroupShard::Join(const std::string& group, JoinRequest request,
                      Responder<JoinResult> respond) {
  const ErrorCode error = Write([&](State& state, Deliveries& out) {
    if (!AdmitJoin(state.groups, group, request.identity)) {
      return RespondNow(JoinError(ErrorCode::kGroupMaxSizeReached, request), std::move(respond),
                        out);
    }
    state.groups.ClassicProtocolOf(group).Join(group, std::move(request), std::move(respond), out);
  });
  if (error != ErrorCode::kNone) respond(JoinError(error, request));
}

void GroupShard::Sync(const std::string& group, const SyncRequest& request,
                      Responder<SyncResult> respond) {
  const ErrorCode error = Write([&](State& state, Deliveries& out) {
    state.groups.ClassicProtocolOf(group).Sync(group, request, std::move(respond), out);
  });
  if (error != ErrorCode::kNone) respond(ErrorResult<SyncResult>(error));
}

void GroupShard::Heartbeat(const std::string& group, const GenerationIdentity& caller,
                           Responder<ErrorCode> respond) {
  const ErrorCode error = Write([&](State& state, Deliveries& out) {
    state.groups.ClassicProtocolOf(group).Heartbeat(group, caller, std::move(respond), out);
  });
  // As in Kafka, loading is no error here: sessions restart when the groups are loaded.
  if (error != ErrorCode::kNone) respond(error == kLoading ? ErrorCode::kNone : error);
}

void GroupShard::Leave(const std::string& group, const std::vector<MemberIdentity>& members,
                       Responder<LeaveResult> respond) {
  const ErrorCode error = Write([&](State& state, Deliveries& out) {
    state.groups.ClassicProtocolOf(group).Leave(group, members, std::move(respond), out);
  });
  if (error != ErrorCode::kNone) respond(ErrorResult<LeaveResult>(error));
}

void GroupShard::ConsumerHeartbeat(const std::string& group,
                                   const ConsumerHeartbeatRequest& request,
                                   Responder<ConsumerHeartbeatResult> respond) {
  const ErrorCode error = Write([&](State& state, Deliveries& out) {
    state.groups.type<ConsumerGroupType>().ConsumerHeartbeat(group, request, std::move(respond),
                                                             out);
  });
  if (error != ErrorCode::kNone) respond(ErrorResult<ConsumerHeartbeatResult>(error));
}

GroupDescription GroupShard::Describe(const std::string& group) const {
  return Read(
      [&](const State& state) { return state.groups.type<ClassicGroupType>().Describe(group); });
}

ConsumerGroupDescription GroupShard::DescribeConsumerGroup(const std::string& group) const {
  return Read(
      [&](const State& state) { return state.groups.type<ConsumerGroupType>().Describe(group); });
}

GroupList GroupShard::List() const {
  return Read([](const State& state) {
    GroupList list;
    for (const auto& [name, group] : state.groups.entries()) {
      const GroupSummary summary = group.state->Summary();
      list.groups.push_back({.group = name,
                             .type = summary.type,
                             .protocol_type = std::string(summary.protocol_type),
                             .state = std::string(summary.state)});
    }
    return list;
  });
}

void GroupShard::DeleteGroup(const std::string& group, Responder<ErrorCode> respond) {
  const ErrorCode error = Write([&](State& state, Deliveries& out) {
    GroupEntry* const found = state.groups.Find(group);
    const ErrorCode refusal =
        found != nullptr ? found->state->CheckDelete() : ErrorCode::kGroupIdNotFound;
    if (refusal != ErrorCode::kNone) return RespondNow(refusal, std::move(respond), out);
    found->type->Delete(state.groups, *found, std::move(respond), out);
  });
  if (error != ErrorCode::kNone) respond(error);
}

// --- offsets ---

void GroupShard::Commit(const std::string& group, const CommitRequest& request,
                        Responder<std::vector<ErrorCode>> respond) {
  const auto commit = [&](State& state, Deliveries& out) {
    state.offsets.Commit(group, request, std::move(respond), out);
  };
  const ErrorCode error = GroupOffsets::IsTooLarge(request, journal_)
                              ? ErrorCode::kInvalidCommitOffsetSize
                              : Write(commit);
  if (error != ErrorCode::kNone) respond(std::vector<ErrorCode>(request.items.size(), error));
}

void GroupShard::EndTransaction(ProducerId producer, TransactionEnd end) {
  const MutexLock lock(mutex_);
  if (status_ == kLoading) {
    ended_while_loading_.emplace_back(producer, end);
  } else {
    state_.offsets.EndTransaction(producer, end);
  }
}

FetchedOffsets GroupShard::Fetch(const std::string& group,
                                 const std::vector<TopicPartition>& wanted,
                                 const OffsetReader& reader) const {
  return Read([&](const State& state) { return state.offsets.Fetch(group, wanted, reader); });
}

FetchedOffsets GroupShard::FetchAll(const std::string& group, const OffsetReader& reader) const {
  return Read([&](const State& state) { return state.offsets.FetchAll(group, reader); });
}

void GroupShard::DeleteOffsets(const std::string& group,
                               const std::vector<TopicPartition>& partitions,
                               Responder<OffsetDeleteResult> respond) {
  const ErrorCode error = Write([&](State& state, Deliveries& out) {
    state.offsets.Delete(group, partitions, std::move(respond), out);
  });
  if (error != ErrorCode::kNone) respond(ErrorResult<OffsetDeleteResult>(error));
}

void GroupShard::ForgetTopics(const TopicNameSet& topics) {
  ForEachGroup(
      [&](const GroupEntry& group) { return group.offsets.HasAnyOf(topics); },
      [&](GroupOffsets& offsets, GroupEntry& group) { offsets.ForgetTopics(group, topics); });
}

void GroupShard::ExpireOffsets() {
  const auto expire = [self = shared_from_this()](const GroupOffsets::LogStarts* log_starts) {
    std::set<TopicPartition> kept;
    self->ForEachGroup(AnyGroup, [&](GroupOffsets& offsets, GroupEntry& group) {
      offsets.Expire(group, log_starts, kept);
    });
    return kept;
  };
  const GroupOffsets::LogStarts unknown;
  const std::set<TopicPartition> kept = expire(find_log_starts_ ? &unknown : nullptr);
  if (!kept.empty()) find_log_starts_(kept, [expire](const auto& found) { expire(&found); });
}

void GroupShard::ForEachGroup(const std::function<bool(const GroupEntry&)>& matches,
                              const std::function<void(GroupOffsets&, GroupEntry&)>& visit) {
  std::vector<std::string> names;
  {
    const MutexLock lock(mutex_);
    for (const auto& [name, group] : state_.groups.entries()) {
      if (matches(group)) names.push_back(name);
    }
  }
  if (names.empty()) return;
  for (const std::string& name : names) {
    const MutexLock lock(mutex_);
    if (GroupEntry* const group = state_.groups.Find(name)) visit(state_.offsets, *group);
  }
  journal_.Drain();
}

// --- metrics ---

void GroupShard::AddMetrics(CoordinatorMetrics& out) const {
  const MutexLock lock(mutex_);
  if (status_ == kLoading) ++out.shards_loading;
  if (status_ != ErrorCode::kNone) return;
  for (const auto& [name, group] : state_.groups.entries()) {
    const GroupSummary summary = group.state->Summary();
    out.groups.push_back({.group = name,
                          .protocol = summary.type,
                          .state = std::string(summary.state),
                          .epoch = summary.epoch,
                          .members = summary.members,
                          .offsets = group.offsets.size()});
  }
  for (const auto& type : state_.groups.types()) type->AddMetrics(out);
  state_.offsets.AddMetrics(out);
}

std::vector<GroupPosition> GroupShard::Positions(const std::string& group,
                                                 std::size_t positions_max) const {
  const MutexLock lock(mutex_);
  return state_.offsets.Positions(group, positions_max);
}

std::size_t GroupShard::CountGroups() const {
  const MutexLock lock(mutex_);
  return state_.groups.entries().size();
}

std::size_t GroupShard::CountOffsets(const std::string& group) const {
  const MutexLock lock(mutex_);
  const GroupEntry* const found = state_.groups.Find(group);
  return found == nullptr ? 0 : found->offsets.size();
}

}  // namespace gneiss::server

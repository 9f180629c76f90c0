// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/group_shard.h"
#include "server/coordinator/group/rebalance_log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <glog/logging.h>

// One event of a group:
//
//  1. A call, or a deadline that has passed, takes the mutex and finds the group.
//  2. The group's state machine decides. It knows neither time nor threads nor the log, so
//     simulations can play it, and returns what to answer, what to write, and when to wake it.
//  3. What is to be written is queued under the mutex: the order of the log is the order of the
//     events.
//  4. Deliver hands the queue to the log and gives the answers that wait for nothing, without
//     the mutex: either may call back here at once.
//  5. When the log has the records, GroupWriter takes the mutex again, and whoever waited is
//     answered. So nobody is told what a crash could take back.

namespace gneiss::server {
namespace {

// Groups that are ticked before the mutex is given up once: after a restart thousands of sessions
// may end at one moment.
constexpr int kGroupsPerTurn = 64;

JoinResult JoinError(ErrorCode error, std::string member_id = {}) {
  JoinResult result;
  result.error = error;
  result.member_id = std::move(member_id);
  return result;
}

SyncResult SyncError(ErrorCode error) {
  SyncResult result;
  result.error = error;
  return result;
}

GroupDescription DescriptionError(ErrorCode error, std::string message = {}) {
  GroupDescription description;
  description.error = error;
  description.error_message = std::move(message);
  return description;
}

LeaveResult NobodyKnown(const std::vector<MemberIdentity>& members) {
  LeaveResult result;
  for (const MemberIdentity& member : members) {
    result.members.push_back({member, ErrorCode::kUnknownMemberId});
  }
  return result;
}

}  // namespace

GroupShard::GroupShard(const ShardSettings& settings, GroupJournal::FindPartition find_partition,
                       ConsumerGroupSources consumer, Clock& clock)
    : settings_(settings),
      consumer_(std::move(consumer)),
      clock_(clock),
      journal_(std::move(find_partition), clock, settings.write_timeout),
      writer_(journal_, {.encode = [this](const std::string& group, const GroupFacts& facts)
                                       REQUIRES(mutex_) { return EncodeFacts(group, facts); },
                         .under_mutex = [this] { return UnderMutex(); }}) {}

void GroupShard::set_alarms(std::unique_ptr<Alarm> of_groups, std::unique_ptr<Alarm> of_writes) {
  alarm_ = std::move(of_groups);
  journal_.set_alarm(std::move(of_writes));
}

// --- loading and closing ---

void GroupShard::StartEmpty() {
  const MutexLock lock(mutex_);
  if (mode_ == Mode::kLoading) mode_ = Mode::kServing;
}

void GroupShard::Load(const ReadGroups& read, const IsOrphan& is_orphan) {
  Result<ReplayedGroups> groups = read();
  if (!groups.has_value()) {
    LOG(ERROR) << "groups could not be loaded error=" << groups.error().detail;
    Close(ErrorCode::kNotCoordinator);
    return;
  }
  {
    const MutexLock lock(mutex_);
    if (mode_ != Mode::kLoading) return;  // closed meanwhile
    Install(std::move(*groups));
    mode_ = Mode::kServing;
  }
  RemoveOrphans(is_orphan);
}

void GroupShard::Install(ReplayedGroups groups) {
  const Instant now = Now();
  const std::shared_ptr<const GroupTopics> topics = consumer_.topics();
  for (auto& [name, replayed] : groups) {
    Group* group = nullptr;
    if (replayed.consumer) {
      const ConsumerGroupSettings settings = consumer_.settings(name);
      group =
          &Create(name, ConsumerGroup::Restore(*replayed.consumer, {name, settings, *topics, now}));
    } else if (replayed.snapshot) {
      group = &Create(name, ClassicGroup::Restore(settings_.group, *replayed.snapshot, now));
    } else {
      group = &Create(name, ClassicGroup(settings_.group, now));
    }
    group->offsets = std::move(replayed.offsets);
    for (const ProducerId producer : group->offsets.OpenTransactions()) {
      transactions_[producer].insert(name);
    }
    SetWake(name, *group, group->next_deadline());
  }
  // Some of these markers may have been read as well. That does no harm, for nobody could begin
  // another transaction meanwhile.
  for (const auto& [producer, end] : std::exchange(ended_while_loading_, {})) {
    FinishTransaction(producer, end);
  }
}

void GroupShard::Close(ErrorCode error) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    mode_ = Mode::kClosed;
    closed_error_ = error;
    for (auto& [name, group] : groups_) {
      if (ClassicGroup* classic = group.classic()) {
        Apply(name, group, classic->Dissolve(error), deliveries);
      }
    }
    writer_.Close(error, deliveries);
    groups_.clear();
    leaving_.clear();
    transactions_.clear();
    deadlines_.clear();
    if (alarm_ != nullptr) alarm_->Cancel();
  }
  Deliver(std::move(deliveries));
}

ErrorCode GroupShard::CheckServing() const {
  switch (mode_) {
    case Mode::kLoading:
      return ErrorCode::kCoordinatorLoadInProgress;
    case Mode::kServing:
      return ErrorCode::kNone;
    case Mode::kClosed:
      return closed_error_;
  }
  return closed_error_;
}

// --- members ---

void GroupShard::Join(const std::string& group, JoinRequest request, Answer<JoinResult> answer) {
  Deliveries deliveries;
  std::string member_id = request.identity.member_id;
  {
    const MutexLock lock(mutex_);
    ErrorCode error = CheckServing();
    Group* found = error == ErrorCode::kNone ? Find(group) : nullptr;
    const bool is_new = found == nullptr || (found->consumer() != nullptr && found->is_empty());
    if (error == ErrorCode::kNone && is_new && !member_id.empty()) {
      error = ErrorCode::kUnknownMemberId;  // only who has no id yet may be the first of a group
    } else if (error == ErrorCode::kNone && !is_new && found->consumer() != nullptr &&
               settings_.migration == GroupMigrationPolicy::kDisabled) {
      error = ErrorCode::kInconsistentGroupProtocol;
    }
    if (error != ErrorCode::kNone) {
      deliveries.push_back(
          [answer = std::move(answer), error, id = std::move(member_id)]() mutable {
            answer(JoinError(error, std::move(id)));
          });
    } else if (!is_new && found->consumer() != nullptr) {
      JoinAsClassicMember(group, *found, request, std::move(answer), deliveries);
    } else {
      if (found == nullptr) {
        found = &Create(group, ClassicGroup(settings_.group, Now()));
      } else if (is_new) {
        Replace(group, *found, ClassicGroup(settings_.group, Now()));
      }
      const WaiterId waiter(++waiters_);
      joins_.emplace(waiter, std::move(answer));
      ClassicGroup& state = *found->classic();
      Actions actions = state.Join(std::move(request), waiter, Now());
      // A group is on record from its first join on, as Kafka has it.
      if (is_new) actions.persists.push_back({state.EmptySnapshot(), {}});
      Apply(group, *found, std::move(actions), deliveries);
    }
  }
  Deliver(std::move(deliveries));
}

void GroupShard::Sync(const std::string& group, const SyncRequest& request,
                      Answer<SyncResult> answer) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    const ErrorCode error = CheckServing();
    Group* found = error == ErrorCode::kNone ? Find(group) : nullptr;
    if (error != ErrorCode::kNone) {
      deliveries.push_back(
          [answer = std::move(answer), error]() mutable { answer(SyncError(error)); });
    } else if (found != nullptr && found->consumer() != nullptr) {
      SyncAsClassicMember(group, *found, request, std::move(answer), deliveries);
    } else if (found != nullptr) {
      const WaiterId waiter(++waiters_);
      syncs_.emplace(waiter, std::move(answer));
      Apply(group, *found, found->classic()->Sync(request, waiter, Now()), deliveries);
    } else {
      writer_.TellWhenDurable(
          group, ReplyOf(SyncError(ErrorCode::kUnknownMemberId), std::move(answer)), deliveries);
    }
  }
  Deliver(std::move(deliveries));
}

void GroupShard::Heartbeat(const std::string& group, const GenerationIdentity& caller,
                           Answer<ErrorCode> answer) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    ErrorCode result = CheckServing();
    Group* found = result == ErrorCode::kNone ? Find(group) : nullptr;
    if (found != nullptr && found->consumer() != nullptr) {
      BeatAsClassicMember(group, *found, caller, std::move(answer), deliveries);
    } else if (found != nullptr) {
      // Moves a deadline away: the wake that is set comes early, which does no harm.
      result = found->classic()->Heartbeat(caller, Now());
      deliveries.push_back([answer = std::move(answer), result]() mutable { answer(result); });
    } else {
      if (result == ErrorCode::kNone) {
        result = ErrorCode::kUnknownMemberId;
      } else if (result == ErrorCode::kCoordinatorLoadInProgress) {
        result = ErrorCode::kNone;  // as Kafka: sessions begin anew when the groups are there
      }
      writer_.TellWhenDurable(group, ReplyOf(result, std::move(answer)), deliveries);
    }
  }
  Deliver(std::move(deliveries));
}

void GroupShard::Leave(const std::string& group, const std::vector<MemberIdentity>& members,
                       Answer<LeaveResult> answer) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    const ErrorCode error = CheckServing();
    Group* found = error == ErrorCode::kNone ? Find(group) : nullptr;
    if (found != nullptr && found->consumer() != nullptr) {
      LeaveAsClassicMember(group, *found, members, std::move(answer), deliveries);
    } else {
      LeaveResult result{.error = error, .members = {}};
      if (found != nullptr) {
        LeaveOutcome outcome = found->classic()->Leave(members, Now());
        Apply(group, *found, std::move(outcome.actions), deliveries);
        result = std::move(outcome.result);
      } else if (error == ErrorCode::kNone) {
        result = NobodyKnown(members);
      }
      writer_.TellWhenDurable(group, ReplyOf(std::move(result), std::move(answer)), deliveries);
    }
  }
  Deliver(std::move(deliveries));
}

GroupDescription GroupShard::Describe(const std::string& group) const {
  const MutexLock lock(mutex_);
  const ErrorCode error = CheckServing();
  if (error != ErrorCode::kNone) return DescriptionError(error);
  const Group* found = Find(group);
  if (found == nullptr) {
    return DescriptionError(ErrorCode::kGroupIdNotFound, "Group " + group + " not found.");
  }
  if (const ClassicGroup* classic = found->classic()) return classic->Describe();
  return DescriptionError(ErrorCode::kGroupIdNotFound,
                          "Group " + group + " is not a classic group.");
}

GroupList GroupShard::List() const {
  GroupList list;
  const MutexLock lock(mutex_);
  list.error = CheckServing();
  for (const auto& [name, group] : groups_) {
    if (const ClassicGroup* classic = group.classic()) {
      list.groups.push_back({.group = name,
                             .protocol_type = classic->protocol_type(),
                             .state = std::string(ToString(classic->phase()))});
    } else {
      list.groups.push_back({.group = name,
                             .type = kConsumerGroupType,
                             .protocol_type = kConsumerProtocolType,
                             .state = std::string(group.consumer()->state_name())});
    }
  }
  return list;
}

// --- time ---

void GroupShard::Tick() {
  journal_.GiveUpLate();
  bool more = true;
  while (more) {
    Deliveries deliveries;
    {
      const MutexLock lock(mutex_);
      if (mode_ != Mode::kServing) return;
      alarm_time_.reset();
      more = TickSome(deliveries);
    }
    Deliver(std::move(deliveries));
  }
}

// True if there is more to do at once; else the alarm is set.
bool GroupShard::TickSome(Deliveries& out) {
  const Instant now = Now();
  for (int turns = 0; !deadlines_.empty(); ++turns) {
    const auto& [deadline, earliest] = *deadlines_.begin();
    if (deadline > now.steady) {
      alarm_time_ = deadline;
      if (alarm_ != nullptr) alarm_->WakeAt(deadline);
      return false;
    }
    if (turns == kGroupsPerTurn) return true;
    const std::string name = earliest;
    deadlines_.erase(deadlines_.begin());
    Group* group = Find(name);
    if (group == nullptr) continue;
    group->wake.reset();
    TickGroup(name, *group, out);
  }
  return false;
}

void GroupShard::SetWake(const std::string& name, Group& group, std::optional<TimePoint> deadline) {
  if (!deadline || (group.wake && *group.wake <= *deadline)) return;
  if (group.wake) deadlines_.erase({*group.wake, name});
  group.wake = deadline;
  deadlines_.emplace(*deadline, name);
  if (alarm_time_ && *alarm_time_ <= *deadline) return;
  alarm_time_ = deadline;
  if (alarm_ != nullptr) alarm_->WakeAt(*deadline);
}

// --- what state machines ask for ---

void GroupShard::Apply(const std::string& name, Group& group, Actions actions, Deliveries& out) {
  if (const ClassicGroup* classic = group.classic()) LogRebalance(name, *classic, actions);
  for (GroupReply& reply : actions.replies) {
    if (auto* join = std::get_if<JoinResult>(&reply.result)) {
      auto waiter = joins_.extract(reply.to);
      DCHECK(!waiter.empty());
      out.push_back([answer = std::move(waiter.mapped()), result = std::move(*join)]() mutable {
        answer(std::move(result));
      });
    } else {
      auto waiter = syncs_.extract(reply.to);
      DCHECK(!waiter.empty());
      out.push_back([answer = std::move(waiter.mapped()),
                     result = std::move(std::get<SyncResult>(reply.result))]() mutable {
        answer(std::move(result));
      });
    }
  }
  for (GroupPersist& persist : actions.persists) {
    WriteSnapshot(name, group, std::move(persist), out);
  }
  SetWake(name, group, actions.next_deadline);
}

void GroupShard::Deliver(Deliveries deliveries) {
  journal_.Drain();
  for (auto& deliver : deliveries) deliver();
}

// --- groups ---

Instant GroupShard::Now() const { return {clock_.Now(), clock_.WallMs()}; }

GroupShard::Group* GroupShard::Find(const std::string& group) {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

const GroupShard::Group* GroupShard::Find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

GroupShard::Group* GroupShard::Find(const std::string& group, std::uint64_t incarnation) {
  Group* found = Find(group);
  return found != nullptr && found->incarnation == incarnation ? found : nullptr;
}

GroupShard::Group* GroupShard::FindEvenIfRemoved(const std::string& group,
                                                 std::uint64_t incarnation) {
  const auto leaving = leaving_.find(incarnation);
  return leaving == leaving_.end() ? Find(group, incarnation) : &leaving->second;
}

bool GroupShard::Group::is_empty() const {
  const ClassicGroup* one = classic();
  return one != nullptr ? one->phase() == GroupPhase::kEmpty : consumer()->members().empty();
}

std::optional<TimePoint> GroupShard::Group::next_deadline() const {
  return std::visit([](const auto& one) { return one.next_deadline(); }, state);
}

std::size_t GroupShard::CountGroups() const {
  const MutexLock lock(mutex_);
  return groups_.size();
}

std::vector<std::string> GroupShard::GroupNames() const {
  const MutexLock lock(mutex_);
  std::vector<std::string> names;
  names.reserve(groups_.size());
  for (const auto& [name, group] : groups_) names.push_back(name);
  return names;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/classic/classic_group_type.h"

#include <utility>
#include <variant>

#include <glog/logging.h>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/coordinator/group/common/group_memory.h"
#include "server/coordinator/group/common/rebalance_log.h"
#include "server/coordinator/runtime/coordinator_log.h"

namespace gneiss::server {
namespace {

GroupRecordKey ClassicRecordKey() { return {.type = kClassicGroupType}; }

class ClassicGroupState final : public MachineState<ClassicGroup> {
 public:
  using MachineState::MachineState;

  GroupSummary Summary() const override {
    return {.type = kClassicGroupType,
            .protocol_type = machine().protocol_type(),
            .state = ToString(machine().phase()),
            .epoch = machine().generation(),
            .members = machine().membership().size()};
  }
  GroupRecordKeys RecordKeys() const override { return {ClassicRecordKey()}; }
  std::size_t OwnBytes() const override {
    return sizeof(ClassicGroup) + machine().protocol_type().size();
  }
  std::size_t MemberBytes() const override {
    const auto& pending = machine().membership().pending();
    // One id stands for all: there may be many more of them than members.
    std::size_t bytes =
        pending.empty() ? 0 : pending.size() * 4 * (kGroupNodeBytes + pending.begin()->size());
    for (const GroupMember& member : machine().membership().members()) {
      bytes += kGroupMemberBytes + HeapBytes(member.identity) + member.client_id.size() +
               HeapBytes(member.protocols) + member.assignment.size();
    }
    return bytes;
  }
  bool HasMember(const MemberIdentity& identity) const override {
    // kFencedInstanceId: a static member that has restarted.
    return machine().membership().Check(identity) != ErrorCode::kUnknownMemberId;
  }
  bool MayExpire() const override {
    return machine().phase() == GroupPhase::kEmpty && !machine().membership().has_pending();
  }
  ErrorCode CheckCommit(const CommitRequest& request, Instant now) override {
    return request.transaction ? machine().CheckTransactionalCommit(request.caller)
                               : machine().CheckCommit(request.caller, now);
  }
  ErrorCode CheckOffsetDelete() const override { return machine().CheckOffsetDelete(); }
};

template <class T>
void Unpark(std::unordered_map<WaiterId, Responder<T>>& parked, WaiterId id, T result,
            Deliveries& out) {
  auto waiter = parked.extract(id);
  DCHECK(!waiter.empty());
  RespondNow(std::move(result), std::move(waiter.mapped()), out);
}

void LogRebalance(const std::string& name, const ClassicGroup& group, const Actions& actions) {
  if (!actions.rebalance_reason.empty()) {
    LOG_BURST(INFO, "rebalancing")
        << " group=" << Quotable(name) << " protocol=classic generation=" << group.generation()
        << " reason=" << QuotedReason(actions.rebalance_reason);
  }
  for (const std::string& member : actions.absent_members) {
    LOG_BURST(INFO, "removing a member that exceeded its rebalance timeout")
        << " group=" << Quotable(name) << " member=" << Quotable(member);
  }
  if (actions.has_stabilized) {
    LOG_BURST(INFO, "group is stable")
        << " group=" << Quotable(name) << " generation=" << group.generation()
        << " members=" << group.membership().size();
  }
}

}  // namespace

std::unique_ptr<GroupState> ClassicGroupType::Restore(const std::string&,
                                                      const ReplayedGroup& replayed) {
  const Instant now = groups_.Now();
  return std::make_unique<ClassicGroupState>(
      replayed.snapshot ? ClassicGroup::Restore(settings_, *replayed.snapshot, now)
                        : ClassicGroup(settings_, now));
}

// A group that is rebalancing is skipped: it writes its record when the rebalance completes.
EncodedChanges ClassicGroupType::Encode(const std::string& name,
                                        const GroupRecordKeys& keys) const {
  EncodedChanges encoded;
  if (!keys.contains(ClassicRecordKey())) return encoded;
  const auto* const classic = MachineOf<ClassicGroup>(groups_.Find(name));
  if (classic == nullptr) {
    AddIfFits(GroupTombstone(name), groups_.journal(), encoded);
  } else if (classic->phase() == GroupPhase::kEmpty || classic->phase() == GroupPhase::kStable) {
    AddIfFits(GroupRecord(name, classic->Snapshot()), groups_.journal(), encoded);
  }
  return encoded;
}

void ClassicGroupType::Tick(GroupEntry& group, Deliveries& out) {
  Apply(group, MachineOf<ClassicGroup>(&group)->Tick(groups_.Now()), out);
}

void ClassicGroupType::FailParked(GroupEntry& group, ErrorCode error, Deliveries& out) {
  Apply(group, MachineOf<ClassicGroup>(&group)->Dissolve(error), out);
}

void ClassicGroupType::AddMetrics(CoordinatorMetrics& out) const {
  out.parked_joins += joins_.size();
  out.parked_syncs += syncs_.size();
  out.counters.rebalances += rebalances_;
}

void ClassicGroupType::Adopt(GroupEntry& group, const GroupSnapshot& snapshot,
                             Assignment assignment, Deliveries& out) {
  const Instant now = groups_.Now();
  groups_.Put(group.name, *this,
              std::make_unique<ClassicGroupState>(ClassicGroup::Restore(settings_, snapshot, now)));
  ClassicGroup& classic = *MachineOf<ClassicGroup>(&group);
  Apply(group, assignment == Assignment::kKeep ? classic.GoOn() : classic.BeginAnew(now), out);
}

// --- requests ---

void ClassicGroupType::Join(const std::string& name, JoinRequest request,
                            Responder<JoinResult> respond, Deliveries& out) {
  GroupEntry* const group = groups_.Find(name);
  if (group == nullptr || group->state->MayBecomeClassic()) {
    JoinNewGroup(name, std::move(request), std::move(respond), out);
  } else if (auto* const classic = MachineOf<ClassicGroup>(group)) {
    Apply(*group, ParkJoin(*classic, std::move(request), std::move(respond)), out);
  } else {
    RespondNow(JoinError(ErrorCode::kInconsistentGroupProtocol, request), std::move(respond), out);
  }
}

void ClassicGroupType::JoinNewGroup(const std::string& name, JoinRequest request,
                                    Responder<JoinResult> respond, Deliveries& out) {
  if (!request.identity.member_id.empty()) {
    return RespondNow(JoinError(ErrorCode::kUnknownMemberId, request), std::move(respond), out);
  }
  GroupEntry& group = groups_.Put(name, *this, Restore(name, {}));
  ClassicGroup& classic = *MachineOf<ClassicGroup>(&group);
  Actions actions = ParkJoin(classic, std::move(request), std::move(respond));
  // As in Kafka, a group has a record from its first join on.
  actions.persists.push_back({classic.EmptySnapshot(), {}});
  Apply(group, std::move(actions), out);
}

Actions ClassicGroupType::ParkJoin(ClassicGroup& classic, JoinRequest request,
                                   Responder<JoinResult> respond) {
  const WaiterId waiter(++waiters_);
  joins_.emplace(waiter, std::move(respond));
  return classic.Join(std::move(request), waiter, groups_.Now());
}

void ClassicGroupType::Sync(const std::string& name, const SyncRequest& request,
                            Responder<SyncResult> respond, Deliveries& out) {
  GroupEntry* const group = groups_.Find(name);
  if (auto* const classic = MachineOf<ClassicGroup>(group)) {
    const WaiterId waiter(++waiters_);
    syncs_.emplace(waiter, std::move(respond));
    Apply(*group, classic->Sync(request, waiter, groups_.Now()), out);
  } else {
    groups_.RespondWhenDurable(name, ErrorResult<SyncResult>(ErrorCode::kUnknownMemberId),
                               std::move(respond), out);
  }
}

void ClassicGroupType::Heartbeat(const std::string& name, const GenerationIdentity& caller,
                                 Responder<ErrorCode> respond, Deliveries& out) {
  if (auto* const classic = MachineOf<ClassicGroup>(groups_.Find(name))) {
    RespondNow(classic->Heartbeat(caller, groups_.Now()), std::move(respond), out);
  } else {
    groups_.RespondWhenDurable(name, ErrorCode::kUnknownMemberId, std::move(respond), out);
  }
}

void ClassicGroupType::Leave(const std::string& name, const std::vector<MemberIdentity>& members,
                             Responder<LeaveResult> respond, Deliveries& out) {
  GroupEntry* const group = groups_.Find(name);
  LeaveResult result;
  if (auto* const classic = MachineOf<ClassicGroup>(group)) {
    LeaveOutcome outcome = classic->Leave(members, groups_.Now());
    Apply(*group, std::move(outcome.actions), out);
    result = std::move(outcome.result);
  } else {
    for (const MemberIdentity& member : members) {
      result.members.push_back({member, ErrorCode::kUnknownMemberId});
    }
  }
  groups_.RespondWhenDurable(name, std::move(result), std::move(respond), out);
}

GroupDescription ClassicGroupType::Describe(const std::string& name) const {
  const GroupEntry* const group = groups_.Find(name);
  if (const auto* const classic = MachineOf<ClassicGroup>(group)) return classic->Describe();
  return GroupIdNotFound<GroupDescription>(
      "Group " + name + (group == nullptr ? " not found." : " is not a classic group."));
}

// --- the state machine's actions ---

void ClassicGroupType::Apply(GroupEntry& group, Actions actions, Deliveries& out) {
  if (!actions.rebalance_reason.empty())
    group.activity.Add(GroupEventKind::kRebalance, groups_.Now().wall_ms, "",
                       actions.rebalance_reason);
  for (const std::string& member : actions.absent_members)
    group.activity.Add(GroupEventKind::kLeft, groups_.Now().wall_ms, member,
                       "it did not rejoin within its rebalance timeout");
  LogRebalance(group.name, *MachineOf<ClassicGroup>(&group), actions);
  for (GroupReply& reply : actions.replies) {
    if (auto* join = std::get_if<JoinResult>(&reply.result)) {
      Unpark(joins_, reply.to, std::move(*join), out);
    } else {
      Unpark(syncs_, reply.to, std::move(std::get<SyncResult>(reply.result)), out);
    }
  }
  for (GroupPersist& persist : actions.persists) WriteSnapshot(group, std::move(persist), out);
  groups_.ScheduleTick(group, actions.next_deadline);
  MeasureGroup(group);
}

void ClassicGroupType::WriteSnapshot(GroupEntry& group, GroupPersist persist, Deliveries& out) {
  Result<CoordinatorRecord> record = GroupRecord(group.name, persist.snapshot);
  if (!record.has_value()) {
    return OnPersisted(group, persist.reason, CoordinatorWriteError(record.error().code), out);
  }
  auto done = [this, name = group.name, incarnation = group.incarnation,
               type_changes = group.type_changes,
               reason = std::move(persist.reason)](ErrorCode error, Deliveries& later) {
    GroupEntry* const written = groups_.Find(name, incarnation);
    // The group may have been deleted or migrated meanwhile.
    if (written == nullptr || written->type_changes != type_changes) return;
    OnPersisted(*written, reason, error, later);
  };
  groups_.writer().WriteSnapshot(group.name, ClassicRecordKey(), std::move(*record),
                                 std::move(done));
}

void ClassicGroupType::OnPersisted(GroupEntry& group, const PersistReason& reason, ErrorCode error,
                                   Deliveries& out) {
  if (reason.kind == PersistReason::Kind::kAssignment && error == ErrorCode::kNone) ++rebalances_;
  Apply(group, MachineOf<ClassicGroup>(&group)->Persisted(reason, error, groups_.Now()), out);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/consumer/consumer_group_type.h"

#include <expected>
#include <set>

#include <glog/logging.h>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/coordinator/group/common/group_memory.h"
#include "server/coordinator/group/common/rebalance_log.h"
#include "server/coordinator/group/consumer/consumer_group_writes.h"

namespace gneiss::server {
namespace {

class ConsumerGroupState final : public MachineState<ConsumerGroup> {
 public:
  using MachineState::MachineState;

  GroupSummary Summary() const override {
    return {.type = kConsumerGroupType,
            .protocol_type = kConsumerProtocolType,
            .state = machine().state_name(),
            .epoch = machine().epoch().epoch,
            .members = machine().members().size()};
  }
  GroupRecordKeys RecordKeys() const override { return ToRecordKeys(AllKeys(machine())); }
  std::size_t MemberBytes() const override {
    std::size_t bytes = 0;
    std::set<const void*> subscriptions;  // members share equal ones
    for (const auto& [id, member] : machine().members().all()) {
      const ConsumerMember& about = member.about;
      bytes += kGroupMemberBytes + HeapBytes(MemberIdentity{id, about.instance_id}) +
               about.client_id.size() + about.rack_id.value_or("").size() +
               3 * about.topic_regex.size() + HeapBytes(member.target);
      if (subscriptions.insert(about.topic_names.address()).second)
        bytes += HeapBytes(about.topic_names);
      if (about.classic) bytes += HeapBytes(about.classic->protocols);
      for (const auto& [topic, partitions] : member.current.assigned) {
        bytes += kGroupNodeBytes * (1 + 2 * partitions.size());
      }
    }
    return bytes;
  }
  bool HasMember(const MemberIdentity& identity) const override {
    return machine().members().Find(identity.member_id) != nullptr ||
           (identity.instance_id &&
            machine().members().FindStatic(*identity.instance_id) != nullptr);
  }
  bool MayExpire() const override { return machine().members().empty(); }
  ErrorCode CheckCommit(const CommitRequest& request, Instant) override {
    return machine().CheckCommit(request);
  }
  ErrorCode CheckFetch(const OffsetReader& reader) const override {
    return machine().CheckFetch(reader);
  }
};

ConsumerHeartbeatOutcome HeartbeatTooLarge(const std::string& group) {
  LOG_EVERY_T(ERROR, 10) << "group metadata exceeds max.message.bytes of __consumer_offsets, "
                            "rejecting heartbeat group="
                         << group;
  return {.result = ErrorResult<ConsumerHeartbeatResult>(ErrorCode::kUnknownServerError),
          .actions = {}};
}

ConsumerHeartbeatOutcome NoConsumerGroup(const std::string& message) {
  return {.result = GroupIdNotFound<ConsumerHeartbeatResult>(message), .actions = {}};
}

std::string WhyNoConsumerGroup(const std::string& group, bool is_known,
                               const ConsumerHeartbeatRequest& request) {
  if (is_known) return "Group " + group + " is not a consumer group.";
  return (request.member_epoch < 0 ? "Group " : "Consumer group ") + group + " not found.";
}

ConsumerHeartbeatOutcome HeartbeatIfFits(ConsumerGroup& consumer,
                                         const ConsumerHeartbeatRequest& request,
                                         const ConsumerGroupContext& context) {
  if (!FitsRecord(context.group, consumer, request, context.settings.record_bytes_max)) {
    return HeartbeatTooLarge(context.group);
  }
  return consumer.Heartbeat(request, context);
}

void LogRebalance(const std::string& name, const ConsumerGroup& group,
                  const ConsumerGroupActions& actions) {
  if (actions.rebalance_reason.empty()) return;
  LOG_BURST(INFO, "rebalancing") << " group=" << Quotable(name)
                                 << " protocol=consumer epoch=" << group.epoch().epoch
                                 << " members=" << group.members().size()
                                 << " reason=" << QuotedReason(actions.rebalance_reason);
}

}  // namespace

// Owns what the ConsumerGroupContext of one event refers to.
class ConsumerGroupType::Event {
 public:
  Event(const ConsumerGroupType& type, const std::string& name)
      : topics_(type.sources_.topics()),
        settings_(type.sources_.settings(name)),
        context_{name, settings_, *topics_, type.groups_.Now()} {
    settings_.record_bytes_max = type.groups_.journal().record_bytes_max();
  }
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;
  const ConsumerGroupContext& context() const { return context_; }

 private:
  const std::shared_ptr<const GroupTopics> topics_;
  ConsumerGroupSettings settings_;
  const ConsumerGroupContext context_;
};

std::unique_ptr<GroupState> ConsumerGroupType::Restore(const std::string& name,
                                                       const ReplayedGroup& replayed) {
  if (!replayed.consumer) return nullptr;
  const Event event(*this, name);
  return std::make_unique<ConsumerGroupState>(
      ConsumerGroup::Restore(*replayed.consumer, event.context()));
}

EncodedChanges ConsumerGroupType::Encode(const std::string& name,
                                         const GroupRecordKeys& keys) const {
  return EncodeChanges(name, MachineOf<ConsumerGroup>(groups_.Find(name)), ToConsumerKeys(keys),
                       groups_.journal().record_bytes_max());
}

void ConsumerGroupType::Tick(GroupEntry& group, Deliveries& out) {
  const Event event(*this, group.name);
  Apply(group, MachineOf<ConsumerGroup>(&group)->Tick(event.context()), [](ErrorCode) {}, out);
  migration_.MaybeDowngrade(group, event.context(), GroupMigration::Cause::kMemberLeft, out);
}

// --- the consumer protocol ---

void ConsumerGroupType::ConsumerHeartbeat(const std::string& name,
                                          const ConsumerHeartbeatRequest& request,
                                          Responder<ConsumerHeartbeatResult> respond,
                                          Deliveries& out) {
  if (request.member_epoch == kJoinEpoch && !AdmitJoin(groups_, name, request.identity)) {
    return RespondNow(StateLimitError<ConsumerHeartbeatResult>(), std::move(respond), out);
  }
  const Event event(*this, name);
  auto* const consumer = MachineOf<ConsumerGroup>(groups_.Find(name));
  auto [result, actions] = consumer != nullptr
                               ? HeartbeatIfFits(*consumer, request, event.context())
                               : CreateOrUpgrade(request, event.context(), out);
  GroupEntry* const group = groups_.Find(name);
  if (group == nullptr || group->type != this) {
    return groups_.RespondWhenDurable(name, std::move(result), std::move(respond), out);
  }
  Apply(*group, std::move(actions), RespondAfterWrite(std::move(result), std::move(respond)), out);
  if (request.member_epoch == kLeaveEpoch) {
    migration_.MaybeDowngrade(*group, event.context(), GroupMigration::Cause::kMemberLeft, out);
  }
}

// A heartbeat for a group that is not a consumer group yet. One that fails changes nothing.
ConsumerHeartbeatOutcome ConsumerGroupType::CreateOrUpgrade(const ConsumerHeartbeatRequest& request,
                                                            const ConsumerGroupContext& context,
                                                            Deliveries& out) {
  const std::string& name = context.group;
  GroupEntry* const group = groups_.Find(name);
  if (request.member_epoch != kJoinEpoch) {
    return NoConsumerGroup(WhyNoConsumerGroup(name, group != nullptr, request));
  }
  std::expected<ConsumerGroup, std::string> consumer =
      group != nullptr ? migration_.Upgraded(*group, context) : ConsumerGroup();
  if (!consumer.has_value()) return NoConsumerGroup(consumer.error());
  ConsumerHeartbeatOutcome outcome = HeartbeatIfFits(*consumer, request, context);
  if (outcome.result.error != ErrorCode::kNone) return outcome;
  if (group != nullptr) {
    if (!migration_.CanWriteUpgrade(*group, *consumer, outcome.actions.changes)) {
      return HeartbeatTooLarge(name);
    }
    // Those members rejoin, and then find the consumer group.
    group->type->FailParked(*group, ErrorCode::kRebalanceInProgress, out);
  }
  groups_.Put(name, *this, std::make_unique<ConsumerGroupState>(std::move(*consumer)));
  return outcome;
}

ConsumerGroupDescription ConsumerGroupType::Describe(const std::string& name) const {
  const GroupEntry* const group = groups_.Find(name);
  if (const auto* const consumer = MachineOf<ConsumerGroup>(group)) {
    return consumer->Describe(sources_.settings(name));
  }
  return GroupIdNotFound<ConsumerGroupDescription>(
      "Group " + name + (group == nullptr ? " not found." : " is not a consumer group."));
}

// --- members that use the classic protocol ---

void ConsumerGroupType::Join(const std::string& name, JoinRequest request,
                             Responder<JoinResult> respond, Deliveries& out) {
  GroupEntry& group = *groups_.Find(name);
  ConsumerGroup& consumer = *MachineOf<ConsumerGroup>(&group);
  if (consumer.members().empty()) {
    return migration_.DowngradeEmpty(group, std::move(request), std::move(respond), out);
  }
  if (!migration_.allows_classic_members()) {
    return RespondNow(JoinError(ErrorCode::kInconsistentGroupProtocol, request), std::move(respond),
                      out);
  }
  if (!FitsRecord(name, request, groups_.journal().record_bytes_max())) {
    return RespondNow(JoinError(ErrorCode::kUnknownServerError, request), std::move(respond), out);
  }
  const Event event(*this, name);
  auto [result, actions] = consumer.JoinClassic(request, event.context());
  Apply(group, std::move(actions), RespondAfterWrite(std::move(result), std::move(respond)), out);
  if (request.identity.instance_id) {
    migration_.MaybeDowngrade(group, event.context(), GroupMigration::Cause::kMemberReplaced, out);
  }
}

void ConsumerGroupType::Sync(const std::string& name, const SyncRequest& request,
                             Responder<SyncResult> respond, Deliveries& out) {
  GroupEntry& group = *groups_.Find(name);
  const Event event(*this, name);
  auto [result, actions] = MachineOf<ConsumerGroup>(&group)->SyncClassic(request, event.context());
  Apply(group, std::move(actions), RespondAfterWrite(std::move(result), std::move(respond)), out);
}

void ConsumerGroupType::Heartbeat(const std::string& name, const GenerationIdentity& caller,
                                  Responder<ErrorCode> respond, Deliveries& out) {
  GroupEntry& group = *groups_.Find(name);
  const Event event(*this, name);
  auto [error, actions] = MachineOf<ConsumerGroup>(&group)->BeatClassic(caller, event.context());
  Apply(group, std::move(actions), RespondAfterWrite(error, std::move(respond)), out);
}

void ConsumerGroupType::Leave(const std::string& name, const std::vector<MemberIdentity>& members,
                              Responder<LeaveResult> respond, Deliveries& out) {
  GroupEntry& group = *groups_.Find(name);
  const Event event(*this, name);
  auto [result, actions] = MachineOf<ConsumerGroup>(&group)->LeaveClassic(members, event.context());
  Apply(group, std::move(actions), RespondAfterWrite(std::move(result), std::move(respond)), out);
  migration_.MaybeDowngrade(group, event.context(), GroupMigration::Cause::kMemberLeft, out);
}

// --- the state machine's actions ---

void ConsumerGroupType::Apply(GroupEntry& group, ConsumerGroupActions actions,
                              Responder<ErrorCode> done, Deliveries& out) {
  if (!actions.rebalance_reason.empty())
    group.activity.Add(GroupEventKind::kRebalance, groups_.Now().wall_ms, "",
                       actions.rebalance_reason);
  LogRebalance(group.name, *MachineOf<ConsumerGroup>(&group), actions);
  groups_.ScheduleTick(group, actions.next_deadline);
  if (!actions.resolve.empty()) Resolve(group, std::move(actions.resolve), std::move(actions.sees));
  GroupWriter& writer = groups_.writer();
  if (!actions.changes.empty()) {
    writer.Note(group.name, {.records = ToRecordKeys(actions.changes)});
    MeasureGroup(group);
  }
  writer.TellWhenDurable(group.name, std::move(done), out);
}

void ConsumerGroupType::Resolve(const GroupEntry& group, std::vector<std::string> regexes,
                                TopicSight sees) {
  sources_.post([this, under_mutex = groups_.UnderMutex(), name = group.name,
                 incarnation = group.incarnation, regexes = std::move(regexes),
                 sees = std::move(sees)] {
    ResolvedRegexes resolved =
        ResolveRegexes(regexes, *sources_.topics(), groups_.Now().wall_ms, sees);
    under_mutex([&](Deliveries& out) { OnResolved(name, incarnation, std::move(resolved), out); });
  });
}

void ConsumerGroupType::OnResolved(const std::string& name, std::uint64_t incarnation,
                                   ResolvedRegexes regexes, Deliveries& out) {
  GroupEntry* const group = groups_.FindEvenIfDeleting(name, incarnation);
  auto* const consumer = MachineOf<ConsumerGroup>(group);
  if (consumer == nullptr) return;
  const Event event(*this, name);
  KeepToRecords(name, *consumer, regexes, event.context().settings.record_bytes_max);
  ConsumerGroupActions actions = consumer->Resolved(std::move(regexes), event.context());
  // It has no members, so nothing has changed. If its deletion fails it may resolve again.
  if (groups_.deleting().contains(incarnation)) return;
  Apply(*group, std::move(actions), [](ErrorCode) {}, out);
}

}  // namespace gneiss::server

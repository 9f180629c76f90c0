// SPDX-License-Identifier: Apache-2.0

// The consumer groups (KIP-848) in their shard.

#include <utility>

#include <glog/logging.h>

#include "server/coordinator/group/group_shard.h"

namespace gneiss::server {
namespace {

ConsumerHeartbeatResult HeartbeatError(ErrorCode error,
                                       std::optional<std::string> message = std::nullopt) {
  ConsumerHeartbeatResult result;
  result.error = error;
  result.error_message = std::move(message);
  return result;
}

// What the member says, or the group with it, does not fit into the log.
ConsumerHeartbeatResult TooLarge(const std::string& group) {
  LOG_EVERY_T(ERROR, 10) << "a heartbeat asks for more than the offsets topic can hold "
                            "(max.message.bytes) group="
                         << group;
  return HeartbeatError(ErrorCode::kUnknownServerError);
}

std::string WhyNoConsumerGroup(const std::string& group, bool is_known,
                               const ConsumerHeartbeatRequest& request) {
  if (is_known) return "Group " + group + " is not a consumer group.";
  return (request.member_epoch < 0 ? "Group " : "Consumer group ") + group + " not found.";
}

ConsumerGroupDescription NotFound(std::string message) {
  ConsumerGroupDescription description;
  description.error = ErrorCode::kGroupIdNotFound;
  description.error_message = std::move(message);
  return description;
}

}  // namespace

void GroupShard::ConsumerHeartbeat(const std::string& group,
                                   const ConsumerHeartbeatRequest& request,
                                   Answer<ConsumerHeartbeatResult> answer) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    ConsumerHeartbeatOutcome outcome = Beat(group, request, deliveries);
    Answer<ErrorCode> reply = ReplyOf(std::move(outcome.result), std::move(answer));
    Group* found = Find(group);
    if (found == nullptr || found->consumer() == nullptr) {
      writer_.TellWhenDurable(group, std::move(reply), deliveries);
    } else {
      WriteChanges(group, *found, std::move(outcome.actions), std::move(reply), deliveries);
      if (request.member_epoch == kLeaveEpoch) {
        MaybeDowngrade(group, *found, EventContext(*this, group).context(), Downgrade::kMemberLeft,
                       deliveries);
      }
    }
  }
  Deliver(std::move(deliveries));
}

ConsumerHeartbeatOutcome GroupShard::Beat(const std::string& name,
                                          const ConsumerHeartbeatRequest& request,
                                          Deliveries& out) {
  const ErrorCode error = CheckServing();
  if (error != ErrorCode::kNone) return {.result = HeartbeatError(error), .actions = {}};
  const EventContext event(*this, name);
  const ConsumerGroupContext& context = event.context();
  Group* found = Find(name);
  const std::size_t record_bytes_max = context.settings.record_bytes_max;
  if (found != nullptr && found->consumer() != nullptr) {
    if (!FitsRecord(name, *found->consumer(), request, record_bytes_max)) {
      return {.result = TooLarge(name), .actions = {}};
    }
    return found->consumer()->Heartbeat(request, context);
  }
  if (request.member_epoch != kJoinEpoch) {
    return {.result = HeartbeatError(ErrorCode::kGroupIdNotFound,
                                     WhyNoConsumerGroup(name, found != nullptr, request)),
            .actions = {}};
  }
  std::expected<ConsumerGroup, std::string> state = ToConsumer(name, found, context);
  if (!state.has_value()) {
    return {.result = HeartbeatError(ErrorCode::kGroupIdNotFound, std::move(state.error())),
            .actions = {}};
  }
  if (!FitsRecord(name, *state, request, record_bytes_max)) {
    return {.result = TooLarge(name), .actions = {}};
  }
  ConsumerHeartbeatOutcome outcome = state->Heartbeat(request, context);
  if (outcome.result.error != ErrorCode::kNone) return outcome;
  if (found != nullptr && !found->is_empty() &&
      !CanMigrate(name, &*state, outcome.actions.changes, GroupTombstone(name))) {
    return {.result = TooLarge(name), .actions = {}};
  }
  if (found == nullptr) {
    Create(name, std::move(*state));
    return outcome;
  }
  // Who is parked joins again, and then finds the new group.
  Apply(name, *found, found->classic()->Dissolve(ErrorCode::kRebalanceInProgress), out);
  Replace(name, *found, std::move(*state));
  return outcome;
}

// Whether a group with members can become one of the other kind in one batch, together with what is
// still to be written under its name: a log that ends between the two kinds would have lost them.
// `to`: null for a classic group; `classic`: what its record is to say then.
bool GroupShard::CanMigrate(const std::string& name, const ConsumerGroup* to,
                            ConsumerGroupKeys changes, Result<CoordinatorRecord> classic) const {
  changes.merge(writer_.Unwritten(name).consumer);
  EncodedChanges encoded = EncodeChanges(name, to, changes, journal_.record_bytes_max());
  if (!encoded.is_whole || !classic.has_value()) return false;
  encoded.records.push_back(std::move(*classic));
  return FitsOneBatch(encoded.records, journal_.batch_bytes_max());
}

// Its offsets stay.
void GroupShard::Replace(const std::string& name, Group& group,
                         std::variant<ClassicGroup, ConsumerGroup> state) {
  writer_.Note(name, RecordedFacts(group));
  group.state = std::move(state);
  ++group.kind_changes;
}

void GroupShard::Resolve(const std::string& name, std::uint64_t incarnation,
                         std::vector<std::string> regexes, TopicSight sees) {
  consumer_.post([self = shared_from_this(), name, incarnation, regexes = std::move(regexes),
                  sees = std::move(sees)] {
    ResolvedRegexes resolved =
        ResolveRegexes(regexes, *self->consumer_.topics(), self->clock_.WallMs(), sees);
    self->Resolved(name, incarnation, std::move(resolved));
  });
}

void GroupShard::Resolved(const std::string& name, std::uint64_t incarnation,
                          ResolvedRegexes regexes) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    Group* group = FindEvenIfRemoved(name, incarnation);
    if (group == nullptr || group->consumer() == nullptr) return;
    const EventContext event(*this, name);
    KeepToRecords(name, *group->consumer(), regexes, event.context().settings.record_bytes_max);
    ConsumerGroupActions actions = group->consumer()->Resolved(std::move(regexes), event.context());
    // It has no members, so nothing has changed. If it comes back it may resolve again.
    if (leaving_.contains(incarnation)) return;
    WriteChanges(name, *group, std::move(actions), [](ErrorCode) {}, deliveries);
  }
  Deliver(std::move(deliveries));
}

void GroupShard::TickGroup(const std::string& name, Group& group, Deliveries& out) {
  if (ClassicGroup* classic = group.classic()) {
    Apply(name, group, classic->Tick(Now()), out);
    return;
  }
  const EventContext event(*this, name);
  WriteChanges(name, group, group.consumer()->Tick(event.context()), [](ErrorCode) {}, out);
  MaybeDowngrade(name, group, event.context(), Downgrade::kMemberLeft, out);
}

ConsumerGroupDescription GroupShard::DescribeConsumerGroup(const std::string& group) const {
  const ConsumerGroupSettings settings = consumer_.settings(group);
  const MutexLock lock(mutex_);
  const ErrorCode error = CheckServing();
  if (error != ErrorCode::kNone) {
    ConsumerGroupDescription description;
    description.error = error;
    return description;
  }
  const Group* found = Find(group);
  if (found == nullptr) return NotFound("Group " + group + " not found.");
  const ConsumerGroup* consumer = found->consumer();
  if (consumer == nullptr) return NotFound("Group " + group + " is not a consumer group.");
  return consumer->Describe(settings);
}

}  // namespace gneiss::server

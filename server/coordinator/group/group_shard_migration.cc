// SPDX-License-Identifier: Apache-2.0

// Members of the classic protocol in groups of KIP-848, and groups that go over from one to
// the other.

#include <algorithm>
#include <utility>

#include "protocol/messages/data/consumer_protocol_assignment.h"
#include "protocol/wire/reader.h"
#include "server/coordinator/group/group_shard.h"

namespace gneiss::server {
namespace {

// Whether the member's assignment carries data that only its assignor understands. The assignors of
// the consumer protocol would lose them.
// REQUIRES: the assignment is a consumer's, or empty.
bool HasAssignorsOwnData(const GroupMember& member) {
  using protocol::ConsumerProtocolAssignment;
  if (member.assignment.size() == 0) return false;
  wire::Reader in(member.assignment.view());
  const std::int16_t version = std::min(in.ReadInt16(), ConsumerProtocolAssignment::kMaxVersion);
  const Result<ConsumerProtocolAssignment> fields = ConsumerProtocolAssignment::Decode(in, version);
  return fields.has_value() && fields->user_data && fields->user_data->size() > 0;
}

}  // namespace

void GroupShard::JoinAsClassicMember(const std::string& name, Group& group,
                                     const JoinRequest& request, Answer<JoinResult> answer,
                                     Deliveries& out) {
  if (!FitsRecord(name, request, journal_.record_bytes_max())) {
    JoinResult refusal;
    refusal.error = ErrorCode::kUnknownServerError;
    refusal.member_id = request.identity.member_id;
    out.push_back([answer = std::move(answer), refusal = std::move(refusal)]() mutable {
      answer(std::move(refusal));
    });
    return;
  }
  const EventContext event(*this, name);
  ClassicJoinOutcome outcome = group.consumer()->JoinClassic(request, event.context());
  WriteChanges(name, group, std::move(outcome.actions),
               ReplyOf(std::move(outcome.result), std::move(answer)), out);
  // A static member may have taken the place of the last one that spoke the consumer protocol.
  if (request.identity.instance_id) {
    MaybeDowngrade(name, group, event.context(), Downgrade::kMemberReplaced, out);
  }
}

void GroupShard::SyncAsClassicMember(const std::string& name, Group& group,
                                     const SyncRequest& request, Answer<SyncResult> answer,
                                     Deliveries& out) {
  const EventContext event(*this, name);
  ClassicSyncOutcome outcome = group.consumer()->SyncClassic(request, event.context());
  WriteChanges(name, group, std::move(outcome.actions),
               ReplyOf(std::move(outcome.result), std::move(answer)), out);
}

void GroupShard::BeatAsClassicMember(const std::string& name, Group& group,
                                     const GenerationIdentity& caller, Answer<ErrorCode> answer,
                                     Deliveries& out) {
  const EventContext event(*this, name);
  ClassicBeatOutcome outcome = group.consumer()->BeatClassic(caller, event.context());
  WriteChanges(name, group, std::move(outcome.actions), ReplyOf(outcome.error, std::move(answer)),
               out);
}

void GroupShard::LeaveAsClassicMember(const std::string& name, Group& group,
                                      const std::vector<MemberIdentity>& members,
                                      Answer<LeaveResult> answer, Deliveries& out) {
  const EventContext event(*this, name);
  ClassicLeaveOutcome outcome = group.consumer()->LeaveClassic(members, event.context());
  WriteChanges(name, group, std::move(outcome.actions),
               ReplyOf(std::move(outcome.result), std::move(answer)), out);
  MaybeDowngrade(name, group, event.context(), Downgrade::kMemberLeft, out);
}

std::expected<ConsumerGroup, std::string> GroupShard::ToConsumer(
    const std::string& name, const Group* group, const ConsumerGroupContext& context) const {
  if (group == nullptr || group->is_empty()) return ConsumerGroup();
  const ClassicGroup& classic = *group->classic();
  const std::string refusal =
      "Cannot upgrade classic group " + name + " to consumer group because ";
  const bool may_upgrade = settings_.migration == GroupMigrationPolicy::kUpgrade ||
                           settings_.migration == GroupMigrationPolicy::kBidirectional;
  if (!may_upgrade) return std::unexpected(refusal + "online upgrade is disabled.");
  if (classic.protocol_type() != kConsumerProtocolType) {
    return std::unexpected(refusal + "the group does not use the consumer embedded protocol.");
  }
  if (classic.membership().size() > static_cast<std::size_t>(context.settings.size_max)) {
    return std::unexpected(refusal + "the group size exceeds the consumer group maximum size.");
  }
  std::optional<ConsumerGroup> state = ConsumerGroup::FromClassic(classic, context);
  if (!state) return std::unexpected(refusal + "the embedded consumer protocol is malformed.");
  if (std::ranges::any_of(classic.membership().members(), HasAssignorsOwnData)) {
    return std::unexpected(refusal +
                           "its custom assignor sends data that would be lost; choose one of the "
                           "client's own assignors first.");
  }
  return std::move(*state);
}

// When the last member of the consumer protocol has gone, the others go on as a classic group. Its
// partitions are given out anew, unless somebody has taken its place.
void GroupShard::MaybeDowngrade(const std::string& name, Group& group,
                                const ConsumerGroupContext& context, Downgrade cause,
                                Deliveries& out) {
  const bool may_downgrade = settings_.migration == GroupMigrationPolicy::kDowngrade ||
                             settings_.migration == GroupMigrationPolicy::kBidirectional;
  const ConsumerGroup& consumer = *group.consumer();
  if (!may_downgrade || !consumer.IsAllClassic()) return;
  if (consumer.members().size() > static_cast<std::size_t>(settings_.group.size_max)) return;
  const GroupSnapshot snapshot = consumer.ToClassic(context);
  if (!CanMigrate(name, nullptr, AllKeys(consumer), GroupRecord(name, snapshot))) return;
  Replace(name, group, ClassicGroup::Restore(settings_.group, snapshot, context.now));
  ClassicGroup& classic = *group.classic();
  const bool stays = cause == Downgrade::kMemberReplaced;
  Apply(name, group, stays ? classic.GoOn() : classic.BeginAnew(context.now), out);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/consumer/group_migration.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocol/messages/data/consumer_protocol_assignment.h"
#include "protocol/wire/reader.h"
#include "server/coordinator/group/consumer/consumer_group_writes.h"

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

std::expected<ConsumerGroup, std::string> GroupMigration::Upgraded(
    const GroupEntry& group, const ConsumerGroupContext& context) const {
  if (group.type != &classic_) {
    return std::unexpected("Group " + group.name + " is not a consumer group.");
  }
  const ClassicGroup& classic = *MachineOf<ClassicGroup>(&group);
  if (classic.phase() == GroupPhase::kEmpty) return ConsumerGroup();
  const std::string refusal =
      "Cannot upgrade classic group " + group.name + " to consumer group because ";
  if (!Allows(GroupMigrationPolicy::kUpgrade)) {
    return std::unexpected(refusal + "online upgrade is disabled.");
  }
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

bool GroupMigration::CanWriteUpgrade(const GroupEntry& group, const ConsumerGroup& upgraded,
                                     const ConsumerGroupKeys& changes) const {
  return MachineOf<ClassicGroup>(&group)->phase() == GroupPhase::kEmpty ||
         CanMigrate(group.name, &upgraded, changes, GroupTombstone(group.name));
}

void GroupMigration::MaybeDowngrade(GroupEntry& group, const ConsumerGroupContext& context,
                                    Cause cause, Deliveries& out) {
  const ConsumerGroup& consumer = *MachineOf<ConsumerGroup>(&group);
  if (!Allows(GroupMigrationPolicy::kDowngrade) || !consumer.IsAllClassic()) return;
  if (consumer.members().size() > static_cast<std::size_t>(classic_.settings().size_max)) return;
  const GroupSnapshot snapshot = consumer.ToClassic(context);
  if (!CanMigrate(group.name, nullptr, AllKeys(consumer), GroupRecord(group.name, snapshot))) {
    return;
  }
  using enum ClassicGroupType::Assignment;
  // The assignment interval may have deferred a new target assignment.
  const bool is_current = consumer.target_epoch().epoch >= consumer.epoch().epoch;
  classic_.Adopt(group, snapshot,
                 cause == Cause::kMemberReplaced && is_current ? kKeep : kRebalance, out);
}

void GroupMigration::DowngradeEmpty(const GroupEntry& group, JoinRequest request,
                                    Responder<JoinResult> respond, Deliveries& out) {
  classic_.JoinNewGroup(group.name, std::move(request), std::move(respond), out);
}

// A migration and the group's unwritten changes must fit into one batch: a log that ended between
// the two types would lose the members. `to`: null for a downgrade; `classic`: the classic group's
// record or tombstone.
bool GroupMigration::CanMigrate(const std::string& name, const ConsumerGroup* to,
                                ConsumerGroupKeys changes,
                                Result<CoordinatorRecord> classic) const {
  changes.merge(ToConsumerKeys(groups_.writer().Unwritten(name).records));
  EncodedChanges encoded = EncodeChanges(name, to, changes, groups_.journal().record_bytes_max());
  if (!encoded.is_whole || !classic.has_value()) return false;
  encoded.records.push_back(std::move(*classic));
  return FitsOneBatch(encoded.records, groups_.journal().batch_bytes_max());
}

}  // namespace gneiss::server

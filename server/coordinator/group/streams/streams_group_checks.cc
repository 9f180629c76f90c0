// SPDX-License-Identifier: Apache-2.0
// Which heartbeats and offset requests a StreamsGroup accepts.
#include <algorithm>

#include "server/base/text.h"
#include "server/coordinator/group/streams/streams_group.h"

namespace gneiss::server {

const StreamsMember* StreamsGroup::FindCaller(const Fields& fields) const {
  return fields.instance_id ? data_.members.FindStatic(*fields.instance_id)
                            : data_.members.Find(fields.member_id);
}

StreamsGroup::Check StreamsGroup::CheckHeartbeat(const StreamsHeartbeatRequest& request,
                                                 const Owned& owned,
                                                 const StreamsGroupContext& context) const {
  const Fields& fields = request.fields;
  if (Check rejection = CheckIdentity(fields, context)) return rejection;
  if (fields.member_epoch < kJoinEpoch) return std::nullopt;
  const StreamsMember* const member = FindCaller(fields);
  const StreamsMemberMetadata metadata = UpdatedMetadata(request);
  const bool joins = fields.member_epoch == kJoinEpoch;
  if ((joins || metadata != member->metadata) &&
      !FitsRecord(context.group, fields.member_id, metadata, context.record_bytes_max)) {
    return Rejection{ErrorCode::kInvalidRequest,
                     "The member's metadata exceeds max.message.bytes of __consumer_offsets."};
  }
  if (joins) return CheckTopology(*request.topology, context);
  if (Check rejection = CheckEpoch(member->current, fields.member_epoch, owned)) return rejection;
  return owned ? CheckOwned(member->current, *owned) : std::nullopt;
}

StreamsGroup::Check StreamsGroup::CheckIdentity(const Fields& fields,
                                                const StreamsGroupContext& context) const {
  const StreamsMember* const member = FindCaller(fields);
  const bool joins = fields.member_epoch == kJoinEpoch;
  if (member == nullptr && joins) {
    if (std::cmp_less(data_.members.all().size(), context.config.size_max)) return std::nullopt;
    return Rejection{ErrorCode::kGroupMaxSizeReached,
                     "The streams group has reached its maximum capacity of " +
                         std::to_string(context.config.size_max) + " members."};
  }
  if (member == nullptr) {
    return Rejection{ErrorCode::kUnknownMemberId,
                     fields.instance_id
                         ? "Instance id " + Quotable(*fields.instance_id) + " is unknown."
                         : "Member " + Quotable(fields.member_id) + " is not a member of group " +
                               Quotable(context.group) + "."};
  }
  const bool may_use_instance =
      joins ? member->current.member_epoch == kStaticLeaveEpoch : member->id == fields.member_id;
  if (!fields.instance_id || may_use_instance) return std::nullopt;
  return Rejection{joins ? ErrorCode::kUnreleasedInstanceId : ErrorCode::kFencedInstanceId,
                   "Instance id " + Quotable(*fields.instance_id) + " is owned by member " +
                       Quotable(member->id) + "."};
}

// A member with an older topology may join, and gets a status.
StreamsGroup::Check StreamsGroup::CheckTopology(const StreamsTopology& topology,
                                                const StreamsGroupContext& context) const {
  if (!data_.topology) {
    if (FitsRecord(context.group, topology, context.record_bytes_max)) return std::nullopt;
    return Rejection{ErrorCode::kStreamsInvalidTopology,
                     "The topology exceeds max.message.bytes of __consumer_offsets."};
  }
  if (topology.epoch < data_.topology->epoch || IsSameTopology(topology, *data_.topology)) {
    return std::nullopt;
  }
  return Rejection{ErrorCode::kInvalidRequest, "Topology updates are not supported yet."};
}

// The previous epoch passes if the response with the new one may have been lost. That response may
// also have promoted a standby.
StreamsGroup::Check StreamsGroup::CheckEpoch(const StreamsAssignment& current, std::int32_t epoch,
                                             const Owned& owned) const {
  if (!data_.topology) {  // its record was unreadable
    return Rejection{ErrorCode::kFencedMemberEpoch, "The member must rejoin with its topology."};
  }
  if (epoch == current.member_epoch) return std::nullopt;
  const auto is_assigned = [&current](const auto& entry) {
    return entry.second == TaskRole::kActive ? HasTask(current.assigned, entry.first, entry.second)
                                             : current.assigned.contains(entry.first);
  };
  if (epoch < current.member_epoch && epoch == current.previous_member_epoch && owned &&
      std::ranges::all_of(*owned, is_assigned)) {
    return std::nullopt;
  }
  return Rejection{ErrorCode::kFencedMemberEpoch, "The member has epoch " + std::to_string(epoch) +
                                                      " instead of " +
                                                      std::to_string(current.member_epoch) +
                                                      ". It must drop its tasks and rejoin."};
}

// A member may still hold tasks of a topic that was recreated with fewer partitions.
StreamsGroup::Check StreamsGroup::CheckOwned(const StreamsAssignment& current,
                                             const TaskRoles& owned) const {
  if (configured_.problem) return std::nullopt;
  for (const auto& [task, role] : owned) {
    if (current.assigned.contains(task) || current.pending_revocation.contains(task)) continue;
    if (IsTaskOf(configured_.tasks, task)) continue;
    return Rejection{ErrorCode::kInvalidRequest, "The topology has no task " + task.subtopology +
                                                     "_" + std::to_string(task.partition) + "."};
  }
  return std::nullopt;
}

// An older epoch passes for the tasks that have been active on the member since then.
ErrorCode StreamsGroup::CheckCommit(const CommitRequest& request) const {
  const std::int32_t epoch = request.caller.generation;
  if (epoch < 0 && empty()) return ErrorCode::kNone;
  if (request.transaction && request.caller.is_anonymous()) return ErrorCode::kNone;
  const StreamsMember* const member = data_.members.Find(request.caller.identity.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (request.member_epochs != ErrorCode::kNone) return request.member_epochs;
  const StreamsAssignment& current = member->current;
  if (epoch == current.member_epoch) return ErrorCode::kNone;
  const auto was_active = [&](const CommitItem& item) {
    const auto readers = readers_.find(item.tp.topic);
    if (readers == readers_.end()) return false;
    return std::ranges::any_of(readers->second, [&](const std::string& subtopology) {
      const auto since = current.active_since.find({subtopology, item.tp.partition.value()});
      return since != current.active_since.end() && since->second <= epoch;
    });
  };
  const bool passes =
      epoch < current.member_epoch && std::ranges::all_of(request.items, was_active);
  return passes ? ErrorCode::kNone : request.stale_epoch;
}

ErrorCode StreamsGroup::CheckFetch(const OffsetReader& reader) const {
  if (!reader.member_id && reader.member_epoch < 0) return ErrorCode::kNone;
  const StreamsMember* const member = data_.members.Find(reader.member_id.value_or(""));
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  return reader.member_epoch == member->current.member_epoch ? ErrorCode::kNone
                                                             : ErrorCode::kStaleMemberEpoch;
}

OffsetExpiryRule StreamsGroup::ExpiryRule() const {
  OffsetExpiryRule rule{.base = OffsetExpiryRule::Base::kCommitTime};
  if (empty()) return rule;
  for (const auto& [topic, readers] : readers_) rule.kept_topics.insert(topic);
  return rule;
}

}  // namespace gneiss::server

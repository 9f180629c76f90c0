// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/share/share_group.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <vector>

#include "server/coordinator/group/common/group_responses.h"
#include "server/coordinator/group/share/share_assignor.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kLostStateCheckInterval{10};
constexpr std::chrono::seconds kLostStateCheckIntervalOfJoins{1};
constexpr std::chrono::milliseconds kPendingHeartbeatIntervalMin{20};
constexpr std::chrono::milliseconds kShareInitializeBackoff{200};
// Beyond this a group forgets awaited topics to which no member subscribes.
constexpr std::size_t kAwaitedTopicsMax = 1000;

ShareHeartbeatResult ShareHeartbeatError(ErrorCode error, std::string message) {
  auto result = ErrorResult<ShareHeartbeatResult>(error);
  result.error_message = std::move(message);
  return result;
}

ShareMemberMetadata UpdatedShareMetadata(ShareMemberMetadata metadata,
                                         const ShareHeartbeatRequest& request) {
  metadata.client_id = request.client_id;
  metadata.client_host = request.client_host;
  if (request.rack_id) metadata.rack_id = request.rack_id;
  if (request.topic_names) metadata.topic_names = ToTopicNames(*request.topic_names);
  return metadata;
}

bool FitsShareRecord(const std::string& member_id, const ShareMemberMetadata& metadata,
                     const ShareGroupContext& context) {
  const Result<CoordinatorRecord> record = ShareMemberRecord(context.group, member_id, metadata);
  return record.has_value() && record->size() <= context.record_bytes_max;
}

std::vector<Uuid> SubscribedShareTopics(const TopicNames& names, const GroupTopics& topics) {
  std::set<Uuid> ids;
  for (const std::string& name : names) {
    if (const std::optional<GroupTopic> topic = topics.Find(name)) ids.insert(topic->id);
  }
  return {ids.begin(), ids.end()};
}

}  // namespace

ShareGroup::ShareGroup(ShareGroupSnapshot stored, TimePoint session_deadline)
    : stored_(std::move(stored)) {
  for (auto& [id, member] : stored_.members) {
    member.metadata.topic_names = subscriptions_.Add(member.metadata.topic_names, "");
    timers_.SetSession(id, session_deadline);
  }
  if (!stored_.partitions.initializing.empty()) retry_at_ = TimePoint::min();
}

// --- members ---

ShareGroup::HeartbeatOutcome ShareGroup::Heartbeat(const ShareHeartbeatRequest& request,
                                                   const ShareGroupContext& context) {
  HeartbeatOutcome outcome{.result = CheckHeartbeat(request, context)};
  ShareHeartbeatResult& result = outcome.result;
  if (result.error != ErrorCode::kNone) return outcome;
  const std::string& id = request.member_id;
  result.member_id = id;
  if (request.member_epoch == kLeaveEpoch) {
    RemoveMember(id, context.topics);
    result.member_epoch = kLeaveEpoch;
    return outcome;
  }
  if (!stored_.members.contains(id)) changes_.merge(ShareMemberRecordKeys(id));
  ShareGroupMember& member = stored_.members[id];
  timers_.SetSession(id, context.now.steady + context.settings.session_timeout);
  const bool resubscribed = UpdateMember(id, UpdatedShareMetadata(member.metadata, request));
  UpdateEpoch(resubscribed, context);
  if (partitions_changed_) AwaitMissingTopics(context.topics);
  // The assignment interval does not keep a member idle, nor on topics that it has left.
  const std::chrono::milliseconds age(context.now.wall_ms - stored_.assigned_at);
  const bool is_recent = age.count() >= 0 && age < context.settings.assignment_interval;
  if (resubscribed || member.target.empty() || !is_recent) UpdateTarget(context);
  const bool missed_response = request.member_epoch != member.epoch;
  if (Reconcile(id, member) || missed_response || request.topic_names) {
    result.assignment = member.assigned;
  }
  outcome.initialize = BeginInitialize(context);
  const bool joins = request.member_epoch == kJoinEpoch;
  if (checked_at_ + (joins ? kLostStateCheckIntervalOfJoins : kLostStateCheckInterval) <=
      context.now.steady) {
    outcome.to_check = AssignablePartitions();
    if (!outcome.to_check.empty()) checked_at_ = context.now.steady;
  }
  result.member_epoch = member.epoch;
  result.heartbeat_interval = HeartbeatInterval(context);
  return outcome;
}

ShareHeartbeatResult ShareGroup::CheckHeartbeat(const ShareHeartbeatRequest& request,
                                                const ShareGroupContext& context) const {
  const auto found = stored_.members.find(request.member_id);
  const ShareGroupMember* const member = found != stored_.members.end() ? &found->second : nullptr;
  const std::int32_t epoch = request.member_epoch;
  if (member == nullptr && epoch != kJoinEpoch) {
    return ShareHeartbeatError(ErrorCode::kUnknownMemberId, "The member is not in the group.");
  }
  if (epoch == kLeaveEpoch) return {};
  if (epoch != kJoinEpoch && epoch != member->epoch && epoch != member->previous_epoch) {
    return ShareHeartbeatError(ErrorCode::kFencedMemberEpoch,
                               "Member epoch " + std::to_string(epoch) +
                                   " does not match the current epoch " +
                                   std::to_string(member->epoch) + ". The member must rejoin.");
  }
  if (member == nullptr && stored_.members.size() >= context.settings.size_max) {
    return ShareHeartbeatError(ErrorCode::kGroupMaxSizeReached,
                               "The group is full: group.share.max.size is " +
                                   std::to_string(context.settings.size_max) + ".");
  }
  if (in_flight_ && *in_flight_ != ShareStateChange::Kind::kInitialize) {
    return ShareHeartbeatError(ErrorCode::kCoordinatorLoadInProgress,
                               "The group's offsets are being changed.");
  }
  const ShareMemberMetadata before = member != nullptr ? member->metadata : ShareMemberMetadata();
  const ShareMemberMetadata after = UpdatedShareMetadata(before, request);
  if (after != before && !FitsShareRecord(request.member_id, after, context)) {
    return ShareHeartbeatError(ErrorCode::kUnknownServerError,
                               "The member's metadata is too large for __consumer_offsets.");
  }
  return {};
}

bool ShareGroup::UpdateMember(const std::string& member_id, ShareMemberMetadata metadata) {
  ShareMemberMetadata& current = stored_.members.at(member_id).metadata;
  if (metadata == current) return false;
  const bool resubscribed = metadata.topic_names != current.topic_names;
  metadata.topic_names = subscriptions_.Add(metadata.topic_names, "");
  subscriptions_.Remove(current.topic_names, "");
  current = std::move(metadata);
  Changed(ShareGroupRecord::kMember, member_id);
  return resubscribed;
}

void ShareGroup::RemoveMember(const std::string& member_id, const GroupTopics& topics) {
  subscriptions_.Remove(stored_.members.at(member_id).metadata.topic_names, "");
  stored_.members.erase(member_id);
  timers_.CancelSession(member_id);
  changes_.merge(ShareMemberRecordKeys(member_id));
  BumpEpoch(topics);
}

void ShareGroup::Tick(const ShareGroupContext& context) {
  while (const std::optional<GroupTimer> due = timers_.PopDue(context.now.steady)) {
    RemoveMember(due->member, context.topics);
  }
}

ShareGroupDescription ShareGroup::Describe() const {
  ShareGroupDescription description;
  description.state = state_name();
  description.group_epoch = stored_.epoch;
  description.target_epoch = stored_.target_epoch;
  description.assignor = kShareAssignorName;
  for (const auto& [id, member] : stored_.members) {
    DescribedConsumerMember& described = description.members.emplace_back();
    described.identity.member_id = id;
    described.rack_id = member.metadata.rack_id;
    described.member_epoch = member.epoch;
    described.client_id = member.metadata.client_id;
    described.client_host = member.metadata.client_host;
    described.topic_names = member.metadata.topic_names;
    described.assigned = member.assigned;
  }
  return description;
}

// --- assignment ---

void ShareGroup::BumpEpoch(const GroupTopics& topics) {
  ++stored_.epoch;
  stored_.metadata_hash = subscriptions_.MetadataHash(topics);
  partitions_changed_ = true;
  Changed(ShareGroupRecord::kEpoch);
  if (stored_.partitions.EraseDeletedTopics(topics)) Changed(ShareGroupRecord::kPartitions);
}

void ShareGroup::UpdateEpoch(bool subscription_changed, const ShareGroupContext& context) {
  // A retry gets a new state epoch, which fences the earlier attempt if that arrives late.
  const bool retries = retry_at_ && IsInitializationDue(context.now.steady);
  const bool may_have_unassigned = partitions_changed_ && stored_.target_epoch == stored_.epoch;
  if (subscription_changed || retries ||
      subscriptions_.MetadataHash(context.topics) != stored_.metadata_hash ||
      (may_have_unassigned && !IsTargetComplete())) {
    BumpEpoch(context.topics);
  }
}

PartitionsByTopic ShareGroup::AssignablePartitions() const {
  PartitionsByTopic assignable;
  for (const auto& [id, topic] : stored_.partitions.initialized) {
    if (!IsSubscribedTo(topic.name)) continue;
    assignable[id].assign(topic.partitions.begin(), topic.partitions.end());
  }
  return assignable;
}

bool ShareGroup::IsTargetComplete() const {
  PartitionsByTopic targeted;
  for (const auto& [id, member] : stored_.members) {
    for (const auto& [topic, partitions] : member.target) {
      std::ranges::copy(partitions, std::back_inserter(targeted[topic]));
    }
  }
  PutInOrder(targeted);
  return targeted == AssignablePartitions();
}

void ShareGroup::UpdateTarget(const ShareGroupContext& context) {
  if (stored_.target_epoch == stored_.epoch) return;
  std::map<const void*, SharedList<Uuid>> resolved;  // equal subscriptions share one list
  std::vector<MemberSpec> specs;
  for (const auto& [id, member] : stored_.members) {
    const TopicNames& names = member.metadata.topic_names;
    const auto [topics, is_new] = resolved.try_emplace(names.address());
    if (is_new) topics->second = SubscribedShareTopics(names, context.topics);
    specs.push_back({.member_id = id,
                     .instance_id = {},
                     .topics = topics->second,
                     .partitions = member.target});
  }
  for (auto& [id, target] : AssignSharePartitions(specs, AssignablePartitions())) {
    PartitionsByTopic& current = stored_.members.at(id).target;
    if (current == target) continue;
    current = std::move(target);
    Changed(ShareGroupRecord::kTarget, id);
  }
  stored_.target_epoch = stored_.epoch;
  stored_.assigned_at = context.now.wall_ms;
  Changed(ShareGroupRecord::kTargetEpoch);
}

bool ShareGroup::Reconcile(const std::string& member_id, ShareGroupMember& member) {
  if (member.epoch == stored_.target_epoch) return false;
  member.previous_epoch = std::exchange(member.epoch, stored_.target_epoch);
  Changed(ShareGroupRecord::kAssignment, member_id);
  return std::exchange(member.assigned, member.target) != member.target;
}

// Members learn of partitions only by heartbeats, so they poll while some are being initialized.
// The interval grows with the wait, to spare a cluster whose share coordinator is unavailable.
std::chrono::milliseconds ShareGroup::HeartbeatInterval(const ShareGroupContext& context) const {
  const std::chrono::milliseconds configured = context.settings.heartbeat_interval;
  if (!initializing_since_) return configured;
  const auto waited = std::chrono::duration_cast<std::chrono::milliseconds>(context.now.steady -
                                                                            *initializing_since_);
  return std::min(configured, kPendingHeartbeatIntervalMin + waited / 4);
}

// --- state in the share coordinator ---

void ShareGroup::AwaitMissingTopics(const GroupTopics& topics) {
  std::set<std::string>& awaited = stored_.partitions.awaited;
  for (const std::string& name : subscriptions_.Topics()) {
    if (!topics.Find(name) && awaited.insert(name).second) Changed(ShareGroupRecord::kPartitions);
  }
  for (auto name = awaited.begin(); name != awaited.end() && awaited.size() > kAwaitedTopicsMax;) {
    name = IsSubscribedTo(*name) ? std::next(name) : awaited.erase(name);
  }
}

bool ShareGroup::IsInitializationDue(TimePoint now) const {
  return partitions_changed_ && !in_flight_ && (!retry_at_ || *retry_at_ <= now);
}

std::optional<ShareStateChange> ShareGroup::BeginInitialize(const ShareGroupContext& context) {
  if (!IsInitializationDue(context.now.steady)) return std::nullopt;
  partitions_changed_ = false;
  retry_at_.reset();
  ShareStateChange change{.kind = ShareStateChange::Kind::kInitialize,
                          .state_epoch = stored_.epoch};
  for (const std::string& name : subscriptions_.Topics()) {
    const std::optional<GroupTopic> topic = context.topics.Find(name);
    if (!topic) continue;
    if (context.topics.IsBeingRestored(name)) {  // the undo sets the offsets that the group had
      partitions_changed_ = true;
      continue;
    }
    // All records of an added partition or an awaited topic are new to the group. But a cache or
    // mirror appears with the history of its upstream topic.
    const bool is_new = stored_.partitions.initialized.contains(topic->id) ||
                        (stored_.partitions.awaited.contains(name) && !context.topics.IsCopy(name));
    for (std::int32_t partition = 0; partition < topic->partition_count; ++partition) {
      if (stored_.partitions.IsInitialized(topic->id, partition)) continue;
      stored_.partitions.MarkInitializing(*topic, partition);
      change.partitions[{topic->id, partition}] = is_new ? 0 : kStartOffsetByResetPolicy;
    }
  }
  if (change.partitions.empty()) {
    initializing_since_.reset();
    return std::nullopt;
  }
  if (!initializing_since_) initializing_since_ = context.now.steady;
  in_flight_ = change.kind;
  Changed(ShareGroupRecord::kPartitions);
  return change;
}

ErrorCode ShareGroup::CheckDelete() const {
  if (!stored_.members.empty()) return ErrorCode::kNonEmptyGroup;
  return in_flight_ ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNone;
}

ErrorCode ShareGroup::CheckAlter(const ShareStartOffsets& offsets,
                                 const GroupTopics& topics) const {
  const auto is_of_undo = [&](const auto& entry) {
    const auto& [id, partition] = entry.first;
    const std::optional<GroupTopic> topic = topics.Find(id);
    return topic && topics.IsBeingRestored(topic->name) &&
           !stored_.partitions.IsInitialized(id, partition);
  };
  if (offsets.empty() || !std::ranges::all_of(offsets, is_of_undo)) return CheckDelete();
  return in_flight_ ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNone;
}

ShareStateChange ShareGroup::BeginAlter(const ShareStartOffsets& offsets, const GroupTopics& topics,
                                        ShareStateErrors& refused) {
  ShareStateChange change{.kind = ShareStateChange::Kind::kAlter, .state_epoch = stored_.epoch};
  for (const auto& [key, offset] : offsets) {
    const std::optional<GroupTopic> topic = topics.Find(key.first);
    if (!topic || key.second < 0 || key.second >= topic->partition_count) {
      refused[key] = {ErrorCode::kUnknownTopicOrPartition, "The partition does not exist."};
      continue;
    }
    stored_.partitions.MarkInitializing(*topic, key.second);
    change.partitions.emplace(key, offset);
  }
  in_flight_ = change.kind;
  Changed(ShareGroupRecord::kPartitions);
  return change;
}

ShareStateChange ShareGroup::BeginDelete(const std::set<Uuid>& topic_ids, const GroupTopics& topics,
                                         ShareStateErrors& refused) {
  ShareStateChange change{.kind = ShareStateChange::Kind::kDelete, .state_epoch = stored_.epoch};
  if (stored_.partitions.EraseDeletedTopics(topics)) Changed(ShareGroupRecord::kPartitions);
  const std::set<Uuid> known = stored_.partitions.TopicIds();
  for (const Uuid& id : topic_ids) {
    const std::optional<GroupTopic> topic = topics.Find(id);
    if (!topic || !known.contains(id)) {
      refused[{id, 0}] = {ErrorCode::kUnknownTopicOrPartition,
                          "The group has no offsets for this topic."};
      continue;
    }
    stored_.partitions.MarkDeleting(*topic);
    Changed(ShareGroupRecord::kPartitions);
    for (std::int32_t partition = 0; partition < topic->partition_count; ++partition) {
      change.partitions[{id, partition}] = kStartOffsetByResetPolicy;
    }
  }
  in_flight_ = change.kind;
  return change;
}

void ShareGroup::Complete(const ShareStateChange& change, const ShareStateErrors& failed,
                          TimePoint now) {
  in_flight_.reset();
  partitions_changed_ = true;
  for (const auto& [key, offset] : change.partitions) {
    // A topic is initialized as a whole, or a retry would take the rest for added partitions.
    const bool has_failed = change.kind == ShareStateChange::Kind::kAlter
                                ? failed.contains(key)
                                : FirstErrorOf(failed, key.first) != nullptr;
    if (has_failed) continue;
    if (change.kind == ShareStateChange::Kind::kDelete) {
      stored_.partitions.Erase(key.first);
    } else {
      stored_.partitions.MarkInitialized(key.first, key.second);
    }
    Changed(ShareGroupRecord::kPartitions);
  }
  if (failed.empty()) {
    initializing_since_.reset();
  } else if (change.kind == ShareStateChange::Kind::kInitialize) {
    retry_at_ = now + kShareInitializeBackoff;
  }
}

}  // namespace gneiss::server

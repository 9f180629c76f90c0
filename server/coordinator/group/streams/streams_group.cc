// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_group.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <set>
#include <tuple>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr std::int32_t kEndpointEpochMax = std::numeric_limits<std::int32_t>::max();

// Keeps only tasks of the topology, which bounds what a member can make the group hold.
TaskOffsets KnownTaskOffsets(
    const std::vector<protocol::StreamsGroupHeartbeatRequest::TaskOffset>& reported,
    const TopologyTasks& topology) {
  TaskOffsets offsets;
  for (const auto& [id, partition, offset] : reported) {
    const TaskId task{id, partition};
    if (IsTaskOf(topology, task)) offsets[task] = offset;
  }
  return offsets;
}

auto AssignmentInputs(const StreamsMemberMetadata& metadata) {
  return std::tie(metadata.process_id, metadata.rack_id, metadata.client_tags,
                  metadata.topology_epoch);
}

std::optional<StreamsStatus> MissingClientTags(const StreamsMemberMetadata& metadata,
                                               const StreamsGroupConfig& config) {
  std::set<std::string> missing(config.rack_aware_tags.begin(), config.rack_aware_tags.end());
  for (const auto& tag : metadata.client_tags) missing.erase(tag.key);
  if (missing.empty()) return std::nullopt;
  return MakeStreamsStatus(
      StreamsStatusCode::kMissingClientTags,
      "Missing client tags for rack-aware assignment: " + ListForStatus(missing));
}

}  // namespace

// The endpoint epoch is not persisted. It restarts from the clock, so that it differs from what the
// members got from the previous coordinator.
StreamsGroup::StreamsGroup(StreamsGroupData restored, const StreamsGroupContext& context)
    : data_(std::move(restored)),
      endpoint_epoch_(static_cast<std::int32_t>(context.now.wall_ms % kEndpointEpochMax)) {
  Configure(*context.topics);
  for (const auto& [id, member] : data_.members.all()) {
    timers_.SetSession(id, context.now.steady + context.config.session_timeout);
    SetRevocationTimer(member, context.now);
  }
}

StreamsHeartbeatResult StreamsGroup::Heartbeat(const StreamsHeartbeatRequest& request,
                                               const StreamsGroupContext& context) {
  const Fields& fields = request.fields;
  Owned owned;
  if (fields.active_tasks && fields.standby_tasks && fields.warmup_tasks) {
    owned = FromTaskLists(*fields.active_tasks, *fields.standby_tasks, *fields.warmup_tasks);
  }
  Configure(*context.topics);
  StreamsHeartbeatResult result;
  Check rejection = CheckHeartbeat(request, owned, context);
  // A failing member may have been removed before it could leave. Its request still counts.
  const bool may_shut_down = !rejection || (fields.member_epoch < kJoinEpoch && !empty());
  if (fields.shutdown_application && may_shut_down && !shutdown_requester_) {
    shutdown_requester_ = Quotable(fields.member_id);
  }
  if (rejection) {
    result.error = rejection->error;
    result.error_message = std::move(rejection->message);
    return result;
  }
  if (fields.member_epoch < kJoinEpoch) {
    Leave(fields);
    result.fields.member_epoch = fields.member_epoch;
  } else {
    result.fields = Advance(request, owned, context);
    result.missing_topics = configured_.missing_topics;
  }
  result.fields.member_id = fields.member_id;
  return result;
}

StreamsGroup::Response StreamsGroup::Advance(const StreamsHeartbeatRequest& request,
                                             const Owned& owned,
                                             const StreamsGroupContext& context) {
  const bool joins = request.fields.member_epoch == kJoinEpoch;
  if (joins) Join(request, context);
  StreamsMember& member = data_.members.at(request.fields.member_id);
  UpdateMember(member, request);
  RefreshGroupMetadata(context);
  std::vector<StreamsStatus> statuses = Statuses(member, MaybeAssign(context));
  if (auto tags = MissingClientTags(member.metadata, context.config); tags && request.version > 0) {
    statuses.push_back(std::move(*tags));
  }
  const bool has_new_tasks = Reconcile(member, owned, context.now);
  timers_.SetSession(member.id, context.now.steady + context.config.session_timeout);

  Response response;
  response.member_epoch = member.current.member_epoch;
  response.heartbeat_interval_ms =
      static_cast<std::int32_t>(context.config.heartbeat_interval.count());
  response.task_offset_interval_ms = context.config.task_offset_interval_ms;
  if (request.version > 0)
    response.acceptable_recovery_lag = context.config.acceptable_recovery_lag;
  response.status = std::move(statuses);
  // A member that reports other tasks than it is assigned may have lost a response.
  if (joins || has_new_tasks || (owned && *owned != member.current.assigned)) {
    SetTaskLists<Response::TaskIds>(member.current.assigned, response);
  }
  response.endpoint_information_epoch = endpoint_epoch_;
  if (request.fields.endpoint_information_epoch != endpoint_epoch_) {
    response.partitions_by_user_endpoint = Endpoints();
  }
  return response;
}

void StreamsGroup::Join(const StreamsHeartbeatRequest& request,
                        const StreamsGroupContext& context) {
  if (!data_.topology) {
    data_.topology = request.topology;
    changes_.records.insert(StreamsRecordKey(StreamsRecord::kTopology));
    Configure(*context.topics);
  }
  if (empty() && context.config.initial_rebalance_delay.count() > 0) {
    timers_.SetJoinPhase(context.now.steady + context.config.initial_rebalance_delay);
  }
  const std::string& id = request.fields.member_id;
  const StreamsMember* const known = FindCaller(request.fields);
  if (known != nullptr && known->id == id) return;
  StreamsMember member;
  if (known != nullptr) {  // a static member returns under a new id
    member = RemoveMember(std::string(known->id));
    // In another process it has to acquire its tasks again: a member there may hold them.
    const std::optional<std::string>& process = request.fields.process_id;
    if (process && *process != member.metadata.process_id) member.current = StreamsAssignment();
    member.current.member_epoch = member.current.previous_member_epoch = kJoinEpoch;
    changes_.records.merge(StreamsMemberKeys(id));
  } else {
    bump_reason_ = "member " + id + " joined";
    member.metadata = UpdatedMetadata(request);
    changes_.records.insert(StreamsRecordKey(StreamsRecord::kMember, id));
    if (member.metadata.user_endpoint) BumpEndpointEpoch();
  }
  if (data_.members.Find(id) != nullptr) {
    RemoveMember(id);
    bump_reason_ = "member " + id + " changed its instance id";
  }
  member.id = id;
  data_.members.Add(std::move(member));
}

// A null field is unchanged, except for the endpoint of a member that joins.
StreamsMemberMetadata StreamsGroup::UpdatedMetadata(const StreamsHeartbeatRequest& request) const {
  const Fields& fields = request.fields;
  const StreamsMember* const known = FindCaller(fields);
  StreamsMemberMetadata metadata = known != nullptr ? known->metadata : StreamsMemberMetadata();
  if (known == nullptr) metadata.instance_id = fields.instance_id;
  if (known == nullptr || fields.rack_id) metadata.rack_id = fields.rack_id;
  metadata.client_id = request.client_id;
  metadata.client_host = request.client_host;
  if (fields.rebalance_timeout_ms != -1) {
    metadata.rebalance_timeout_ms = fields.rebalance_timeout_ms;
  }
  if (fields.process_id) metadata.process_id = *fields.process_id;
  if (request.topology) {
    metadata.topology_epoch = request.topology->epoch;
    metadata.user_endpoint.reset();
  }
  if (const auto& endpoint = fields.user_endpoint) {
    metadata.user_endpoint = StreamsMemberMetadata::Endpoint{endpoint->host, endpoint->port};
  }
  if (fields.client_tags) {
    metadata.client_tags.clear();
    for (const auto& [key, value] : *fields.client_tags) {
      metadata.client_tags.push_back({key, value});
    }
    std::ranges::sort(metadata.client_tags, {}, &StreamsMemberMetadata::KeyValue::key);
  }
  return metadata;
}

void StreamsGroup::UpdateMember(StreamsMember& member, const StreamsHeartbeatRequest& request) {
  if (const auto& offsets = request.fields.task_offsets) {
    member.task_offsets = KnownTaskOffsets(*offsets, configured_.tasks);
  }
  if (const auto& offsets = request.fields.task_end_offsets) {
    member.task_end_offsets = KnownTaskOffsets(*offsets, configured_.tasks);
  }
  StreamsMemberMetadata metadata = UpdatedMetadata(request);
  if (metadata == member.metadata) return;
  if (metadata.user_endpoint != member.metadata.user_endpoint) BumpEndpointEpoch();
  // A static member may restart on another host without a rebalance.
  if (!metadata.instance_id || AssignmentInputs(metadata) != AssignmentInputs(member.metadata)) {
    bump_reason_ = "member " + member.id + " changed its metadata";
  }
  data_.members.SetMetadata(member, std::move(metadata));
  changes_.records.insert(StreamsRecordKey(StreamsRecord::kMember, member.id));
}

bool StreamsGroup::Reconcile(StreamsMember& member, const Owned& owned, Instant now) {
  const std::int32_t epoch = data_.target.assignment_epoch;
  if (member.IsReconciledTo(epoch)) return false;
  StreamsAssignment next = data_.members.NextAssignment(member, epoch, owned);
  if (next == member.current) return false;
  const bool has_new_tasks = next.assigned != member.current.assigned;
  if (has_new_tasks && member.metadata.user_endpoint) BumpEndpointEpoch();
  data_.members.SetCurrent(member, std::move(next));
  changes_.records.insert(StreamsRecordKey(StreamsRecord::kAssignment, member.id));
  SetRevocationTimer(member, now);
  return has_new_tasks;
}

// A static member that will return keeps its tasks until its session expires.
void StreamsGroup::Leave(const Fields& fields) {
  const std::string& id = fields.member_id;
  if (fields.member_epoch != kStaticLeaveEpoch) {
    RemoveMember(id);
    bump_reason_ = "member " + id + " left";
    return BumpEpochIfNeeded();
  }
  StreamsMember& member = data_.members.at(id);
  StreamsAssignment current = member.current;
  current.CompleteRevocation();
  current.member_epoch = kStaticLeaveEpoch;
  for (auto& [task, epoch] : current.active_since) epoch = 0;
  data_.members.SetCurrent(member, std::move(current));
  timers_.CancelRevocation(id);
  changes_.records.insert(StreamsRecordKey(StreamsRecord::kAssignment, id));
}

StreamsMember StreamsGroup::RemoveMember(const std::string& id) {
  timers_.CancelSession(id);
  timers_.CancelRevocation(id);
  changes_.records.merge(StreamsMemberKeys(id));
  StreamsMember removed = data_.members.Remove(id);
  if (removed.metadata.user_endpoint) BumpEndpointEpoch();
  return removed;
}

void StreamsGroup::Tick(const StreamsGroupContext& context) {
  bool has_delay_ended = false;
  while (const std::optional<GroupTimer> timer = timers_.PopDue(context.now.steady)) {
    if (timer->kind == GroupTimer::Kind::kJoinPhase) {
      has_delay_ended = true;
      continue;
    }
    RemoveMember(timer->member);
    bump_reason_ = "member " + timer->member + " exceeded its " +
                   (timer->kind == GroupTimer::Kind::kSession ? "session" : "rebalance") +
                   " timeout";
  }
  BumpEpochIfNeeded();
  if (!has_delay_ended || empty()) return;
  Configure(*context.topics);
  RefreshGroupMetadata(context);
  MaybeAssign(context);
}

void StreamsGroup::SetRevocationTimer(const StreamsMember& member, Instant now) {
  if (member.current.pending_revocation.empty()) return timers_.CancelRevocation(member.id);
  const std::chrono::milliseconds timeout(member.metadata.rebalance_timeout_ms);
  timers_.SetRevocation(member.id, now.steady + timeout);
}

void StreamsGroup::BumpEndpointEpoch() {
  endpoint_epoch_ = endpoint_epoch_ % kEndpointEpochMax + 1;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/group_coordinator.h"

#include <algorithm>
#include <utility>

#include "engine/api/partition_log.h"
#include "server/base/loops/work_queues.h"
#include "server/config/effective_config.h"
#include "server/config/group_config.h"
#include "server/coordinator/group/common/group_memory.h"
#include "server/coordinator/group/image_topics.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/coordinator/group/share/share_group_type.h"
#include "server/coordinator/group/streams/streams_group_type.h"
#include "server/coordinator/runtime/coordinator_runtime.h"
#include "server/coordinator/runtime/shard_replay.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/topic_link.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kGroupNameBytesMax = 32'767;  // what the keys of the records can hold

ShardSettings SettingsOf(const BrokerConfig& config, ShardSettings::FindLogStarts find_log_starts) {
  if (config.static_values.contains("offsets.retention.minutes")) find_log_starts = nullptr;
  return {.group = {.initial_rebalance_delay = config.group_initial_rebalance_delay,
                    .size_max = config.group_max_size},
          .migration = config.group_consumer_migration_policy,
          .offsets_retention = OffsetsRetentionOf(config),
          .offset_metadata_max = config.offset_metadata_max_bytes,
          .write_timeout = config.offsets_commit_timeout,
          .find_log_starts = std::move(find_log_starts)};
}

std::vector<const Assignor*> AssignorsOf(const BrokerConfig& config) {
  std::vector<const Assignor*> assignors;
  for (const std::string& name : config.group_consumer_assignors) {
    assignors.push_back(FindAssignor(name));
  }
  return assignors;
}

bool IsOrphan(const MetadataImage& image, const TopicPartition& tp, const CommittedOffset& offset) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(tp.topic);
  if (topic == nullptr) return true;
  return !offset.topic_id.IsZero() && offset.topic_id != topic->id;
}

bool HasForwardedTopic(const MetadataImage& image) {
  for (const auto& [name, topic] : image.topics()) {
    if (ReadTopicLink(image, name).IsForward()) return true;
  }
  return false;
}

// Why the assignor that a member asks for cannot be had; none if it can.
std::optional<std::string> WhyNoAssignor(const std::vector<const Assignor*>& assignors,
                                         const std::optional<std::string>& wanted) {
  if (!wanted) return std::nullopt;
  std::string names;
  for (const Assignor* assignor : assignors) {
    if (assignor->name() == *wanted) return std::nullopt;
    if (!names.empty()) names += ", ";
    names += assignor->name();
  }
  return "ServerAssignor " + *wanted + " is not supported. Supported assignors: " + names + ".";
}

CoordinatorRuntime<GroupShard>::Loader GroupLoader(const MetadataSource& metadata,
                                                   const std::shared_ptr<GroupShard>& shard) {
  return [shard, &metadata](const engine::PartitionLog& log) {
    GroupReplay replay = shard->NewReplay();
    // The current image, not one from before the log was read: a topic may be created and
    // committed to in between.
    const auto is_orphan = [&metadata](const TopicPartition& tp, const CommittedOffset& offset) {
      return IsOrphan(*metadata.image(), tp, offset);
    };
    const auto finish = [&](const Status& read) {
      const auto take = [&]() -> Result<ReplayedGroups> {
        GNEISS_RETURN_IF_ERROR(read);
        return replay.Take();
      };
      shard->Load(take, is_orphan);
    };
    return ReplayIfItFits(log, {.kind = StateKind::kGroups,
                                .is_loading = [&] { return shard->IsLoading(); },
                                .add = std::bind_front(&GroupReplay::Add, &replay),
                                .measure = [&] { return ReplayedBytes(replay.groups()); },
                                .finish = finish});
  };
}

}  // namespace

GroupCoordinator::GroupCoordinator(const Parts& parts)
    : parts_(parts),
      assignors_(AssignorsOf(parts.config)),
      settings_(SettingsOf(parts.config, parts.find_log_starts)),
      runtime_(std::make_unique<Runtime>(
          Runtime::Parts{.topic = kOffsetsTopic,
                         .kind = StateKind::kGroups,
                         .node_id = parts.config.node_id,
                         .clock = parts.clock,
                         .metadata = parts.metadata,
                         .partitions = parts.partitions,
                         .queues = parts.queues,
                         .timers = parts.timers,
                         .make_shard = std::bind_front(&GroupCoordinator::MakeShard, this),
                         .make_loader = std::bind_front(GroupLoader, std::cref(parts.metadata)),
                         .shed_load = parts.shed_load})) {}

GroupCoordinator::~GroupCoordinator() = default;

// --- start, stop, metadata ---

void GroupCoordinator::Start() {
  runtime_->Start();
  parts_.metadata.Subscribe(std::bind_front(&GroupCoordinator::ForgetDeletedTopics, this));
  runtime_->RunEvery(parts_.config.offsets_retention_check_interval, &GroupShard::ExpireOffsets);
}

void GroupCoordinator::Stop() { runtime_->Stop(); }

void GroupCoordinator::ForgetDeletedTopics(const MetadataImage& before,
                                           const MetadataImage& after) {
  TopicNameSet deleted;
  for (const TopicChange& change : ChangedTopics(before, after)) {
    if (change.after == nullptr && change.before->name != kOffsetsTopic) {
      deleted.insert(change.before->name);
    }
  }
  if (deleted.empty()) return;
  for (const auto& shard : runtime_->Shards()) shard->ForgetTopics(deleted);
}

std::shared_ptr<GroupShard> GroupCoordinator::MakeShard(
    GroupJournal::FindPartition find_partition) {
  ConsumerGroupSources sources{
      .topics = [&metadata = parts_.metadata] { return MakeGroupTopics(metadata.image()); },
      .settings = [this](const std::string& group) { return ConsumerSettings(group); },
      .post =
          [&queue = parts_.queues.cpu()](std::function<void()> work) {
            queue.Post(std::move(work), {"consumer groups"});
          }};
  auto shard = std::make_shared<GroupShard>(settings_, std::move(find_partition),
                                            std::move(sources), parts_.clock);
  shard->AddType<StreamsGroupType>(StreamsGroupSources{
      .topics = [this] { return MakeGroupTopics(parts_.metadata.image()); },
      .config =
          [this](const std::string& group) {
            return ResolveStreamsGroupConfig(parts_.config, *parts_.metadata.image(), group);
          }});
  shard->AddType<ShareGroupType>(ShareGroupSources{
      .topics = [this] { return MakeGroupTopics(parts_.metadata.image()); },
      .settings =
          [this](const std::string& group) {
            return ResolveShareMembershipConfig(parts_.config, *parts_.metadata.image(), group);
          },
      .persister = parts_.share_persister,
      .resolve_starts = parts_.resolve_share_starts});
  shard->set_alarms(runtime_->MakeAlarm(shard), runtime_->MakeAlarm(shard));
  return shard;
}

ConsumerGroupSettings GroupCoordinator::ConsumerSettings(const std::string& group) const {
  const ConsumerGroupConfig config =
      ResolveConsumerGroupConfig(parts_.config, *parts_.metadata.image(), group);
  return {.session_timeout = config.session_timeout,
          .heartbeat_interval = config.heartbeat_interval,
          .assignment_interval = config.assignment_interval,
          .size_max = parts_.config.group_consumer_max_size,
          .assignors = assignors_};
}

// --- routing ---

std::optional<PartitionId> GroupCoordinator::PartitionOf(const std::string& group) const {
  return runtime_->PartitionOf(group);
}

GroupCoordinator::Route GroupCoordinator::RouteTo(const std::string& group, GroupName rule) const {
  const bool is_valid = group.size() <= kGroupNameBytesMax &&
                        (rule == GroupName::kMayBeEmpty || !group.empty()) &&
                        (rule != GroupName::kJoinable || group != kUpstreamGroup);
  if (!is_valid) return {ErrorCode::kInvalidGroupId, nullptr};
  std::shared_ptr<GroupShard> shard = runtime_->ShardOf(group);
  if (shard == nullptr) return {ErrorCode::kNotCoordinator, nullptr};
  return {ErrorCode::kNone, std::move(shard)};
}

// --- members ---

void GroupCoordinator::Join(const std::string& group, JoinRequest request,
                            Answer<JoinResult> answer) {
  Route route = RouteTo(group, GroupName::kJoinable);
  const bool timeout_is_valid =
      request.session_timeout >= parts_.config.group_min_session_timeout &&
      request.session_timeout <= parts_.config.group_max_session_timeout;
  if (route.error != ErrorCode::kInvalidGroupId && !timeout_is_valid) {
    route.error = ErrorCode::kInvalidSessionTimeout;
  }
  if (route.error != ErrorCode::kNone) return answer(JoinError(route.error, request));
  route.shard->Join(group, std::move(request), std::move(answer));
}

void GroupCoordinator::Sync(const std::string& group, const SyncRequest& request,
                            Answer<SyncResult> answer) {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error != ErrorCode::kNone) return answer(ErrorResult<SyncResult>(route.error));
  route.shard->Sync(group, request, std::move(answer));
}

void GroupCoordinator::Heartbeat(const std::string& group, const GenerationIdentity& caller,
                                 Answer<ErrorCode> answer) {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error != ErrorCode::kNone) {
    answer(route.error);
    return;
  }
  route.shard->Heartbeat(group, caller, std::move(answer));
}

void GroupCoordinator::Leave(const std::string& group, const std::vector<MemberIdentity>& members,
                             Answer<LeaveResult> answer) {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error != ErrorCode::kNone) {
    answer({.error = route.error, .members = {}});
    return;
  }
  route.shard->Leave(group, members, std::move(answer));
}

void GroupCoordinator::ConsumerHeartbeat(const std::string& group,
                                         const ConsumerHeartbeatRequest& request,
                                         Answer<ConsumerHeartbeatResult> answer) {
  const Route route = RouteTo(group, GroupName::kJoinable);
  ConsumerHeartbeatResult refusal;
  refusal.error = route.error;
  if (const std::optional<std::string> why = WhyNoAssignor(assignors_, request.server_assignor)) {
    refusal.error = ErrorCode::kUnsupportedAssignor;
    refusal.error_message = *why;
  }
  if (refusal.error != ErrorCode::kNone) {
    answer(std::move(refusal));
    return;
  }
  route.shard->ConsumerHeartbeat(group, request, std::move(answer));
}

ConsumerGroupDescription GroupCoordinator::DescribeConsumerGroup(const std::string& group) const {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error == ErrorCode::kNone) return route.shard->DescribeConsumerGroup(group);
  return ErrorResult<ConsumerGroupDescription>(route.error);
}

GroupDescription GroupCoordinator::Describe(const std::string& group) const {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error == ErrorCode::kNone) return route.shard->Describe(group);
  return ErrorResult<GroupDescription>(route.error);
}

void GroupCoordinator::StreamsHeartbeat(const StreamsHeartbeatRequest& request,
                                        Answer<StreamsHeartbeatResult> answer) {
  const Route route = RouteTo(request.fields.group_id, GroupName::kJoinable);
  const auto heartbeat = [&](GroupShard::State& state, Deliveries& out) {
    state.groups.type<StreamsGroupType>().Heartbeat(request, std::move(answer), out);
  };
  const ErrorCode error = route.shard != nullptr ? route.shard->Write(heartbeat) : route.error;
  if (error != ErrorCode::kNone) answer(ErrorResult<StreamsHeartbeatResult>(error));
}

StreamsGroupDescription GroupCoordinator::DescribeStreamsGroup(const std::string& group) const {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error != ErrorCode::kNone) return ErrorResult<StreamsGroupDescription>(route.error);
  return route.shard->Read([&](const GroupShard::State& state) {
    return state.groups.type<StreamsGroupType>().Describe(group);
  });
}

GroupList GroupCoordinator::List() const {
  GroupList list;
  for (const auto& shard : runtime_->Shards()) {
    GroupList part = shard->List();
    // A shard that is led elsewhere is listed there.
    if (part.error != ErrorCode::kNone && part.error != ErrorCode::kNotCoordinator) {
      return {.error = part.error, .groups = {}};
    }
    std::ranges::move(part.groups, std::back_inserter(list.groups));
  }
  return list;
}

void GroupCoordinator::DeleteGroup(const std::string& group, Answer<ErrorCode> answer) {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error != ErrorCode::kNone) {
    answer(route.error);
    return;
  }
  // Without their cursors all records would be forwarded again.
  if (group == kUpstreamGroup && HasForwardedTopic(*parts_.metadata.image())) {
    return answer(ErrorCode::kNonEmptyGroup);
  }
  route.shard->DeleteGroup(group, std::move(answer));
}

// --- offsets ---

void GroupCoordinator::CommitOffsets(const std::string& group, CommitRequest request,
                                     Answer<std::vector<ErrorCode>> answer) {
  Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if ((request.transaction || request.is_copied) && group == kUpstreamGroup) {
    route.error = ErrorCode::kInvalidGroupId;
  }
  if (route.error != ErrorCode::kNone) {
    answer(std::vector<ErrorCode>(request.items.size(), route.error));
    return;
  }
  route.shard->Commit(group, request, std::move(answer));
}

void GroupCoordinator::EndTransaction(PartitionId partition, ProducerId producer,
                                      TransactionEnd end) {
  if (const auto shard = runtime_->ShardAt(partition)) shard->EndTransaction(producer, end);
}

FetchedOffsets GroupCoordinator::FetchOffsets(const std::string& group,
                                              const std::vector<TopicPartition>& wanted,
                                              const OffsetReader& reader) const {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error != ErrorCode::kNone) return {.error = route.error, .offsets = {}};
  return route.shard->Fetch(group, wanted, reader);
}

FetchedOffsets GroupCoordinator::FetchAllOffsets(const std::string& group,
                                                 const OffsetReader& reader) const {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error != ErrorCode::kNone) return {.error = route.error, .offsets = {}};
  return route.shard->FetchAll(group, reader);
}

void GroupCoordinator::DeleteOffsets(const std::string& group,
                                     const std::vector<TopicPartition>& partitions,
                                     Answer<OffsetDeleteResult> answer) {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error != ErrorCode::kNone) {
    answer({.error = route.error, .partitions = {}});
    return;
  }
  route.shard->DeleteOffsets(group, partitions, std::move(answer));
}

// --- share groups ---

void GroupCoordinator::ShareHeartbeat(const std::string& group,
                                      const ShareHeartbeatRequest& request,
                                      Answer<ShareHeartbeatResult> answer) {
  const Route route = RouteTo(group, GroupName::kJoinable);
  const auto event = [&](GroupShard::State& state, Deliveries& out) {
    state.groups.type<ShareGroupType>().Heartbeat(group, request, std::move(answer), out);
  };
  const ErrorCode error = route.shard != nullptr ? route.shard->Write(event) : route.error;
  if (error != ErrorCode::kNone) answer(ErrorResult<ShareHeartbeatResult>(error));
}

ShareGroupDescription GroupCoordinator::DescribeShareGroup(const std::string& group) const {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error != ErrorCode::kNone) return ErrorResult<ShareGroupDescription>(route.error);
  return route.shard->Read([&](const GroupShard::State& state) {
    return state.groups.type<ShareGroupType>().Describe(group);
  });
}

ShareGroupPartitions GroupCoordinator::SharePartitions(const std::string& group) const {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error != ErrorCode::kNone) return ErrorResult<ShareGroupPartitions>(route.error);
  return route.shard->Read([&](const GroupShard::State& state) {
    return state.groups.type<ShareGroupType>().Partitions(group);
  });
}

void GroupCoordinator::AlterShareOffsets(const std::string& group, const ShareStartOffsets& offsets,
                                         Answer<ShareOffsetsResult> answer) {
  const Route route = RouteTo(group, GroupName::kJoinable);
  const auto event = [&](GroupShard::State& state, Deliveries& out) {
    state.groups.type<ShareGroupType>().AlterOffsets(group, offsets, std::move(answer), out);
  };
  const ErrorCode error = route.shard != nullptr ? route.shard->Write(event) : route.error;
  if (error != ErrorCode::kNone) answer(ErrorResult<ShareOffsetsResult>(error));
}

void GroupCoordinator::DeleteShareOffsets(const std::string& group, const std::set<Uuid>& topics,
                                          Answer<ShareOffsetsResult> answer) {
  const Route route = RouteTo(group, GroupName::kJoinable);
  const auto event = [&](GroupShard::State& state, Deliveries& out) {
    state.groups.type<ShareGroupType>().DeleteOffsets(group, topics, std::move(answer), out);
  };
  const ErrorCode error = route.shard != nullptr ? route.shard->Write(event) : route.error;
  if (error != ErrorCode::kNone) answer(ErrorResult<ShareOffsetsResult>(error));
}

// --- metrics ---

CoordinatorMetrics GroupCoordinator::Metrics() const {
  CoordinatorMetrics metrics;
  metrics.groups.reserve(CountGroups());
  for (const auto& shard : runtime_->Shards()) shard->AddMetrics(metrics);
  return metrics;
}

std::vector<GroupPosition> GroupCoordinator::Positions(const std::string& group,
                                                       std::size_t positions_max) const {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error != ErrorCode::kNone) return {};
  return route.shard->Positions(group, positions_max);
}

void GroupCoordinator::WithActivity(const std::string& group,
                                    const std::function<void(GroupActivity&)>& use) {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error != ErrorCode::kNone) return;
  std::ignore = route.shard->Write([&](GroupShard::State& state, Deliveries&) {
    if (GroupEntry* const found = state.groups.Find(group)) {
      use(found->activity);
      MeasureGroup(*found);
    }
  });
}

std::size_t GroupCoordinator::CountGroups() const {
  std::size_t count = 0;
  for (const auto& shard : runtime_->Shards()) count += shard->CountGroups();
  return count;
}

std::size_t GroupCoordinator::CountOffsets(const std::string& group) const {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  return route.error == ErrorCode::kNone ? route.shard->CountOffsets(group) : 0;
}

bool GroupCoordinator::IsLoading() const { return runtime_->IsLoading(); }

}  // namespace gneiss::server

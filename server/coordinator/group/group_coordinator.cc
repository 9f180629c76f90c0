// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/group_coordinator.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "engine/api/partition_log.h"
#include "server/base/loops/storage_pool.h"
#include "server/config/group_config.h"
#include "server/coordinator/group/image_topics.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/coordinator/runtime/java_string.h"
#include "server/coordinator/runtime/loop_alarm.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kGroupNameBytesMax = 32'767;  // what the keys of the records can hold

ShardSettings SettingsOf(const BrokerConfig& config) {
  return {.group = {.initial_rebalance_delay = config.group_initial_rebalance_delay,
                    .size_max = config.group_max_size},
          .migration = config.group_consumer_migration_policy,
          .offsets_retention = config.offsets_retention,
          .offset_metadata_max = config.offset_metadata_max_bytes,
          .write_timeout = config.offsets_commit_timeout};
}

std::vector<const Assignor*> AssignorsOf(const BrokerConfig& config) {
  std::vector<const Assignor*> assignors;
  for (const std::string& name : config.group_consumer_assignors) {
    assignors.push_back(FindAssignor(name));
  }
  return assignors;
}

// Reads a partition of the offsets topic from its start to its end. Blocks.
Result<ReplayedGroups> ReadGroups(const engine::PartitionLog& log) {
  GroupReplay replay;
  GNEISS_RETURN_IF_ERROR(ForEachBatch(
      log, [&replay](const records::RecordBatchView& batch) { return replay.Add(batch); }));
  return replay.Take();
}

bool IsOrphan(const MetadataImage& image, const TopicPartition& tp, const CommittedOffset& offset) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(tp.topic);
  if (topic == nullptr) return true;
  return !offset.topic_id.IsZero() && offset.topic_id != topic->id;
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

// The partition of the offsets topic, if this broker leads it in that epoch.
PartitionPtr FindLed(const PartitionTable& partitions, PartitionId id, LeaderEpoch epoch) {
  PartitionPtr found = partitions.Find(kOffsetsTopic, id);
  return found != nullptr && found->leader_epoch == epoch ? found : nullptr;
}

}  // namespace

GroupCoordinator::GroupCoordinator(const Parts& parts)
    : parts_(parts),
      assignors_(AssignorsOf(parts.config)),
      settings_(SettingsOf(parts.config)),
      shards_(std::make_shared<const Shards>()) {}

GroupCoordinator::~GroupCoordinator() = default;

// --- start, stop, metadata ---

void GroupCoordinator::Start() {
  FollowOffsetsTopic(*parts_.metadata.image());
  parts_.metadata.Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    FollowMetadata(before, after);
  });
  expiry_alarm_ = std::make_unique<LoopAlarm>(parts_.timers, [this] {
    parts_.storage.Post([shards = shards()] {
      for (const auto& shard : shards->by_partition) shard->ExpireOffsets();
    });
    ScheduleExpiry();
  });
  ScheduleExpiry();
}

void GroupCoordinator::Stop() {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(stopped_, true)) return;
  }
  if (expiry_alarm_ != nullptr) expiry_alarm_->Cancel();
  for (const auto& shard : shards()->by_partition) {
    shard->Close(ErrorCode::kCoordinatorNotAvailable);
  }
}

void GroupCoordinator::ScheduleExpiry() {
  expiry_alarm_->WakeAt(parts_.clock.Now() + parts_.config.offsets_retention_check_interval);
}

void GroupCoordinator::FollowMetadata(const MetadataImage& before, const MetadataImage& after) {
  TopicNameSet deleted;
  for (const TopicChange& change : ChangedTopics(before, after)) {
    const bool is_deleted = change.after == nullptr;
    const std::string& name = is_deleted ? change.before->name : change.after->name;
    if (name == kOffsetsTopic) {
      FollowOffsetsTopic(after);
    } else if (is_deleted) {
      deleted.insert(name);
    }
  }
  if (deleted.empty()) return;
  for (const auto& shard : shards()->by_partition) shard->ForgetTopics(deleted);
}

// Makes the shards when the topic appears, and a new one whenever this broker begins to lead a
// partition of it, if only in another epoch: somebody else may have led in between.
void GroupCoordinator::FollowOffsetsTopic(const MetadataImage& image) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(kOffsetsTopic);
  const ShardsPtr before = shards();
  if (topic == nullptr && before->by_partition.empty()) return;
  ShardsPtr after = std::make_shared<const Shards>();
  if (topic != nullptr) {
    after = MakeShards(*topic, *before);
  } else {
    LOG(WARNING) << "the offsets topic was deleted, and with it all groups";
  }
  ReplaceShards(after);
  const auto has = [](const Shards& shards, std::size_t i, const auto& shard) {
    return i < shards.by_partition.size() && shards.by_partition[i] == shard;
  };
  for (std::size_t i = 0; i < before->by_partition.size(); ++i) {
    const std::shared_ptr<GroupShard>& shard = before->by_partition[i];
    if (!has(*after, i, shard)) shard->Close(ErrorCode::kNotCoordinator);
  }
  // Not before markers find them: one that came when the log had been read already would be lost,
  // and the offsets of its transaction would be pending for ever.
  for (std::size_t i = 0; i < after->by_partition.size(); ++i) {
    const std::shared_ptr<GroupShard>& shard = after->by_partition[i];
    if (!has(*before, i, shard) && shard->IsLoading()) {
      LoadShard(shard, PartitionId(static_cast<std::int32_t>(i)), after->epochs[i]);
    }
  }
}

void GroupCoordinator::ReplaceShards(ShardsPtr shards) {
  const MutexLock lock(mutex_);
  if (!stopped_) shards_ = std::move(shards);
}

GroupCoordinator::ShardsPtr GroupCoordinator::MakeShards(const TopicImage& topic,
                                                         const Shards& before) {
  const bool is_same = !before.by_partition.empty() && before.topic_id == topic.id;
  std::size_t count = topic.partitions.size();
  if (is_same && count != before.by_partition.size()) {
    LOG(WARNING) << "the offsets topic has got more partitions, which are not used until a restart";
    count = before.by_partition.size();
  }
  auto shards = std::make_shared<Shards>();
  shards->topic_id = topic.id;
  for (std::size_t i = 0; i < count; ++i) {
    const PartitionImage& partition = topic.partitions[i];
    const bool is_led = partition.leader == parts_.config.node_id;
    shards->epochs.push_back(is_led ? partition.leader_epoch : kNoLeaderEpoch);
    const bool is_kept = is_same && shards->epochs[i] == before.epochs[i];
    shards->by_partition.push_back(
        is_kept ? before.by_partition[i]
                : MakeShard(PartitionId(static_cast<std::int32_t>(i)), shards->epochs[i]));
  }
  return shards;
}

// One that is led elsewhere (kNoLeaderEpoch) is closed, and tells clients so. One that has data is
// to be loaded.
std::shared_ptr<GroupShard> GroupCoordinator::MakeShard(PartitionId partition, LeaderEpoch epoch) {
  auto find = [&partitions = parts_.partitions, partition, epoch] {
    return FindLed(partitions, partition, epoch);
  };
  const PartitionPtr found = find();
  ConsumerGroupSources sources{
      .topics = [&metadata = parts_.metadata] { return MakeGroupTopics(metadata.image()); },
      .settings = [this](const std::string& group) { return ConsumerSettings(group); },
      .post = [&storage =
                   parts_.storage](std::function<void()> work) { storage.Post(std::move(work)); }};
  auto shard =
      std::make_shared<GroupShard>(settings_, std::move(find), std::move(sources), parts_.clock);
  const auto alarm = [this, weak = std::weak_ptr<GroupShard>(shard)] {
    return std::make_unique<LoopAlarm>(parts_.timers, [weak] {
      if (const std::shared_ptr<GroupShard> alive = weak.lock()) alive->Tick();
    });
  };
  shard->set_alarms(alarm(), alarm());
  if (found == nullptr) {
    shard->Close(ErrorCode::kNotCoordinator);
  } else if (const engine::LogOffsets offsets = found->log->offsets();
             offsets.log_start == offsets.log_end) {
    shard->StartEmpty();
  }
  return shard;
}

void GroupCoordinator::LoadShard(const std::shared_ptr<GroupShard>& shard, PartitionId partition,
                                 LeaderEpoch epoch) {
  const PartitionPtr found = FindLed(parts_.partitions, partition, epoch);
  if (found == nullptr) return shard->Close(ErrorCode::kNotCoordinator);
  auto load = [shard, log = found->log, &metadata = parts_.metadata] {
    shard->Load([&log] { return ReadGroups(*log); },
                // The image of now, not of before the log was read: a topic may be made and
                // committed to in between.
                [&metadata](const TopicPartition& tp, const CommittedOffset& offset) {
                  return IsOrphan(*metadata.image(), tp, offset);
                });
  };
  WhenReplicated(*found->log, [&storage = parts_.storage, load = std::move(load)]() mutable {
    storage.Post(std::move(load));
  });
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

GroupCoordinator::ShardsPtr GroupCoordinator::shards() const {
  const MutexLock lock(mutex_);
  return shards_;
}

std::optional<PartitionId> GroupCoordinator::PartitionOf(const std::string& group) const {
  const ShardsPtr present = shards();
  if (present->by_partition.empty()) return std::nullopt;
  return PartitionId(
      CoordinatorPartition(group, static_cast<std::int32_t>(present->by_partition.size())));
}

GroupCoordinator::Route GroupCoordinator::RouteTo(const std::string& group, GroupName rule) const {
  const bool is_valid =
      group.size() <= kGroupNameBytesMax && (rule == GroupName::kMayBeEmpty || !group.empty());
  if (!is_valid) return {ErrorCode::kInvalidGroupId, nullptr};
  const ShardsPtr present = shards();
  if (present->by_partition.empty()) return {ErrorCode::kNotCoordinator, nullptr};
  const std::int32_t partition =
      CoordinatorPartition(group, static_cast<std::int32_t>(present->by_partition.size()));
  return {ErrorCode::kNone, present->by_partition[static_cast<std::size_t>(partition)]};
}

// --- members ---

void GroupCoordinator::Join(const std::string& group, JoinRequest request,
                            Answer<JoinResult> answer) {
  Route route = RouteTo(group, GroupName::kNotEmpty);
  const bool timeout_is_valid =
      request.session_timeout >= parts_.config.group_min_session_timeout &&
      request.session_timeout <= parts_.config.group_max_session_timeout;
  if (route.error != ErrorCode::kInvalidGroupId && !timeout_is_valid) {
    route.error = ErrorCode::kInvalidSessionTimeout;
  }
  if (route.error != ErrorCode::kNone) {
    JoinResult result;
    result.error = route.error;
    result.member_id = request.identity.member_id;
    answer(std::move(result));
    return;
  }
  route.shard->Join(group, std::move(request), std::move(answer));
}

void GroupCoordinator::Sync(const std::string& group, const SyncRequest& request,
                            Answer<SyncResult> answer) {
  const Route route = RouteTo(group, GroupName::kNotEmpty);
  if (route.error != ErrorCode::kNone) {
    SyncResult result;
    result.error = route.error;
    answer(std::move(result));
    return;
  }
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
  const Route route = RouteTo(group, GroupName::kNotEmpty);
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
  ConsumerGroupDescription description;
  description.error = route.error;
  return description;
}

GroupDescription GroupCoordinator::Describe(const std::string& group) const {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error == ErrorCode::kNone) return route.shard->Describe(group);
  GroupDescription description;
  description.error = route.error;
  return description;
}

GroupList GroupCoordinator::List() const {
  GroupList list;
  for (const auto& shard : shards()->by_partition) {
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
  route.shard->DeleteGroup(group, std::move(answer));
}

// --- offsets ---

void GroupCoordinator::CommitOffsets(const std::string& group, CommitRequest request,
                                     Answer<std::vector<ErrorCode>> answer) {
  const Route route = RouteTo(group, GroupName::kMayBeEmpty);
  if (route.error != ErrorCode::kNone) {
    answer(std::vector<ErrorCode>(request.items.size(), route.error));
    return;
  }
  route.shard->Commit(group, std::move(request), std::move(answer));
}

void GroupCoordinator::EndTransaction(PartitionId partition, ProducerId producer,
                                      TransactionEnd end) {
  const ShardsPtr present = shards();
  const auto index = static_cast<std::size_t>(partition.value());
  if (index < present->by_partition.size()) {
    present->by_partition[index]->EndTransaction(producer, end);
  }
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

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/broker/join/join_cluster.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "engine/rebind/rebind.h"
#include "protocol/base/backoff.h"
#include "protocol/error_codes.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "server/base/limits.h"
#include "server/base/text.h"
#include "server/broker/join/group_move.h"
#include "server/broker/join/own_retention.h"
#include "server/cluster/controller/create_topics_plan.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/link_configs.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/controller/topic_clone.h"
#include "server/cluster/member/clean_stop.h"
#include "server/cluster/member/cluster_member.h"
#include "server/config/config_change.h"
#include "server/config/copied_configs.h"
#include "server/config/effective_config.h"
#include "server/config/event_topics.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/schema_ids_config.h"
#include "server/net/client/active_controller.h"
#include "server/net/client/calls/create_topics.h"
#include "server/net/client/controller_channel.h"

// A controller chooses the ids of topics, and lets only brokers that serve have partitions. So:
//
//  1. The data are looked through, and the controllers are asked whether they would take them.
//  2. The broker registers, and makes each of its topics in the cluster, with itself as the only
//     replica. Nobody reaches it yet.
//  3. It takes blocks of producer ids until they are beyond its own. Else a new producer would get
//     the id of an old one, and its records would pass for duplicates.
//  4. It leaves again, and gives the partitions to the new topics (engine/rebind).
//
// What is done is on record (join_state.h), so the same command goes on after a crash.

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using Step = JoinState::Step;

constexpr milliseconds kUnfencedMax{30'000};
constexpr milliseconds kJoinCallMax{30'000};
// A controller takes 10'000 records in one change, and each partition is one.
constexpr std::size_t kPartitionsPerCall = 2000;

std::unexpected<Error> CannotJoin(std::string sentence) {
  return Fail(Errc::kInvalidArgument, std::move(sentence));
}

bool IsAlone(engine::MetadataLog& log) {
  return log.GetProperty(kClusterIdProperty) && !log.GetProperty(kNodeIdProperty);
}

// Those that groups and transactions live in are the cluster's own.
std::vector<std::shared_ptr<const TopicImage>> TopicsToMove(const MetadataImage& image) {
  std::vector<std::shared_ptr<const TopicImage>> topics;
  for (const auto& [name, topic] : image.topics()) {
    if (!IsInternalTopic(name)) topics.push_back(topic);
  }
  return topics;
}

class Joining {
 public:
  explicit Joining(const JoinOptions& options)
      : options_(options),
        self_(options.config.node_id),
        quorum_(options.config.quorum->servers, options.controllers, options.config.quorum->voters),
        channel_(quorum_, options.controllers) {}

  Status Run();

 private:
  Status MakeTopics();
  Status CheckData() const;
  Status CheckCluster(const std::string& cluster_id, const MetadataImage& cluster);
  Status CheckInternalTopics(const MetadataImage& cluster) const;
  Status CheckGroupTopics(const MetadataImage& cluster) const;
  Status CheckGroupTopic(const MetadataImage& cluster, const char* name, const char* setting,
                         std::int16_t wanted) const;
  Status CheckSettings(const MetadataImage& cluster);
  Status ValidateTopics(const client::CreateTopics& request);
  Status MapTopics(const MetadataImage& cluster);
  Status CopyLink(const std::string& topic, const MetadataImage& cluster);
  Status CopyGroupConfigs(const MetadataImage& cluster, bool validate_only = false);
  Status CopySchemaIds();
  Status Create(const client::CreateTopics& request);
  client::CreateTopics::Topic RequestFor(const TopicImage& topic, const ConfigMap& retention,
                                         const MetadataImage& cluster) const;
  Status TakeProducerIds(std::int64_t broker_epoch);
  void TellWhatStays() const;
  Status MoveData() const;

  const JoinOptions& options_;
  const BrokerId self_;
  ActiveController quorum_;
  ControllerChannel channel_;
  std::unique_ptr<engine::Engine> engine_;
  MetadataImagePtr local_;  // of the broker as it ran alone
  JoinState state_;
};

Status Joining::Run() {
  GNEISS_ASSIGN_OR_RETURN(engine_, engine::Engine::Open(options_.engine));
  GNEISS_ASSIGN_OR_RETURN(state_, ReadJoinState(engine_->metadata_log()));
  Status made;
  if (IsAlone(engine_->metadata_log()) && state_.step != Step::kMoveData) made = MakeTopics();
  // In order: what lies in segments could not be given away.
  const Status closed = engine_->Close();
  engine_.reset();
  GNEISS_RETURN_IF_ERROR(made);
  GNEISS_RETURN_IF_ERROR(closed);
  return state_.step == Step::kMoveData ? MoveData() : Status();
}

Status Joining::MakeTopics() {
  engine::MetadataLog& log = engine_->metadata_log();
  GNEISS_ASSIGN_OR_RETURN(const MetadataSnapshots::Replayed replayed, ReplayLog(log));
  local_ = replayed.image;
  if (state_.step == Step::kNone) {
    GNEISS_RETURN_IF_ERROR(CheckIsNotBeingRestored(log));
    GNEISS_RETURN_IF_ERROR(CheckHasNoTieredTopics(*local_));
    GNEISS_RETURN_IF_ERROR(CheckData());
    // Before any step is recorded: a join that is resumed does not open the partitions.
    GNEISS_RETURN_IF_ERROR(engine_->FlushSegments());
  }
  GNEISS_ASSIGN_OR_RETURN(
      const std::unique_ptr<ClusterMember> member,
      ClusterMember::Join({.config = options_.config,
                           .log = log,
                           .listeners = options_.listeners,
                           .peers = options_.controllers,
                           .admit =
                               [this](const std::string& id, const MetadataImage& cluster) {
                                 quorum_.set_cluster_id(id);
                                 return CheckCluster(id, cluster);
                               },
                           .to_brokers = options_.brokers}));
  member->Start();
  if (!member->WaitUntilServing(kUnfencedMax)) {
    return Fail(Errc::kTimedOut, "the broker is still fenced: see the controllers' log");
  }
  GNEISS_RETURN_IF_ERROR(MapTopics(*member->image()));
  GNEISS_RETURN_IF_ERROR(CopyGroupConfigs(*member->image()));
  GNEISS_RETURN_IF_ERROR(CopySchemaIds());
  GNEISS_RETURN_IF_ERROR(TakeProducerIds(member->broker_epoch()));
  state_.step = Step::kMoveData;
  state_.broker_epoch = member->broker_epoch();
  GNEISS_RETURN_IF_ERROR(WriteJoinState(log, state_));
  member->Leave(limits::kLeaveMax);
  return {};
}

// ---- Before anything changes ----

Status Joining::CheckData() const {
  for (const auto& [name, topic] : local_->topics()) {
    if (ReadTopicLink(*local_, name).IsForward()) {
      return CannotJoin("topic " + name +
                        " is forwarded upstream: wait until group gneiss.upstream has no lag, then "
                        "delete the topic or set gneiss.upstream=none on it");
    }
    std::vector<engine::Engine::PartitionToOpen> partitions;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      partitions.push_back({.tp = {name, PartitionId(static_cast<std::int32_t>(i))},
                            .topic_id = topic->id,
                            .config = kKeepRecords});
    }
    const auto opened = engine_->OpenPartitions(partitions);
    for (std::size_t i = 0; i < opened.size(); ++i) {
      const std::string partition = partitions[i].tp.ToString();
      if (!opened[i]) return CannotJoin(partition + " is offline: " + opened[i].error().detail);
      const engine::LogOffsets offsets = (*opened[i])->offsets();
      if (offsets.last_stable == offsets.high_watermark) continue;
      return CannotJoin("a transaction is open in " + partition +
                        ": start the broker as it was before, and let it end");
    }
  }
  return {};
}

// What the cluster says to it, before it hears of this broker.
Status Joining::CheckCluster(const std::string& cluster_id, const MetadataImage& cluster) {
  GNEISS_RETURN_IF_ERROR(CheckInternalTopics(cluster));
  if (state_.step == Step::kMakeTopics) {
    if (state_.cluster_id == cluster_id && state_.node == self_) return {};
    return CannotJoin("the data are being migrated to node " + std::to_string(state_.node.value()) +
                      " of cluster " + state_.cluster_id +
                      ": correct node.id or controller.quorum.bootstrap.servers");
  }
  if (cluster.brokers().contains(self_)) {
    return CannotJoin("node.id=" + std::to_string(self_.value()) +
                      " is in use by a broker of the cluster: give this one a unique id");
  }
  for (const auto& topic : TopicsToMove(*local_)) {
    if (cluster.FindTopic(topic->name) == nullptr) continue;
    return CannotJoin("the cluster has a topic " + topic->name +
                      " already: delete it there, or on this broker before it joins");
  }
  GNEISS_RETURN_IF_ERROR(CheckGroupTopics(cluster));
  GNEISS_RETURN_IF_ERROR(CheckSettings(cluster));
  GNEISS_RETURN_IF_ERROR(CopyGroupConfigs(cluster, /*validate_only=*/true));
  state_ = {.step = Step::kMakeTopics, .cluster_id = cluster_id, .node = self_};
  return WriteJoinState(engine_->metadata_log(), state_);
}

// A broker that has left the cluster has its topics of that time, by the same ids: the old logs
// would pass for those of the cluster.
Status Joining::CheckInternalTopics(const MetadataImage& cluster) const {
  for (const auto& [name, topic] : local_->topics()) {
    if (!IsInternalTopic(name) || cluster.FindTopic(topic->id) == nullptr) continue;
    return CannotJoin("this broker was part of the cluster, and both still have the same " + name +
                      ": delete that topic there, or on this broker before it joins");
  }
  return {};
}

// The offsets of groups would have nowhere to go.
Status Joining::CheckGroupTopics(const MetadataImage& cluster) const {
  if (local_->FindTopic(kShareStateTopic) != nullptr &&
      cluster.FeatureLevel(kShareVersionFeature) == 0) {
    return CannotJoin(
        "this broker has share groups and the cluster has share.version 0: upgrade that feature "
        "with kafka-features, or delete __share_group_state here");
  }
  GNEISS_RETURN_IF_ERROR(CheckGroupTopic(cluster, kOffsetsTopic, "offsets.topic.replication.factor",
                                         options_.config.offsets_topic_replication_factor));
  return CheckGroupTopic(cluster, kShareStateTopic,
                         "share.coordinator.state.topic.replication.factor",
                         options_.config.share_state_topic_replication_factor);
}

Status Joining::CheckGroupTopic(const MetadataImage& cluster, const char* name, const char* setting,
                                std::int16_t wanted) const {
  if (local_->FindTopic(name) == nullptr) return {};
  if (const auto topic = cluster.FindTopic(name)) {
    const bool is_led = std::ranges::all_of(
        topic->partitions, [](const PartitionImage& one) { return one.leader >= BrokerId(0); });
    if (is_led) return {};
    return CannotJoin(std::string(name) +
                      " has partitions without a leader in the cluster: start the brokers that "
                      "have them, or delete the topic there");
  }
  const auto others = std::ranges::count_if(
      cluster.brokers(), [](const auto& broker) { return !broker.second.fenced; });
  const bool is_stated = options_.config.static_values.contains(setting);
  if (others + 1 >= wanted || (!is_stated && HasDefaultReplication(cluster))) return {};
  return CannotJoin(std::string(setting) + "=" + std::to_string(wanted) +
                    " needs as many brokers, and with this one there are " +
                    std::to_string(others + 1) + ": start the others first, or set it lower");
}

// The controllers know best which settings they know.
Status Joining::CheckSettings(const MetadataImage& cluster) {
  const ConfigMap retention = OwnRetention(options_.config, *local_, cluster);
  client::CreateTopics request;
  request.validate_only = true;
  for (const auto& topic : TopicsToMove(*local_)) {
    client::CreateTopics::Topic one = RequestFor(*topic, retention, cluster);
    one.assignments.clear();  // to a broker that they do not know
    one.num_partitions = 1;
    one.replication_factor = 1;
    request.topics.push_back(std::move(one));
  }
  if (request.topics.empty()) return {};
  // A sole voter that has just started its quorum is fenced, and has not registered its features.
  const bool may_change =
      std::ranges::any_of(cluster.brokers(), [](const auto& one) { return one.second.fenced; });
  const TimePoint deadline = Clock::System().Now() + std::chrono::seconds(may_change ? 10 : 0);
  for (Backoff backoff(std::chrono::milliseconds(100), std::chrono::milliseconds(1000));;) {
    Status accepted = ValidateTopics(request);
    if (accepted || !may_change || !backoff.Sleep(deadline)) return accepted;
  }
}

Status Joining::ValidateTopics(const client::CreateTopics& request) {
  GNEISS_ASSIGN_OR_RETURN(const auto response, channel_.Call(request, kJoinCallMax));
  for (const auto& topic : response) {
    const ErrorCode code = protocol::ErrorCodeFromWire(topic.error_code);
    // There may be no broker that could have a partition.
    if (code == ErrorCode::kNone || code == ErrorCode::kInvalidReplicationFactor) continue;
    return CannotJoin("the cluster rejects topic " + topic.name + ": " +
                      topic.error_message.value_or(std::string(ToString(code))));
  }
  return {};
}

// ---- In the cluster ----

client::CreateTopics::Topic Joining::RequestFor(const TopicImage& topic, const ConfigMap& retention,
                                                const MetadataImage& cluster) const {
  client::CreateTopics::Topic request{topic.name};
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    request.assignments.push_back({static_cast<std::int32_t>(i), {self_.value()}});
  }
  ConfigMap settings = local_->Configs(ConfigResourceType::kTopic, topic.name);
  // Its one replica here was no choice.
  settings.try_emplace(kReplicationConfig, kUnconfirmedReplication);
  if (!HasDefaultReplication(cluster)) settings.erase(kReplicationConfig);
  if (!KnowsAutoCreatedConfig(cluster)) settings.erase(kAutoCreatedConfig);
  for (const auto& inherited : retention) {
    if (!EventTopicDefault(settings, inherited.first)) settings.insert(inherited);  // its own win
  }
  // As a new conditional topic it would not inherit compaction, and its retention.ms would apply.
  const TopicConfig effective = ResolveTopicConfig(options_.config, cluster, settings);
  if (OverridesThatKeepEvents(settings, effective).contains("cleanup.policy"))
    settings["cleanup.policy"] = effective.cleanup_delete ? "compact,delete" : "compact";
  for (const auto& [name, value] : settings) {
    // Where a clone came from is nobody else's business.
    if (name == kCloneSourceConfig || name == kCloneAtConfig) continue;
    if (IsTopicLinkConfig(name)) continue;  // see CopyLink
    const bool is_of_backup = ScopeOfTopicConfig(name) == ConfigScope::kBackup;
    if (is_of_backup && !(HasRemoteOwner(cluster) && HasTieredStorage(options_.config))) {
      LOG(WARNING) << "joining: the cluster has no bucket, so " << name
                   << " is left out topic=" << topic.name;
      continue;
    }
    if (!is_of_backup && name.starts_with("gneiss.remote.")) continue;  // of the old bucket
    request.configs.push_back({name, value});
  }
  return request;
}

// Makes the topics that are not there yet, and notes their ids.
Status Joining::MapTopics(const MetadataImage& cluster) {
  const ConfigMap retention = OwnRetention(options_.config, *local_, cluster);
  client::CreateTopics request;
  std::size_t partitions = 0;
  for (const auto& topic : TopicsToMove(*local_)) {
    const auto made = cluster.FindTopic(topic->name);
    if (made != nullptr) {
      const bool is_ours =
          made->partitions.size() == topic->partitions.size() &&
          std::ranges::all_of(made->partitions, [this](const PartitionImage& partition) {
            // The controller may have begun to add replicas.
            return partition.replicas.front() == self_ && SettledReplicas(partition) == 1;
          });
      if (!is_ours) {
        return CannotJoin("another client has created topic " + topic->name +
                          " in the cluster meanwhile: delete it there, and repeat the command");
      }
      state_.topics[topic->id] = made->id;
      continue;
    }
    GNEISS_RETURN_IF_ERROR(CopyLink(topic->name, cluster));
    request.topics.push_back(RequestFor(*topic, retention, cluster));
    partitions += topic->partitions.size();
    if (partitions < kPartitionsPerCall) continue;
    GNEISS_RETURN_IF_ERROR(Create(std::exchange(request, {})));
    partitions = 0;
  }
  return request.topics.empty() ? Status() : Create(request);
}

// As aliases, which every controller accepts.
Status Joining::CopyLink(const std::string& topic, const MetadataImage& cluster) {
  const ConfigMap& configs = local_->Configs(ConfigResourceType::kTopic, topic);
  if (!configs.contains(kUpstreamModeConfig) && !HasLinkAliases(cluster, topic)) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          channel_.Call<protocol::IncrementalAlterConfigsResponse>(
                              LinkAliasRequest(topic, configs), kJoinCallMax));
  for (const auto& result : response.responses) {
    if (result.error_code == 0) continue;
    return CannotJoin("the cluster rejects gneiss.upstream of topic " + topic + ": " +
                      std::string(ToString(protocol::ErrorCodeFromWire(result.error_code))));
  }
  return {};
}

Status Joining::CopyGroupConfigs(const MetadataImage& cluster, bool validate_only) {
  for (const auto& [resource, configs] : local_->all_configs()) {
    const auto& [type, group] = resource;
    if (type != ConfigResourceType::kGroup) continue;
    for (const auto& [name, value] : configs) {
      if (cluster.Configs(type, group).contains(name)) continue;
      protocol::IncrementalAlterConfigsRequest request;
      request.validate_only = validate_only;
      request.resources.push_back({std::to_underlying(type), group, {}});
      request.resources.back().configs.push_back(
          {name, static_cast<std::int8_t>(ConfigOp::kSet), value});
      GNEISS_ASSIGN_OR_RETURN(
          const auto response,
          channel_.Call<protocol::IncrementalAlterConfigsResponse>(request, kJoinCallMax));
      if (response.responses.empty() || response.responses.front().error_code == 0) continue;
      return CannotJoin("the cluster rejects " + name + " of group " + Quotable(group) + " (" +
                        response.responses.front().error_message.value_or("") +
                        "): change or delete it on this broker first");
    }
  }
  return {};
}

// The names get the old cluster id, since a broker of the cluster may have the old node id.
Status Joining::CopySchemaIds() {
  const std::string suffix =
      "." + engine_->metadata_log().GetProperty(kClusterIdProperty).value_or("");
  for (const auto& [name, value] : local_->Configs(ConfigResourceType::kBroker, "")) {
    if (!IsSchemaIdsConfig(name)) continue;
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({std::to_underlying(ConfigResourceType::kBroker), "", {}});
    request.resources.back().configs.push_back(
        {name + suffix, static_cast<std::int8_t>(ConfigOp::kSet), value});
    GNEISS_ASSIGN_OR_RETURN(
        const auto response,
        channel_.Call<protocol::IncrementalAlterConfigsResponse>(request, kJoinCallMax));
    if (response.responses.empty() || response.responses.front().error_code == 0) continue;
    LOG(WARNING) << "joining: the cluster rejects the highest schema ids, so those of lost schemas "
                    "may be reused error="
                 << response.responses.front().error_message.value_or("");
  }
  return {};
}

Status Joining::Create(const client::CreateTopics& request) {
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          channel_.Call(request, kJoinCallMax, ControllerChannel::Repeat::kNo));
  for (const auto& made : response) {
    if (made.error_code != 0) {
      const ErrorCode code = protocol::ErrorCodeFromWire(made.error_code);
      return CannotJoin("topic " + made.name + " cannot be created in the cluster: " +
                        made.error_message.value_or(std::string(ToString(code))));
    }
    const auto topic = local_->FindTopic(made.name);
    if (topic == nullptr || made.topic_id.IsZero()) {
      return CannotJoin("the controllers do not report which id topic " + made.name + " has");
    }
    state_.topics[topic->id] = made.topic_id;
  }
  LOG(INFO) << "joining: topics created in the cluster count=" << response.size();
  return {};
}

Status Joining::TakeProducerIds(std::int64_t broker_epoch) {
  const std::int64_t end = local_->next_producer_id();
  protocol::AllocateProducerIdsRequest request;
  request.broker_id = self_.value();
  request.broker_epoch = broker_epoch;
  std::int64_t from = 0, until = 0;
  while (until < end) {
    GNEISS_ASSIGN_OR_RETURN(const auto block, channel_.Call<protocol::AllocateProducerIdsResponse>(
                                                  request, kJoinCallMax));
    if (block.error_code != 0 || block.producer_id_len <= 0) {
      return CannotJoin("cannot allocate producer ids: " +
                        std::string(ToString(protocol::ErrorCodeFromWire(block.error_code))));
    }
    // What lies between was given to others.
    if (block.producer_id_start != until) from = block.producer_id_start;
    until = block.producer_id_start + block.producer_id_len;
  }
  state_.producers_from = ProducerId(from);
  return {};
}

// ---- Out of it again ----

void Joining::TellWhatStays() const {
  std::size_t acls = 0;
  local_->acls().VisitAll([&](const auto&, const auto& entries) { acls += entries.size(); });
  const std::size_t users = local_->scram_credentials().size();
  const std::size_t quotas = local_->client_quotas().size();
  if (acls + users + quotas == 0) return;
  LOG(WARNING)
      << "joining: ACLs, SCRAM credentials and quotas must be re-created in the cluster acls="
      << acls << " scram_credentials=" << users << " quotas=" << quotas;
}

Status Joining::MoveData() const {
  if (local_ != nullptr) TellWhatStays();
  JoinState done = state_;
  done.step = Step::kMoveGroups;
  done.topics.clear();
  const std::map<std::string, std::string> of_join = PropertiesOf(done);
  std::map<std::string, std::optional<std::string>> properties(of_join.begin(), of_join.end());
  properties[kNodeIdProperty] = std::to_string(state_.node.value());
  properties[kClusterIdProperty] = state_.cluster_id;
  GNEISS_RETURN_IF_ERROR(engine::Rebind({.data_dirs = options_.engine.data_dirs,
                                         .metadata_dir = options_.engine.metadata_dir,
                                         .topics = state_.topics,
                                         .producers_from = state_.producers_from,
                                         .properties = std::move(properties)}));
  LOG(INFO) << "joining: the data belong to cluster " << state_.cluster_id
            << " topics=" << state_.topics.size();
  // The next registration may say that nothing was lost since this one.
  return NoteCleanStop(options_.config.log_dirs, state_.broker_epoch);
}

}  // namespace

Status JoinCluster(const JoinOptions& options) { return Joining(options).Run(); }

}  // namespace gneiss::server

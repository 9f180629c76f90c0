// SPDX-License-Identifier: Apache-2.0
#include "server/registry/service/schemas_topic.h"

#include <algorithm>
#include <future>
#include <string>

#include <glog/logging.h>

#include "protocol/messages/create_topics.h"
#include "server/base/loops/block_on.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/internal_topics.h"
#include "server/cluster/member/peer_calls.h"
#include "server/config/effective_config.h"
#include "server/config/replication_defaults.h"
#include "server/metadata/default_replication.h"
#include "server/net/dispatch/broker.h"
#include "server/registry/service/schemas_leader.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kSyncSchemasTimeout{3};

Result<SchemasLeader::Response> SyncSchemasWithPeer(PeerCalls& peers, BrokerId leader,
                                                    SchemasLeader::Request request) {
  std::promise<Result<SchemasLeader::Response>> promise;
  auto future = promise.get_future();
  peers.Send<SchemasLeader::Response>(
      leader, std::move(request),
      [done = std::move(promise)](Result<SchemasLeader::Response> response) mutable {
        done.set_value(std::move(response));
      });
  const std::string name =
      "broker " + std::to_string(leader.value()) + ", which leads the schemas topic, ";
  if (future.wait_for(kSyncSchemasTimeout) != std::future_status::ready) {
    return Fail(Errc::kTimedOut, name + "does not respond");
  }
  Result<SchemasLeader::Response> response = future.get();
  if (response) return response;
  const bool is_foreign = response.error().code == Errc::kUnsupportedVersion;
  return Fail(Errc::kNotLeader,
              name + (is_foreign ? "does not support the Schema Registry" : "cannot be reached"));
}

Errc SyncSchemasErrc(ErrorCode code) {
  if (code == ErrorCode::kOffsetOutOfRange) return Errc::kOutOfRange;
  if (code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge)
    return Errc::kMessageTooLarge;
  if (code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kFencedLeaderEpoch)
    return Errc::kNotLeader;
  return Errc::kStorage;
}

}  // namespace

Uuid SchemasTopic::id() const {
  const auto topic = parts_.broker.metadata().image()->FindTopic(config().topic);
  return topic != nullptr ? topic->id : Uuid();
}

LeaderEpoch SchemasTopic::leader_epoch() const {
  const auto topic = parts_.broker.metadata().image()->FindTopic(config().topic);
  return topic == nullptr || topic->partitions.empty() ? kNoLeaderEpoch
                                                       : topic->partitions[0].leader_epoch;
}

bool SchemasTopic::HasEnoughBrokers() const {
  if (parts_.peers == nullptr) return true;
  const MetadataImagePtr image = parts_.broker.metadata().image();
  return std::ranges::count_if(image->brokers(), [](const auto& entry) {
           return !entry.second.fenced;
         }) >= config().replication_factor;
}

bool SchemasTopic::IsLocalEnd(const SchemasPosition& position) const {
  const PartitionPtr partition = parts_.broker.schemas_leader()->LedPartition(position.topic_id);
  return partition != nullptr && partition->log->offsets().last_stable == position.offset &&
         partition->log->EpochAt(position.offset - 1) == position.last_fetched_epoch;
}

Status SchemasTopic::CheckWritable() const {
  const MetadataImagePtr image = parts_.broker.metadata().image();
  const auto topic = image->FindTopic(config().topic);
  if (topic == nullptr) return {};
  const auto refuse = [&topic](const char* reason) {
    return Fail(Errc::kInvalidArgument, "topic " + topic->name + reason);
  };
  const TopicConfig settings = ResolveTopicConfig(
      parts_.broker.config(), *image, image->Configs(ConfigResourceType::kTopic, topic->name));
  if (topic->partitions.size() != 1) return refuse(" must have exactly one partition");
  if (settings.link.IsLinked()) return refuse(" is linked to the upstream cluster");
  if (settings.cleanup_delete && (settings.retention_ms >= 0 || settings.retention_bytes >= 0)) {
    return refuse(" must have cleanup.policy=compact, or retention would delete schemas");
  }
  return {};
}

Status SchemasTopic::Create() const {
  const MetadataImagePtr image = parts_.broker.metadata().image();
  const auto brokers = std::ssize(image->brokers());
  const auto replicas = static_cast<std::int16_t>(std::clamp<std::int64_t>(
      parts_.peers != nullptr ? brokers : 1, 1, config().replication_factor));
  protocol::CreateTopicsRequest::CreatableTopic topic{config().topic, 1, replicas, {}, {}};
  topic.configs = {{"cleanup.policy", "compact"}, {"unclean.leader.election.enable", "false"}};
  if (replicas >= 3) topic.configs.push_back({"min.insync.replicas", "2"});
  const bool may_grow = TakesReplicationConfig(parts_.broker.config(), *image);
  if (may_grow && replicas < config().replication_factor) {
    if (config().replication_factor == kDefaultReplicationFactor) topic.replication_factor = -1;
    topic.configs.push_back({kReplicationConfig, kAutoReplication});
  }
  const auto result = BlockOn(SubmitTopic(parts_.broker.controller(), std::move(topic)));
  const ErrorCode code = protocol::ErrorCodeFromWire(result.error_code);
  if (code == ErrorCode::kTopicAlreadyExists) return {};
  if (code != ErrorCode::kNone) {
    return Fail(Errc::kStorage, "cannot create topic " + config().topic + ": " +
                                    result.error_message.value_or(std::string(ToString(code))));
  }
  LOG_IF(WARNING, !may_grow && replicas < config().replication_factor)
      << "schema registry: too few brokers for the configured replication factor topic="
      << config().topic << " replicas=" << replicas;
  return {};
}

Result<protocol::SyncSchemasResponse> SchemasTopic::Sync(
    const SchemasPosition& position, const std::vector<registry::StoreRecord>& records) const {
  const auto topic = parts_.broker.metadata().image()->FindTopic(position.topic_id);
  if (topic == nullptr || topic->partitions.empty() || topic->partitions[0].leader.value() < 0) {
    return Fail(Errc::kNotLeader, "topic " + config().topic + " has no leader");
  }
  const PartitionImage& partition = topic->partitions[0];
  const BrokerId self = parts_.broker.config().node_id;
  SchemasLeader::Request request;
  request.broker_id = self.value();
  request.topic_id = position.topic_id;
  request.leader_epoch = partition.leader_epoch.value();
  request.offset = position.offset.value();
  request.last_fetched_epoch = position.last_fetched_epoch.value();
  for (const registry::StoreRecord& record : records) {
    request.records.emplace_back().key = SharedBytes::Own(std::string(record.key));
    request.records.back().value =
        record.value ? std::optional(SharedBytes::Own(std::string(*record.value))) : std::nullopt;
  }
  Result<SchemasLeader::Response> response =
      parts_.peers == nullptr || partition.leader == self
          ? parts_.broker.schemas_leader()->Sync(request)
          : SyncSchemasWithPeer(*parts_.peers, partition.leader, std::move(request));
  if (!response || response->error_code == 0) return response;
  const ErrorCode code = protocol::ErrorCodeFromWire(response->error_code);
  return Fail(SyncSchemasErrc(code),
              "topic " + config().topic + ": " + std::string(ToString(code)));
}

Result<SchemasTopic::Fetched> SchemasTopic::Fetch(const SchemasPosition& from) const {
  GNEISS_ASSIGN_OR_RETURN(SchemasLeader::Response response, Sync(from, {}));
  Fetched fetched{.batches = {},
                  .next = {from.topic_id, Offset(response.next_offset),
                           LeaderEpoch(response.last_fetched_epoch)},
                  .is_at_end = response.next_offset >= response.last_stable_offset,
                  .clean_offset = Offset(response.clean_offset)};
  for (auto& batch : response.batches) fetched.batches.push_back(std::move(batch.data));
  return fetched;
}

Result<SchemasTopic::Outcome> SchemasTopic::Append(
    const SchemasPosition& at, const std::vector<registry::StoreRecord>& records) const {
  GNEISS_RETURN_IF_ERROR(CheckWritable());
  const Result<SchemasLeader::Response> response = Sync(at, records);
  if (response) return response->appended ? Outcome::kAppended : Outcome::kRejected;
  const Errc code = response.error().code;
  if (code == Errc::kOutOfRange) return Outcome::kRejected;
  if (code == Errc::kNotLeader || code == Errc::kTimedOut) return Outcome::kUnknown;
  return std::unexpected(response.error());
}

void SchemasTopic::Stop() const {
  if (parts_.peers != nullptr) parts_.peers->Stop();
}

}  // namespace gneiss::server

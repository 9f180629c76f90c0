// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/internal_topics.h"

#include <utility>

#include "protocol/error_codes.h"
#include "server/base/internal_topic_names.h"
#include "server/config/replication_defaults.h"
#include "server/metadata/default_replication.h"

namespace gneiss::server {

namespace {

using Topic = protocol::CreateTopicsRequest::CreatableTopic;

Topic OffsetsTopic(const BrokerConfig& config) {
  Topic topic;
  topic.num_partitions = config.offsets_topic_num_partitions;
  topic.replication_factor = config.offsets_topic_replication_factor;
  topic.configs = {{"cleanup.policy", "compact"},
                   {"compression.type", "producer"},
                   {"segment.bytes", std::to_string(config.offsets_topic_segment_bytes)}};
  return topic;
}

Topic TransactionTopic(const BrokerConfig& config) {
  Topic topic;
  topic.num_partitions = config.transaction_topic_num_partitions;
  topic.replication_factor = config.transaction_topic_replication_factor;
  topic.configs = {{"cleanup.policy", "compact"},
                   {"compression.type", "uncompressed"},
                   {"min.insync.replicas", std::to_string(config.transaction_topic_min_isr)},
                   {"segment.bytes", std::to_string(config.transaction_topic_segment_bytes)},
                   {"unclean.leader.election.enable", "false"}};
  return topic;
}

// Never compacted: all updates of a share partition have the same key. The coordinator prunes it.
Topic ShareStateTopic(const BrokerConfig& config) {
  Topic topic;
  topic.num_partitions = config.share_state_topic_num_partitions;
  topic.replication_factor = config.share_state_topic_replication_factor;
  topic.configs = {{"cleanup.policy", "delete"},
                   {"compression.type", "producer"},
                   {"min.insync.replicas", std::to_string(config.share_state_topic_min_isr)},
                   {"retention.bytes", "-1"},  // else log.retention.bytes would delete state
                   {"retention.ms", "-1"},
                   {"segment.bytes", std::to_string(config.share_state_topic_segment_bytes)}};
  return topic;
}

void FitReplication(const BrokerConfig& config, const MetadataImage& image, Topic& topic) {
  if (!TakesReplicationConfig(config, image)) return;
  const InternalTopicSettings names = SettingsOfInternalTopic(config, topic.name).value();
  if (!config.quorum || !config.static_values.contains(names.replication_factor)) {
    topic.replication_factor = -1;
    topic.configs.push_back({kReplicationConfig, kAutoReplication});
  }
  // The cluster-wide value then applies, whose default follows the number of replicas.
  const bool may_lack_replicas = topic.replication_factor == -1
                                     ? std::ssize(image.brokers()) < kDefaultReplicationFactor
                                     : topic.replication_factor < kDefaultReplicationFactor;
  if (may_lack_replicas && !config.static_values.contains(names.min_isr))
    std::erase_if(topic.configs, [](const auto& one) { return one.name == kMinIsrConfig; });
}

}  // namespace

std::optional<Topic> InternalTopic(const BrokerConfig& config, const MetadataImage& image,
                                   std::string_view name) {
  std::optional<Topic> topic;
  if (name == kOffsetsTopic) topic = OffsetsTopic(config);
  if (name == kTransactionTopic) topic = TransactionTopic(config);
  if (name == kShareStateTopic) topic = ShareStateTopic(config);
  if (!topic) return std::nullopt;
  topic->name = std::string(name);
  FitReplication(config, image, *topic);
  return topic;
}

boost::asio::awaitable<protocol::CreateTopicsResponse::CreatableTopicResult> SubmitTopic(
    Controller& controller, protocol::CreateTopicsRequest::CreatableTopic topic) {
  protocol::CreateTopicsRequest request;
  request.topics.push_back(std::move(topic));
  auto response = co_await controller.Submit<protocol::CreateTopicsResponse>(ControllerRequest{},
                                                                             std::move(request));
  if (response.topics.empty()) {
    response.topics.emplace_back().error_code = ToWire(protocol::ErrorCode::kUnknownServerError);
  }
  co_return std::move(response.topics.front());
}

boost::asio::awaitable<Status> EnsureInternalTopic(Controller& controller,
                                                   const BrokerConfig& config,
                                                   MetadataImagePtr image, std::string name) {
  std::optional<Topic> topic = InternalTopic(config, *image, name);
  if (!topic) co_return Fail(Errc::kInvalidArgument, name + " is not an internal topic");
  const auto result = co_await SubmitTopic(controller, std::move(*topic));
  // Somebody else was faster: as good.
  const bool exists = result.error_code == ToWire(protocol::ErrorCode::kNone) ||
                      result.error_code == ToWire(protocol::ErrorCode::kTopicAlreadyExists);
  if (exists) co_return Status();
  co_return Fail(Errc::kInternal,
                 name + " could not be created: " + result.error_message.value_or(""));
}

}  // namespace gneiss::server

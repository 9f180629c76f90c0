// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_configs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "protocol/error_codes.h"
#include "server/base/limits.h"
#include "server/base/text.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/effective_config.h"
#include "server/config/replication_defaults.h"
#include "server/coordinator/runtime/java_string.h"
#include "server/handlers/common/config_access.h"
#include "server/handlers/common/linked_creation.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/common/stays_local.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using Asked = protocol::DescribeConfigsRequest::DescribeConfigsResource;
using DescribedResource = protocol::DescribeConfigsResponse::DescribeConfigsResult;

DescribedResource Refused(DescribedResource answer, ErrorCode code, std::string message) {
  answer.error_code = protocol::ToWire(code);
  answer.error_message = std::move(message);
  return answer;
}

protocol::DescribeConfigsResponse::DescribeConfigsResourceResult ToWire(
    ConfigEntry entry, const protocol::DescribeConfigsRequest& request) {
  protocol::DescribeConfigsResponse::DescribeConfigsResourceResult wire;
  wire.name = std::move(entry.name);
  wire.value = std::move(entry.value);
  wire.read_only = entry.read_only;
  wire.config_source = static_cast<std::int8_t>(entry.source);
  wire.is_sensitive = entry.sensitive;
  wire.config_type = static_cast<std::int8_t>(entry.type);
  wire.documentation.reset();
  // Loggers have an empty text whoever asks, as in Kafka.
  if (request.include_documentation || entry.source == ConfigSource::kLogger) {
    wire.documentation = std::string(entry.documentation);
  }
  if (request.include_synonyms) {
    for (ConfigSynonym& synonym : entry.synonyms) {
      wire.synonyms.push_back({.name = std::move(synonym.name),
                               .value = std::move(synonym.value),
                               .source = static_cast<std::int8_t>(synonym.source)});
    }
  }
  return wire;
}

// In the order in which Kafka's HashMap has them: there are clients that take the first.
void Fill(std::vector<ConfigEntry> entries, const Asked& asked,
          const protocol::DescribeConfigsRequest& request, DescribedResource& answer) {
  std::unordered_set<std::string_view> keys;
  if (asked.configuration_keys) {
    keys.insert(asked.configuration_keys->begin(), asked.configuration_keys->end());
  }
  std::vector<std::pair<std::int32_t, std::size_t>> order;  // place and index
  order.reserve(entries.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    order.emplace_back(JavaHashMapPlace(entries[i].name, entries.size()), i);
  }
  std::ranges::sort(order);
  for (const auto& [place, index] : order) {
    ConfigEntry& entry = entries[index];
    if (!keys.empty() && !keys.contains(entry.name)) continue;  // an empty list means all
    answer.configs.push_back(ToWire(std::move(entry), request));
  }
}

DescribedResource AnswerTo(const Asked& asked) {
  DescribedResource answer;
  answer.resource_type = asked.resource_type;
  answer.resource_name = asked.resource_name;
  return answer;
}

// Of a broker that is not this one. `others`: what else than its id may be asked for.
DescribedResource Elsewhere(const Asked& asked, BrokerId self, const std::string& others) {
  const bool is_id = ParseJavaNumber<std::int32_t>(asked.resource_name).has_value();
  return Refused(AnswerTo(asked), ErrorCode::kInvalidRequest,
                 is_id ? "Unexpected broker id, expected " + std::to_string(self.value()) + others +
                             " but received " + asked.resource_name
                       : "Broker id must be an integer, but it is: " + asked.resource_name);
}

DescribedResource TooMany(const Asked& asked) {
  return Refused(AnswerTo(asked), ErrorCode::kInvalidRequest,
                 "The request asks about more resources of this kind than the " +
                     std::to_string(limits::kGroupsDescribedMax) + " allowed.");
}

std::vector<ConfigEntry> DescribeTopic(const BrokerConfig& config, const MetadataImage& image,
                                       const Asked& asked) {
  const std::string& name = asked.resource_name;
  const std::vector<PartitionImage>& partitions = image.FindTopic(name)->partitions;
  std::vector<ConfigEntry> entries =
      DescribeTopicConfigs(config, image, image.Configs(ConfigResourceType::kTopic, name),
                           partitions.empty() ? 1 : SettledReplicas(partitions.front()));
  if (asked.configuration_keys &&
      std::ranges::count(*asked.configuration_keys, kReplicationConfig) > 0 &&
      HasDefaultReplication(image)) {
    ConfigEntry& mode = entries.emplace_back();
    mode.name = kReplicationConfig;
    mode.value = ReplicationModeOf(config, image, name);
    mode.type = ConfigType::kString;
  }
  return entries;
}

DescribedResource Describe(const Asked& asked, const protocol::DescribeConfigsRequest& request,
                           const ApiServer& server, const MetadataImage& image) {
  DescribedResource answer = AnswerTo(asked);
  switch (static_cast<ConfigResourceType>(asked.resource_type)) {
    case ConfigResourceType::kTopic:
      if (const Status valid = CheckTopicName(asked.resource_name); !valid.has_value()) {
        return Refused(std::move(answer), ErrorCode::kInvalidTopicException, valid.error().detail);
      }
      if (image.FindTopic(asked.resource_name) == nullptr) {
        return Refused(std::move(answer), ErrorCode::kUnknownTopicOrPartition,
                       "There is no topic " + asked.resource_name);
      }
      Fill(DescribeTopic(server.config(), image, asked), asked, request, answer);
      return answer;
    case ConfigResourceType::kBroker:
      if (asked.resource_name.empty()) {
        Fill(DescribeClusterDefaults(image), asked, request, answer);
        return answer;
      }
      if (asked.resource_name != std::to_string(server.config().node_id.value())) {
        return Elsewhere(asked, server.config().node_id, " or empty string,");
      }
      Fill(DescribeBrokerConfigs(server.config(), image), asked, request, answer);
      return answer;
    case ConfigResourceType::kGroup:
      if (asked.resource_name.empty()) {
        return Refused(std::move(answer), ErrorCode::kInvalidRequest,
                       "Group name must not be empty");
      }
      Fill(DescribeGroupConfigs(server.config(), image, asked.resource_name), asked, request,
           answer);
      return answer;
    case ConfigResourceType::kBrokerLogger:
      if (asked.resource_name.empty()) {
        return Refused(std::move(answer), ErrorCode::kInvalidRequest,
                       "Broker id must not be empty");
      }
      if (asked.resource_name != std::to_string(server.config().node_id.value())) {
        return Elsewhere(asked, server.config().node_id, "");
      }
      Fill(DescribeLoggers(), asked, request, answer);
      return answer;
    case ConfigResourceType::kClientMetrics:
      if (asked.resource_name.empty()) {
        return Refused(std::move(answer), ErrorCode::kInvalidRequest,
                       "Client metrics subscription name must not be empty");
      }
      Fill(DescribeClientMetrics(
               image.Configs(ConfigResourceType::kClientMetrics, asked.resource_name)),
           asked, request, answer);
      return answer;
  }
  return Refused(std::move(answer), ErrorCode::kInvalidRequest,
                 "Unknown resource type " + std::to_string(asked.resource_type));
}

}  // namespace

boost::asio::awaitable<DescribeConfigsHandler::Response> DescribeConfigsHandler::Handle(
    RequestContext& ctx, Request request) {
  if (LooksUpstream(ctx)) {
    TopicLookup lookup;
    for (const Asked& asked : request.resources) {
      if (asked.resource_type != static_cast<std::int8_t>(ConfigResourceType::kTopic)) continue;
      AddIfMissingCopy(ctx, asked.resource_name, lookup);
    }
    co_await LookUpUpstream(ctx, std::move(lookup));
  }
  const MetadataImagePtr image = ctx.server().metadata().image();
  const Access access = AccessOf(ctx);
  Response response;
  std::set<std::pair<std::int8_t, std::string_view>> seen;
  std::map<ConfigResourceType, std::size_t> described;
  LoopShare share(ctx);
  for (const Asked& asked : request.resources) {
    // Once is enough, as in Kafka: a few bytes that repeat a name must not make 340 settings each.
    if (!seen.insert({asked.resource_type, asked.resource_name}).second) continue;
    const auto type = static_cast<ConfigResourceType>(asked.resource_type);
    const bool needs_no_making =
        type == ConfigResourceType::kGroup || type == ConfigResourceType::kClientMetrics;
    const bool too_many = needs_no_making && ++described[type] > limits::kGroupsDescribedMax;
    const ErrorCode refusal = CheckConfigAccess(access, AclOperation::kDescribeConfigs,
                                                asked.resource_type, asked.resource_name);
    if (refusal != ErrorCode::kNone) {
      response.results.push_back(Refused(AnswerTo(asked), refusal, UnauthorizedText(refusal)));
      continue;
    }
    if (type == ConfigResourceType::kTopic && HasUpstream(ctx) &&
        ReadTopicLink(*image, asked.resource_name).IsCopy())
      WarnOfLocalRequest(ctx, Request::kName);
    response.results.push_back(too_many ? TooMany(asked)
                                        : Describe(asked, request, ctx.server(), *image));
    if (!share.Take(1 + response.results.back().configs.size())) co_return response;
  }
  co_return response;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <utility>

#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/offset_plan.h"
#include "server/admin/console/overview/resources.h"
#include "server/config/effective_config.h"

namespace gneiss::server::console {
namespace {

constexpr std::int8_t kSetConfigOperation = 0, kDeleteConfigOperation = 1;

const char* BrokerConfigSourceText(ConfigSource source) {
  if (source == ConfigSource::kDynamicBroker) return "dynamic_broker";
  if (source == ConfigSource::kDynamicDefaultBroker) return "dynamic_cluster";
  return source == ConfigSource::kDefault ? "default" : "static";
}

// The offsets whose records are older than the topic's retention.ms. None: a leader does not tell.
std::optional<std::int64_t> CountExpired(ClusterReader& reader, const TopicImage& topic,
                                         const TopicConfig& config) {
  if (!config.cleanup_delete || config.retention_ms < 0) return 0;
  const TimestampMs now = reader.request().broker.clock().WallMs();
  const PartitionSet partitions = PartitionsOf(topic);
  const auto starts = PlanOffsets(reader, partitions, {.offset = 0});
  const auto kept = PlanOffsets(reader, partitions,
                                {.timestamp = std::max<TimestampMs>(0, now - config.retention_ms)});
  if (!starts || !kept) return std::nullopt;
  std::int64_t count = 0;
  for (const auto& [tp, offset] : *kept)
    count += std::max<std::int64_t>(0, offset - starts->at(tp));
  return count;
}

// What retention does with the topic once the changes are made.
boost::json::value RetentionJson(ClusterReader& reader, const TopicImage& topic,
                                 const auto& changes) {
  ConfigMap own = reader.image()->Configs(ConfigResourceType::kTopic, topic.name);
  for (const auto& change : changes) {
    if (change.value) {
      own[change.name] = *change.value;
    } else {
      own.erase(change.name);
    }
  }
  const TopicConfig config =
      ResolveTopicConfig(reader.request().broker.config(), *reader.image(), own);
  return {{"deletes", config.cleanup_delete},
          {"ms", config.retention_ms},
          {"bytes", config.retention_bytes},
          {"expired_offsets", OrNull(CountExpired(reader, topic, config))}};
}

}  // namespace

JsonResult PostTopicConfigs(ClusterReader& reader) {
  GNEISS_ASSIGN_OR_RETURN(
      auto body, ParseBody(reader.request().http.body, {"configs", "id", "dry_run", "confirm"}));
  GNEISS_ASSIGN_OR_RETURN(const auto topic,
                          reader.TopicToChange(AclOperation::kAlterConfigs, body["id"]));
  protocol::IncrementalAlterConfigsRequest message;
  GNEISS_ASSIGN_OR_RETURN(message.validate_only, IsDryRunElseConfirmed(body, topic->name));
  const boost::json::object* const configs = body["configs"].if_object();
  if (configs == nullptr || configs->empty())
    return Fail(Errc::kInvalidArgument, "configs must be an object with at least one config");
  auto& resource = message.resources.emplace_back();
  resource.resource_type = std::to_underlying(ConfigResourceType::kTopic);
  resource.resource_name = topic->name;
  for (const auto& field : *configs) {
    auto& config = resource.configs.emplace_back();
    config.name = field.key();
    GNEISS_ASSIGN_OR_RETURN(config.value, JsonConfigValue(field.value(), config.name));
    config.config_operation = config.value ? kSetConfigOperation : kDeleteConfigOperation;
  }
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      reader.request().kafka.ToSelf().Call<protocol::IncrementalAlterConfigsResponse>(message));
  GNEISS_RETURN_IF_ERROR(CheckOnlyResult(response.responses, "topic " + topic->name));
  boost::json::object out{{"name", topic->name}, {"dry_run", message.validate_only}};
  if (message.validate_only) out["retention"] = RetentionJson(reader, *topic, resource.configs);
  return out;
}

JsonResult GetBrokerConfigs(ClusterReader& reader) {
  const ConsoleRequest& request = reader.request();
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(request.http.target.query));
  GNEISS_ASSIGN_OR_RETURN(const auto number,
                          QueryInteger(request.http.path_parameters, "broker", {.max = INT32_MAX}));
  const BrokerId broker(static_cast<std::int32_t>(number.value_or(0)));
  const std::string name = std::to_string(broker.value());
  if (!request.access.MayCluster(AclOperation::kDescribeConfigs))
    return KafkaFailure(protocol::ErrorCode::kClusterAuthorizationFailed,
                        "a broker's configs need DescribeConfigs on the cluster");
  if (broker != request.broker.config().node_id && !reader.image()->brokers().contains(broker))
    return Fail(Errc::kNotFound, "there is no broker " + name);
  protocol::DescribeConfigsRequest message;
  message.resources.push_back(
      {std::to_underlying(ConfigResourceType::kBroker), name, std::nullopt});
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          reader.To(broker).Call<protocol::DescribeConfigsResponse>(message));
  GNEISS_RETURN_IF_ERROR(CheckOnlyResult(response.results, "broker " + name));
  OrderedRows rows;
  for (const auto& config : response.results[0].configs) {
    if (!paging.Matches(config.name)) continue;
    const auto source = static_cast<ConfigSource>(config.config_source);
    rows[{source == ConfigSource::kDefault ? "last" : "first", config.name}] = {
        {"name", config.name},
        {"value", config.is_sensitive ? nullptr : OrNull(config.value)},
        {"source", BrokerConfigSourceText(source)},
        {"sensitive", config.is_sensitive},
        {"read_only", config.read_only}};
  }
  return PageJson("configs", rows, paging);
}

}  // namespace gneiss::server::console

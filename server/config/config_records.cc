// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_records.h"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/config/broker_change.h"
#include "server/config/client_metrics_config.h"
#include "server/config/config_schema.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {
namespace {

ConfigType TypeOfConfig(ConfigResourceType resource, const std::string& name) {
  const auto type_in = [&name](std::span<const ConfigKey> keys) {
    const auto key = std::ranges::find(keys, std::string_view(name), &ConfigKey::name);
    return key == keys.end() ? ConfigType::kUnknown : key->type;
  };
  if (resource == ConfigResourceType::kBroker) return BrokerKeyOf(name).type;
  if (resource == ConfigResourceType::kTopic) return type_in(TopicKeys());
  if (resource == ConfigResourceType::kGroup) return type_in(GroupKeys());
  if (resource == ConfigResourceType::kClientMetrics) return type_in(ClientMetricsKeys());
  return ConfigType::kUnknown;
}

std::optional<std::string> WhyConfigIsInvalid(const protocol::ConfigRecord& record,
                                              const BrokerConfig* broker) {
  const auto resource = static_cast<ConfigResourceType>(record.resource_type);
  if (resource == ConfigResourceType::kBroker && broker != nullptr &&
      (record.resource_name.empty() ||
       record.resource_name == std::to_string(broker->node_id.value()))) {
    if (record.name == "log.retention.ms" && ParseJavaNumber<int>(Trim(*record.value)) == 0) {
      return "log.retention.ms=0 would delete every record at once";  // Kafka refuses it, too
    }
    const auto valid = CheckBrokerConfig(record.resource_name, record.name, *record.value, *broker);
    return valid ? std::nullopt : std::optional(valid.error().message);
  }
  // Ranges are not checked: they were when the value was set, by the rules of that release.
  const ConfigType type = TypeOfConfig(resource, record.name);
  const bool is_number = type == ConfigType::kShort || type == ConfigType::kInt ||
                         type == ConfigType::kLong || type == ConfigType::kDouble;
  if (!is_number) return std::nullopt;
  const Status valid = CheckConfigValue({.name = record.name, .type = type}, *record.value);
  return valid ? std::nullopt : std::optional(valid.error().detail);
}

}  // namespace

void IgnoreInvalidConfig(MetadataRecord& record, const BrokerConfig* broker) {
  auto* const config = std::get_if<protocol::ConfigRecord>(&record);
  if (config == nullptr || !config->value) return;
  const std::optional<std::string> why = WhyConfigIsInvalid(*config, broker);
  if (!why) return;
  LOG_BURST(ERROR, "ignoring an invalid config in the metadata log")
      << " entity="
      << (config->resource_name.empty() ? "<default>" : Quotable(config->resource_name))
      << " name=" << Quotable(config->name) << " error=\"" << *why << '"';
  // Without the config, a shorter retention might apply than was meant.
  const bool is_retention = config->name == "retention.ms" || config->name == "log.retention.ms";
  config->value = is_retention ? std::optional<std::string>("-1") : std::nullopt;
}

}  // namespace gneiss::server

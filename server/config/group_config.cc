// SPDX-License-Identifier: Apache-2.0
#include "server/config/group_config.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <re2/re2.h>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/config/share_keys.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

// Internal settings of Kafka's, which BrokerKeys lacks.
constexpr std::string_view kWarmupReplicasMaxKey = "group.streams.max.warmup.replicas";
constexpr std::string_view kTaskOffsetIntervalMinKey = "group.streams.min.task.offset.interval.ms";

// The broker's settings that a group's must lie between; empty: no bound.
struct Bounds {
  std::string_view key;
  std::string_view min;
  std::string_view max;
};
constexpr Bounds kBounds[] = {
    {"consumer.assignment.interval.ms", "group.consumer.min.assignment.interval.ms",
     "group.consumer.max.assignment.interval.ms"},
    {"consumer.heartbeat.interval.ms", "group.consumer.min.heartbeat.interval.ms",
     "group.consumer.max.heartbeat.interval.ms"},
    {"consumer.session.timeout.ms", "group.consumer.min.session.timeout.ms",
     "group.consumer.max.session.timeout.ms"},
    {"share.assignment.interval.ms", "group.share.min.assignment.interval.ms",
     "group.share.max.assignment.interval.ms"},
    {"share.delivery.count.limit", "group.share.min.delivery.count.limit",
     "group.share.max.delivery.count.limit"},
    {"share.heartbeat.interval.ms", "group.share.min.heartbeat.interval.ms",
     "group.share.max.heartbeat.interval.ms"},
    {"share.partition.max.record.locks", "group.share.min.partition.max.record.locks",
     "group.share.max.partition.max.record.locks"},
    {"share.record.lock.duration.ms", "group.share.min.record.lock.duration.ms",
     "group.share.max.record.lock.duration.ms"},
    {"share.session.timeout.ms", "group.share.min.session.timeout.ms",
     "group.share.max.session.timeout.ms"},
    {"streams.assignment.interval.ms", "group.streams.min.assignment.interval.ms",
     "group.streams.max.assignment.interval.ms"},
    {"streams.heartbeat.interval.ms", "group.streams.min.heartbeat.interval.ms",
     "group.streams.max.heartbeat.interval.ms"},
    {"streams.num.standby.replicas", "", "group.streams.max.standby.replicas"},
    {"streams.session.timeout.ms", "group.streams.min.session.timeout.ms",
     "group.streams.max.session.timeout.ms"},
    {"streams.num.warmup.replicas", "", kWarmupReplicasMaxKey},
    {"streams.task.offset.interval.ms", kTaskOffsetIntervalMinKey, ""},
};

constexpr std::string_view kGroupKinds[] = {"consumer", "share", "streams"};

// A broker's setting as its file has it, or Kafka's default.
std::int64_t BrokerValue(const ConfigMap& properties, std::string_view name) {
  const auto it = properties.find(std::string(name));
  if (it != properties.end()) return ConfigInteger(it->second);
  if (name == kWarmupReplicasMaxKey) return 20;
  if (name == kTaskOffsetIntervalMinKey) return 15'000;
  return ConfigInteger(*FindBrokerKey(name)->default_value);
}

// A sentence if `value` of `name` is out of bounds.
std::optional<std::string> OutOfBounds(const Bounds& bounds, std::string_view name,
                                       std::int64_t value, const ConfigMap& properties) {
  if (!bounds.min.empty() && value < BrokerValue(properties, bounds.min)) {
    return std::string(name) + " must be greater than or equal to " + std::string(bounds.min);
  }
  if (!bounds.max.empty() && value > BrokerValue(properties, bounds.max)) {
    return std::string(name) + " must be less than or equal to " + std::string(bounds.max);
  }
  return std::nullopt;
}

// "by_duration:" and a duration as Java reads one, without signs.
std::optional<std::chrono::milliseconds> ParseResetDuration(std::string_view value) {
  static const re2::RE2 kByDuration(
      "by_duration:(?i:P(?:(\\d{1,12})D)?"
      "(?:T(?:(\\d{1,12})H)?(?:(\\d{1,12})M)?(?:(\\d{1,12}(?:[.,]\\d{0,9})?)S)?)?)");
  if (value.empty() || std::string_view("PpTt").contains(value.back())) return std::nullopt;
  std::string days;
  std::string hours;
  std::string minutes;
  std::string seconds;
  if (!re2::RE2::FullMatch(re2::StringPiece(value.data(), value.size()), kByDuration, &days, &hours,
                           &minutes, &seconds)) {
    return std::nullopt;
  }
  std::ranges::replace(seconds, ',', '.');
  const std::chrono::duration<double> total = std::chrono::days(ConfigInteger(days)) +
                                              std::chrono::hours(ConfigInteger(hours)) +
                                              std::chrono::minutes(ConfigInteger(minutes)) +
                                              std::chrono::duration<double>(ConfigDouble(seconds));
  // Reaches back before 1970, and still fits when it is converted to nanoseconds.
  constexpr std::chrono::duration<double> kLongest = std::chrono::years(200);
  return std::chrono::round<std::chrono::milliseconds>(std::min(total, kLongest));
}

bool IsOffsetReset(std::string_view value) {
  return value == "latest" || value == "earliest" || ParseResetDuration(value).has_value();
}

std::unexpected<ConfigError> RefuseGroupConfig(std::string message) {
  return RefuseConfig(ErrorCode::kInvalidConfig, std::move(message));
}

// What type and bounds of a setting do not tell; a sentence if the value is refused.
std::optional<std::string> CheckMeaning(const std::string& name, std::string_view value) {
  if (name == "share.auto.offset.reset" && !IsOffsetReset(value)) {
    return "Invalid value " + std::string(value) + " for " + name +
           ": it must be earliest, latest or by_duration:<PnDTnHnMn.nS>";
  }
  if (name == "errors.deadletterqueue.topic.name" && value.starts_with("__")) {
    return name + " must not be the name of an internal topic";
  }
  if (name == "streams.rack.aware.assignment.tags") {
    const std::vector<std::string_view> tags = SplitList(value);
    if (std::set(tags.begin(), tags.end()).size() < tags.size()) {
      return name + " names a tag twice";
    }
  }
  return std::nullopt;
}

ConfigResult<void> CheckGroupValues(const ConfigMap& configs) {
  for (const auto& [name, value] : configs) {
    const ConfigKey* key = FindGroupKey(name);
    if (key == nullptr) return RefuseGroupConfig("Unknown group config name: " + name);
    if (const Status valid = CheckConfigValue(*key, value); !valid) {
      return RefuseGroupConfig(valid.error().detail);
    }
    if (auto why = CheckMeaning(name, Trim(value))) return RefuseGroupConfig(std::move(*why));
  }
  return {};
}

// A group's integer setting in force, clamped to the broker's bounds if it has any.
std::int64_t BoundedGroupValue(const BrokerConfig& broker, const MetadataImage& image,
                               const std::string& group, std::string_view name) {
  std::int64_t value = ConfigInteger(GroupConfigInForce(broker, image, group, name));
  const auto* const bounds = std::ranges::find(kBounds, name, &Bounds::key);
  if (bounds == std::end(kBounds)) return value;
  if (!bounds->min.empty()) value = std::max(value, BrokerValue(broker.static_values, bounds->min));
  if (!bounds->max.empty()) value = std::min(value, BrokerValue(broker.static_values, bounds->max));
  return value;
}

}  // namespace

ConfigResult<void> CheckGroupConfigs(const ConfigMap& configs, const BrokerConfig& broker) {
  if (const auto valid = CheckGroupValues(configs); !valid) return std::unexpected(valid.error());
  const ConfigMap& properties = broker.static_values;
  for (const Bounds& bounds : kBounds) {
    const auto it = configs.find(std::string(bounds.key));
    if (it == configs.end()) continue;
    if (auto why = OutOfBounds(bounds, bounds.key, ConfigInteger(it->second), properties)) {
      return RefuseGroupConfig(std::move(*why));
    }
  }
  const auto in_force = [&](const std::string& name) {
    const auto it = configs.find(name);
    return it != configs.end() ? ConfigInteger(it->second)
                               : BrokerValue(properties, FindGroupKey(name)->broker_name);
  };
  for (const std::string_view kind : kGroupKinds) {
    const std::string heartbeat = std::string(kind) + ".heartbeat.interval.ms";
    const std::string session = std::string(kind) + ".session.timeout.ms";
    if (!configs.contains(heartbeat) && !configs.contains(session)) continue;
    if (in_force(session) > in_force(heartbeat)) continue;
    return RefuseGroupConfig(session + " must be greater than " + heartbeat);
  }
  return {};
}

Status CheckGroupDefaults(const ConfigMap& properties) {
  for (const Bounds& bounds : kBounds) {
    const std::string_view name = FindGroupKey(bounds.key)->broker_name;
    if (IsInternalBrokerKey(name)) continue;  // clamped: releases have started with any value
    if (!bounds.min.empty() &&
        BrokerValue(properties, bounds.max) < BrokerValue(properties, bounds.min)) {
      return Fail(
          Errc::kInvalidArgument,
          std::string(bounds.max) + " must be greater than or equal to " + std::string(bounds.min));
    }
    if (auto why = OutOfBounds(bounds, name, BrokerValue(properties, name), properties)) {
      return Fail(Errc::kInvalidArgument, std::move(*why));
    }
  }
  for (const std::string_view kind : kGroupKinds) {
    const std::string heartbeat = "group." + std::string(kind) + ".heartbeat.interval.ms";
    const std::string session = "group." + std::string(kind) + ".session.timeout.ms";
    if (BrokerValue(properties, heartbeat) < BrokerValue(properties, session)) continue;
    return Fail(Errc::kInvalidArgument, heartbeat + " must be less than " + session);
  }
  if (BrokerValue(properties, "group.share.max.share.sessions") <
      BrokerValue(properties, "group.share.max.size")) {
    return Fail(Errc::kInvalidArgument,
                "group.share.max.share.sessions must not be below group.share.max.size");
  }
  return {};
}

Status CheckGroupDefault(const std::string& name, const std::string& value,
                         const BrokerConfig& broker) {
  for (const Bounds& bounds : kBounds) {
    if (FindGroupKey(bounds.key)->broker_name != name) continue;
    if (auto why = OutOfBounds(bounds, name, ConfigInteger(value), broker.static_values)) {
      return Fail(Errc::kInvalidArgument, std::move(*why));
    }
  }
  return {};
}

ConsumerGroupConfig ResolveConsumerGroupConfig(const BrokerConfig& broker,
                                               const MetadataImage& image,
                                               const std::string& group) {
  const auto value = [&](std::string_view name) {
    return std::chrono::milliseconds(BoundedGroupValue(broker, image, group, name));
  };
  return {.session_timeout = value("consumer.session.timeout.ms"),
          .heartbeat_interval = value("consumer.heartbeat.interval.ms"),
          .assignment_interval = value("consumer.assignment.interval.ms")};
}

StreamsGroupConfig ResolveStreamsGroupConfig(const BrokerConfig& broker, const MetadataImage& image,
                                             const std::string& group) {
  using std::chrono::milliseconds;
  const auto value = [&](std::string_view name) {
    return BoundedGroupValue(broker, image, group, name);
  };
  const std::string tag_list =
      GroupConfigInForce(broker, image, group, "streams.rack.aware.assignment.tags");
  const std::vector<std::string_view> tags = SplitList(tag_list);
  return {.session_timeout = milliseconds(value("streams.session.timeout.ms")),
          .heartbeat_interval = milliseconds(value("streams.heartbeat.interval.ms")),
          .assignment_interval = milliseconds(value("streams.assignment.interval.ms")),
          .initial_rebalance_delay = milliseconds(value("streams.initial.rebalance.delay.ms")),
          .standby_replicas = static_cast<std::int32_t>(value("streams.num.standby.replicas")),
          .size_max = static_cast<std::int32_t>(
              BrokerValue(broker.static_values, "group.streams.max.size")),
          .rack_aware_tags = std::vector<std::string>(tags.begin(), tags.end()),
          .task_offset_interval_ms =
              static_cast<std::int32_t>(value("streams.task.offset.interval.ms")),
          .acceptable_recovery_lag =
              std::max<std::int64_t>(value("streams.acceptable.recovery.lag"), 0)};
}

ShareMembershipConfig ResolveShareMembershipConfig(const BrokerConfig& broker,
                                                   const MetadataImage& image,
                                                   const std::string& group) {
  const auto value = [&](std::string_view name) {
    return std::chrono::milliseconds(BoundedGroupValue(broker, image, group, name));
  };
  return {.session_timeout = value("share.session.timeout.ms"),
          .heartbeat_interval = value("share.heartbeat.interval.ms"),
          .assignment_interval = value("share.assignment.interval.ms"),
          .size_max =
              static_cast<std::size_t>(BrokerValue(broker.static_values, "group.share.max.size"))};
}

SharePartitionConfig ResolveSharePartitionConfig(const BrokerConfig& broker,
                                                 const MetadataImage& image,
                                                 const std::string& group) {
  const auto number = [&](std::string_view name) {
    return BoundedGroupValue(broker, image, group, name);
  };
  const auto text = [&](std::string_view name) {
    return std::string(Trim(GroupConfigInForce(broker, image, group, name)));
  };
  const auto list = [&](std::string_view name) {
    return BrokerSettingIfGiven(broker, image, name).value_or("");
  };
  SharePartitionConfig config;
  config.lock_duration = std::chrono::milliseconds(number("share.record.lock.duration.ms"));
  config.delivery_count_limit = static_cast<std::int16_t>(number("share.delivery.count.limit"));
  config.max_record_locks = static_cast<std::int32_t>(number("share.partition.max.record.locks"));
  config.renew_enabled = ConfigBoolean(text("share.renew.acknowledge.enable"));
  config.read_committed = text("share.isolation.level") == "read_committed";
  const std::string reset = text("share.auto.offset.reset");
  if (reset == "earliest") {
    config.offset_reset = ShareOffsetReset::kEarliest;
  } else if (const auto duration = ParseResetDuration(reset)) {
    config.offset_reset = ShareOffsetReset::kByDuration;
    config.offset_reset_duration = *duration;
  }
  config.backoff = FindGroupDuration(list(kShareBackoffKey), group).value_or(config.backoff);
  config.backoff_max =
      FindGroupDuration(list(kShareBackoffMaxKey), group).value_or(config.backoff_max);
  const std::string sparse_groups = list(kShareSparseWindowKey);
  config.sparse_window = std::ranges::any_of(
      SplitList(sparse_groups),
      [&](std::string_view pattern) { return MatchesGroupPattern(pattern, group); });
  return config;
}

}  // namespace gneiss::server

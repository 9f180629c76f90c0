// SPDX-License-Identifier: Apache-2.0
#include "server/config/broker_config_parser.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/config/broker_listeners.h"
#include "server/config/broker_rules.h"
#include "server/config/config_providers.h"
#include "server/config/config_schema.h"
#include "server/config/group_config.h"
#include "server/config/log_dirs.h"
#include "server/config/per_ip_overrides.h"
#include "server/config/properties.h"
#include "server/config/quorum_config.h"
#include "server/config/security_keys.h"
#include "server/config/served_check.h"
#include "server/config/setting_hints.h"
#include "server/config/standalone_warning.h"

namespace gneiss::server {
namespace {

// Limits of connections of one listener, "listener.name.NAME.max.connections".
bool IsListenerLimit(std::string_view setting) {
  return setting == "max.connections" || setting == "max.connection.creation.rate";
}

// A limit of 0 closes a listener. That is a mistake only if it leaves none open.
Status CheckSomeListenerIsOpen(const ConfigMap& values, const BrokerConfig& config) {
  if (!config.has_broker_role) return {};
  std::string closed_by;
  for (const ListenerConfig& listener : config.listeners) {
    const std::string prefix = "listener.name." + LowerCase(listener.name) + ".";
    const auto zero = std::ranges::find_if(values, [&](const auto& setting) {
      return setting.first.starts_with(prefix) && IsListenerLimit(ListenerKeyBase(setting.first)) &&
             ParseJavaNumber<std::int64_t>(Trim(setting.second)) == 0;
    });
    if (zero == values.end()) return {};
    closed_by = zero->first;
  }
  return WrongSetting(closed_by, "0", "it must not be 0 for every listener, or nobody can connect");
}

Status CheckTogether(const ConfigMap& values) {
  return CheckBrokerRules([&values](std::string_view name) {
    const auto it = values.find(std::string(name));
    if (it != values.end()) return std::string(Trim(it->second));
    return std::string(FindBrokerKey(name)->default_value.value_or(""));
  });
}

Status ReadIdentity(const Properties& properties, BrokerConfig& config) {
  std::int32_t node_id = config.node_id.value();
  std::int32_t broker_id = -1;  // Kafka's way to say "not set"
  properties.Read("broker.id", broker_id);
  if (broker_id >= 0) node_id = broker_id;
  properties.Read("node.id", node_id);
  if (broker_id >= 0 && broker_id != node_id) {
    return WrongSetting("broker.id", std::to_string(broker_id),
                        "it must be the same as node.id, which is " + std::to_string(node_id));
  }
  config.node_id = BrokerId(node_id);
  if (const auto rack = properties.Find("broker.rack")) config.rack = std::string(*rack);

  auto dirs = properties.Find("log.dirs");
  if (!dirs) dirs = properties.Find("log.dir");
  if (dirs) {
    config.log_dirs.clear();
    for (const std::string_view dir : Distinct(SplitList(*dirs))) {
      if (!dir.empty()) config.log_dirs.emplace_back(dir);  // "A,B," has a comma too many
    }
    if (config.log_dirs.empty()) return WrongSetting("log.dirs", *dirs, "it must name a directory");
  }
  if (const auto dir = properties.Find("metadata.log.dir"); dir && !dir->empty()) {
    config.metadata_log_dir = std::filesystem::path(*dir);
  }
  return {};
}

void ReadTopicDefaults(const Properties& properties, BrokerConfig& config) {
  properties.Read("auto.create.topics.enable", config.auto_create_topics);
  properties.Read("delete.topic.enable", config.delete_topics);
  properties.Read("num.partitions", config.num_partitions);
  properties.Read("default.replication.factor", config.default_replication_factor);
  properties.Read("max.request.partition.size.limit", config.max_request_partition_size_limit);
}

void ReadHousekeeping(const Properties& properties, BrokerConfig& config) {
  properties.Read("telemetry.max.bytes", config.telemetry_max_bytes);
  properties.Read("log.retention.check.interval.ms", config.log_retention_check_interval);
  properties.Read("log.cleaner.enable", config.log_cleaner_enable);
}

void ReadMetadataLog(const Properties& properties, BrokerConfig& config) {
  properties.Read("metadata.log.max.record.bytes.between.snapshots",
                  config.metadata_log_max_record_bytes_between_snapshots);
  properties.Read("metadata.log.max.snapshot.interval.ms",
                  config.metadata_log_max_snapshot_interval);
}

void ReadGroups(const Properties& properties, BrokerConfig& config) {
  properties.Read("offsets.topic.num.partitions", config.offsets_topic_num_partitions);
  properties.Read("offsets.topic.replication.factor", config.offsets_topic_replication_factor);
  properties.Read("offsets.topic.segment.bytes", config.offsets_topic_segment_bytes);
  properties.Read("offset.metadata.max.bytes", config.offset_metadata_max_bytes);
  properties.Read("offsets.commit.timeout.ms", config.offsets_commit_timeout);
  properties.Read("offsets.retention.minutes", config.offsets_retention);
  properties.Read("offsets.retention.check.interval.ms", config.offsets_retention_check_interval);
  properties.Read("group.initial.rebalance.delay.ms", config.group_initial_rebalance_delay);
  properties.Read("group.min.session.timeout.ms", config.group_min_session_timeout);
  properties.Read("group.max.session.timeout.ms", config.group_max_session_timeout);
  properties.Read("group.max.size", config.group_max_size);
}

void ReadTransactions(const Properties& properties, BrokerConfig& config) {
  properties.Read("share.coordinator.state.topic.num.partitions",
                  config.share_state_topic_num_partitions);
  properties.Read("share.coordinator.state.topic.replication.factor",
                  config.share_state_topic_replication_factor);
  properties.Read("share.coordinator.state.topic.min.isr", config.share_state_topic_min_isr);
  properties.Read("share.coordinator.state.topic.segment.bytes",
                  config.share_state_topic_segment_bytes);
  properties.Read("share.coordinator.write.timeout.ms", config.share_coordinator_write_timeout);
  properties.Read("transaction.state.log.num.partitions", config.transaction_topic_num_partitions);
  properties.Read("transaction.state.log.replication.factor",
                  config.transaction_topic_replication_factor);
  properties.Read("transaction.state.log.min.isr", config.transaction_topic_min_isr);
  properties.Read("transaction.state.log.segment.bytes", config.transaction_topic_segment_bytes);
  properties.Read("transaction.max.timeout.ms", config.transaction_max_timeout);
  properties.Read("transaction.abort.timed.out.transaction.cleanup.interval.ms",
                  config.transaction_abort_interval);
  properties.Read("transaction.remove.expired.transaction.cleanup.interval.ms",
                  config.transaction_expiry_interval);
  properties.Read("transactional.id.expiration.ms", config.transactional_id_expiration);
  properties.Read("add.partitions.to.txn.retry.backoff.max.ms", config.transaction_wait_max);
}

Result<GroupMigrationPolicy> MigrationPolicyNamed(std::string_view name) {
  constexpr std::pair<std::string_view, GroupMigrationPolicy> kPolicies[] = {
      {"disabled", GroupMigrationPolicy::kDisabled},
      {"upgrade", GroupMigrationPolicy::kUpgrade},
      {"downgrade", GroupMigrationPolicy::kDowngrade},
      {"bidirectional", GroupMigrationPolicy::kBidirectional}};
  for (const auto& [known, policy] : kPolicies) {
    if (EqualsIgnoringCase(name, known)) return policy;
  }
  return WrongSetting("group.consumer.migration.policy", name,
                      "it must be disabled, upgrade, downgrade or bidirectional");
}

// Groups of the new consumer protocol. What groups may have settings of their own for is read by
// ResolveConsumerGroupConfig.
Status ReadConsumerGroups(const Properties& properties, BrokerConfig& config) {
  const auto protocols = properties.Find("group.coordinator.rebalance.protocols");
  if (protocols && !Contains(SplitList(*protocols), "classic")) {
    return WrongSetting("group.coordinator.rebalance.protocols", *protocols,
                        "the classic protocol cannot be turned off");
  }
  properties.Read("group.consumer.max.size", config.group_consumer_max_size);
  if (const auto policy = properties.Find("group.consumer.migration.policy")) {
    GNEISS_ASSIGN_OR_RETURN(config.group_consumer_migration_policy, MigrationPolicyNamed(*policy));
  }
  if (const auto assignors = properties.Find("group.consumer.assignors")) {
    config.group_consumer_assignors.clear();
    for (const std::string_view name : SplitList(*assignors)) {
      // Kafka knows its own ones by their classes too.
      const bool range = name == "range" || name.ends_with(".RangeAssignor");
      config.group_consumer_assignors.emplace_back(range ? "range" : "uniform");
    }
    if (config.group_consumer_assignors.empty()) {
      return WrongSetting("group.consumer.assignors", *assignors, "it must name an assignor");
    }
  }
  return {};
}

void ReadNetwork(const Properties& properties, BrokerConfig& config) {
  properties.Read("fetch.max.bytes", config.fetch_max_bytes);
  properties.Read("replica.lag.time.max.ms", config.replica_lag_time_max);
  properties.Read("socket.request.max.bytes", config.socket_request_max_bytes);
  properties.Read("socket.listen.backlog.size", config.socket_listen_backlog);
  properties.Read("socket.send.buffer.bytes", config.socket_send_buffer_bytes);
  properties.Read("socket.receive.buffer.bytes", config.socket_receive_buffer_bytes);
  properties.Read("connections.max.idle.ms", config.connections_max_idle);
  properties.Read("connection.failed.authentication.delay.ms", config.failed_login_delay);
  properties.Read("queued.max.request.bytes", config.queued_max_request_bytes);
  if (const auto bytes = properties.Find(kMemoryMaxBytes)) {
    config.memory_max_bytes = ConfigInteger(*bytes);
  }
  properties.Read("max.incremental.fetch.session.cache.slots",
                  config.max_incremental_fetch_session_cache_slots);
}

void ReadReplicaFetch(const Properties& properties, ReplicaFetchSettings& settings) {
  properties.Read("replica.fetch.wait.max.ms", settings.wait_max);
  properties.Read("replica.fetch.min.bytes", settings.bytes_min);
  properties.Read("replica.fetch.max.bytes", settings.partition_bytes_max);
  properties.Read("replica.fetch.response.max.bytes", settings.bytes_max);
  properties.Read("replica.fetch.backoff.ms", settings.backoff);
}

void ReadDelegationTokens(const Properties& properties, DelegationTokenConfig& config) {
  config.secret_key = properties.Text("delegation.token.secret.key", "");
  // These become timestamps, so kLongestWait does not apply.
  const auto read_exactly = [&properties](const char* name, std::chrono::milliseconds& target) {
    if (const auto value = properties.Find(name))
      target = std::chrono::milliseconds(ConfigInteger(*value));
  };
  read_exactly("delegation.token.max.lifetime.ms", config.lifetime_max);
  read_exactly("delegation.token.expiry.time.ms", config.renewal);
  properties.Read("delegation.token.expiry.check.interval.ms", config.expiry_check_interval);
}

void ReadQuotaWindows(const Properties& properties, BrokerConfig& config) {
  properties.Read("quota.window.num", config.quota_window_num);
  properties.Read("quota.window.size.seconds", config.quota_window_size);
  properties.Read("controller.quota.window.num", config.controller_quota_window_num);
  properties.Read("controller.quota.window.size.seconds", config.controller_quota_window_size);
  properties.Read("replication.quota.window.num", config.replication_quota_window_num);
  properties.Read("replication.quota.window.size.seconds", config.replication_quota_window_size);
}

// "listener.name.internal.max.connections" is a limit of the listener INTERNAL. As in Kafka nothing
// comes of such a name in upper case.
void ReadListenerLimits(const ConfigMap& values, BrokerConfig& config) {
  for (const auto& [name, value] : values) {
    const std::string_view setting = ListenerKeyBase(name);
    if (!IsListenerLimit(setting)) continue;
    const std::string_view listener = Split(name, '.').at(2);
    if (std::ranges::any_of(listener, [](char c) { return c >= 'A' && c <= 'Z'; })) continue;
    ListenerLimits& limits = config.listener_limits[UpperCase(listener)];
    std::int32_t& limit =
        setting == "max.connections" ? limits.connections : limits.connection_creation_rate;
    limit = static_cast<std::int32_t>(ConfigInteger(value));
  }
}

// What was given, plus what Kafka requires and we have defaults for, so that DescribeConfigs tells
// the truth about this broker.
void FillStaticValues(const ConfigMap& properties, BrokerConfig& config) {
  config.static_values = properties;
  std::erase_if(config.static_values,
                [](const auto& one) { return IsStrayLine(one.first, one.second); });
  config.static_values["node.id"] = std::to_string(config.node_id.value());
  config.static_values["broker.id"] = std::to_string(config.node_id.value());
  if (!config.controller) config.static_values["listeners"] = ListenersText(config.listeners);
  config.static_values.try_emplace("process.roles", "broker,controller");
  std::string dirs;
  for (const auto& dir : config.log_dirs) dirs += (dirs.empty() ? "" : ",") + dir.string();
  config.static_values["log.dirs"] = ReplaceInvalidUtf8(dirs);  // a path may be any bytes
}

}  // namespace

// The rules between several settings are in broker_rules.h.
std::vector<Error> WrongValues(const ConfigMap& values) {
  std::vector<Error> errors;
  for (const auto& [name, value] : values) {
    const std::string why = WhyRefused(BrokerKeyOf(name), value);
    const Status valid =
        why.empty() ? CheckSecuritySetting(name, value) : WrongSetting(name, value, why);
    if (!valid) errors.push_back(valid.error());
  }
  return errors;
}

void ReadDynamicSettings(const ConfigMap& values, BrokerConfig& config) {
  const Properties properties(values);
  ReadListenerLimits(values, config);
  properties.Read("max.connections", config.max_connections);
  properties.Read("max.connections.per.ip", config.max_connections_per_ip);
  if (const auto text = properties.Find("max.connections.per.ip.overrides")) {
    if (auto overrides = ParsePerIpOverrides(*text)) {
      config.max_connections_per_ip_overrides = std::move(*overrides);
    }
  }
  properties.Read("max.connection.creation.rate", config.max_connection_creation_rate);
  properties.Read("log.cleaner.threads", config.log_cleaner_threads);
  properties.Read("log.cleaner.dedupe.buffer.size", config.log_cleaner_dedupe_buffer_bytes);
  properties.Read("log.cleaner.io.max.bytes.per.second",
                  config.log_cleaner_io_max_bytes_per_second);
  properties.Read("log.cleaner.backoff.ms", config.log_cleaner_backoff);
}

Result<ParsedBrokerConfig> ParseBrokerConfig(const ConfigMap& given) {
  GNEISS_ASSIGN_OR_RETURN(const ConfigMap properties, ResolveVariables(given));
  ParsedBrokerConfig parsed;
  parsed.warnings = SettingHints(properties);
  const Properties values(properties);
  if (const auto wrong = WrongValues(properties); !wrong.empty()) return std::unexpected(wrong[0]);
  GNEISS_RETURN_IF_ERROR(ReadIdentity(values, parsed.config));
  GNEISS_RETURN_IF_ERROR(CheckServed(values, parsed.config.node_id));
  GNEISS_ASSIGN_OR_RETURN(parsed.config.authorizer, ParseAuthorizerConfig(values));
  GNEISS_RETURN_IF_ERROR(ReadListeners(values, parsed));
  GNEISS_RETURN_IF_ERROR(ReadQuorum(values, parsed.config));
  if (!parsed.config.quorum) {
    if (auto warning = StandaloneWarning(values)) parsed.warnings.push_back(std::move(*warning));
  }
  GNEISS_RETURN_IF_ERROR(CheckTogether(properties));
  ReadDynamicSettings(properties, parsed.config);
  GNEISS_RETURN_IF_ERROR(
      CheckCordonedDirs(values.Text("cordoned.log.dirs", ""), parsed.config.log_dirs));
  ReadTopicDefaults(values, parsed.config);
  ReadHousekeeping(values, parsed.config);
  ReadMetadataLog(values, parsed.config);
  ReadGroups(values, parsed.config);
  ReadTransactions(values, parsed.config);
  GNEISS_RETURN_IF_ERROR(ReadConsumerGroups(values, parsed.config));
  GNEISS_RETURN_IF_ERROR(CheckGroupDefaults(properties));
  ReadNetwork(values, parsed.config);
  ReadQuotaWindows(values, parsed.config);
  ReadReplicaFetch(values, parsed.config.replica_fetch);
  ReadDelegationTokens(values, parsed.config.delegation_tokens);
  GNEISS_RETURN_IF_ERROR(CheckSomeListenerIsOpen(properties, parsed.config));
  if (parsed.config.group_min_session_timeout > parsed.config.group_max_session_timeout) {
    return WrongSetting("group.min.session.timeout.ms",
                        values.Text("group.min.session.timeout.ms", ""),
                        "it must not be above group.max.session.timeout.ms");
  }
  FillStaticValues(properties, parsed.config);
  for (const auto& [name, value] : given) {
    if (IsSecurityKey(name) && value != properties.at(name)) {
      parsed.config.provided_values[name] = value;
    }
  }
  return parsed;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/tools/migration_plan.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <utility>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/copied_configs.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr std::int16_t kMetadataVersionOf39 = 21;
constexpr std::int16_t kFetchVersionOf21 = 10;
// Below it, controllers do not serve DescribeCluster, by which a Gneiss broker finds them.
constexpr std::int16_t kMetadataVersionOf37 = 19;

// Each broker has its own.
constexpr std::string_view kSettingsOfOneBroker[] = {
    "advertised.listeners", "broker.id", "broker.rack",  "listeners", "log.dir", "log.dirs",
    "metadata.log.dir",     "node.id",   "process.roles"};

bool HasSetting(const SourceBroker& broker, std::string_view name) {
  const auto found = std::ranges::find(broker.configs, name, &ConfigEntry::name);
  return found != broker.configs.end() && !found->value.value_or("").empty();
}

MigrationWay BestWayOf(const SourceBroker& broker) {
  if (broker.fetch_version_max < kFetchVersionOf21) return MigrationWay::kMirrorMaker;
  return broker.metadata_version_max < kMetadataVersionOf39 ||
                 HasSetting(broker, "zookeeper.connect")
             ? MigrationWay::kMirror
             : MigrationWay::kReassignment;
}

bool NamesJavaPlugin(const ConfigEntry& entry) {
  const std::string_view name = entry.name;
  if (!entry.value || name.starts_with("config.providers.") ||
      !(name.ends_with(".class") || name.ends_with(".class.name") || name.ends_with(".reporters")))
    return false;
  return std::ranges::any_of(Split(*entry.value, ','), [](std::string_view java_class) {
    return !Trim(java_class).empty() &&
           !server::StartsWithAny(Trim(java_class), {"org.apache.kafka.", "kafka."});
  });
}

bool DecidesAccess(std::string_view plugin) {
  return plugin.contains("authorizer.") || plugin.contains("principal.") ||
         plugin.contains("sasl.") || plugin.contains("ssl.");
}

// Whether a Gneiss broker that lacks the line would behave differently.
bool IsNeeded(const ConfigEntry& entry, MigrationWay way) {
  const std::string_view name = entry.name;
  const auto source = static_cast<ConfigSource>(entry.config_source);
  const bool shares_controllers = way == MigrationWay::kReassignment;
  if (shares_controllers && source == ConfigSource::kDefaultBroker) return false;
  if (server::StartsWithAny(name, {"zookeeper.", "remote.log.", "rsm.config.", "rlmm.config."}) ||
      (!shares_controllers && name.contains("controller.")))
    return false;
  // Other defaults have changed for reasons that no client sees.
  if (source == ConfigSource::kDefault &&
      !server::StartsWithAny(name,
                             {"log.message.timestamp.", "message.max.", "offsets.retention."}))
    return false;
  if (!entry.value) return entry.is_sensitive && source != ConfigSource::kDefault;
  const server::ConfigKey key = server::BrokerKeyOf(name);
  return key.type != server::ConfigType::kUnknown &&
         (key.default_value != *entry.value || !server::ListenerKeyBase(name).empty());
}

std::string PropertyText(std::string_view text) {
  std::string escaped;
  for (const char one : text) {
    if (one == '\\') escaped += '\\';
    escaped += one == '\n' ? "\\n" : one == '\r' ? "\\r" : std::string(1, one);
  }
  return escaped;
}

// By name, the brokers of each value. Nothing stands for one that Kafka does not disclose.
using SettingValues =
    std::map<std::string, std::map<std::optional<std::string>, std::vector<std::int32_t>>>;

void AddSettings(const SettingValues& settings, std::size_t broker_count, MigrationPlan& plan) {
  for (const auto& [name, values] : settings) {
    const std::string key = PropertyText(name);
    if (values.contains(std::nullopt)) {
      plan.notes["Kafka does not disclose these settings; copy them from its file"].push_back(
          PrintableText(name));
      plan.settings += "#" + key + "=\n";
      continue;
    }
    const auto& [value, brokers] =
        *std::ranges::max_element(values, {}, [](const auto& one) { return one.second.size(); });
    if (brokers.size() < broker_count) {
      plan.notes["The brokers differ in these settings; check the values printed"].push_back(
          PrintableText(name));
    }
    plan.settings += key + "=" + PropertyText(value.value_or("")) + "\n";
  }
}

void PlanSettings(SourceCluster& cluster, MigrationWay way, MigrationPlan& plan) {
  SettingValues needed, plugins;
  for (auto& [id, broker] : cluster.brokers) {
    server::TranslateTimestampLimits(broker.configs, "log.");
    for (const ConfigEntry& entry : broker.configs) {
      if (NamesJavaPlugin(entry)) {
        plugins[entry.name];
      } else if (IsNeeded(entry, way) && !server::IsAmong(kSettingsOfOneBroker, entry.name)) {
        needed[entry.name][entry.value].push_back(id);
      }
    }
  }
  for (const auto& [name, values] : plugins) {
    (DecidesAccess(name) ? plan.blockers["Gneiss runs no Java classes, and access depends on"]
                         : plan.notes["Gneiss runs no Java classes, so it goes without"])
        .push_back(PrintableText(name));
  }
  plan.settings = "# Add node.id, listeners, advertised.listeners, log.dirs and broker.rack.\n";
  if (way == MigrationWay::kReassignment) plan.settings += "process.roles=broker\n";
  AddSettings(needed, cluster.brokers.size(), plan);
}

}  // namespace

MigrationWay ChooseWay(const SourceCluster& cluster) {
  MigrationWay way = MigrationWay::kReassignment;
  for (const auto& [id, broker] : cluster.brokers) way = std::max(way, BestWayOf(broker));
  return way;
}

MigrationPlan PlanMigration(SourceCluster cluster) {
  constexpr const char* kWays[] = {
      "Way: reassignment. Gneiss brokers can join this cluster.",
      "Way: mirror. Gneiss brokers can join only Kafka 3.9 or later with KRaft.",
      "Way: MirrorMaker. A mirror needs Kafka 2.1 or later."};
  const MigrationWay way = ChooseWay(cluster);
  MigrationPlan plan{kWays[std::to_underlying(way)], std::move(cluster.unchecked), {}, {}};
  const auto block = [&plan](const char* reason, const std::vector<std::string>& names) {
    if (!names.empty()) plan.blockers[reason] = names;
  };
  block("No leader", cluster.offline);
  if (way != MigrationWay::kMirrorMaker)
    block("Message format v0 or v1, which only MirrorMaker can move", cluster.old_format);
  if (way == MigrationWay::kReassignment) {
    const auto is_low = [](const auto& one) {
      return one.second.metadata_version < kMetadataVersionOf37;
    };
    if (std::ranges::any_of(cluster.brokers, is_low))
      block("metadata.version is below 3.7, so run", {"kafka-features.sh upgrade --metadata 3.9"});
    block("Gneiss cannot read Kafka's remote segments, so mirror these topics",
          cluster.tiered_topics);
  } else {
    plan.notes["Not copied, so re-create them"] = {"ACLs", "SCRAM users", "quotas"};
  }
  PlanSettings(cluster, way, plan);
  return plan;
}

}  // namespace gneiss::tools

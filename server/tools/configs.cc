// SPDX-License-Identifier: Apache-2.0
// kafka-configs

#include "server/tools/configs.h"

#include <algorithm>
#include <iostream>
#include <optional>
#include <set>

#include "server/config/config_schema.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/config_calls.h"
#include "server/tools/group_calls.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutConfigs =
    "This tool helps to manipulate and describe entity config for a topic, client, user, broker, "
    "ip, "
    "client-metrics or group";

// The kinds that the broker keeps as configuration, and where changed values come from.
struct Kind {
  std::string_view type;
  ConfigKind kind;
  ConfigSource changed;
};
constexpr Kind kKinds[] = {
    {"topics", ConfigKind::kTopic, ConfigSource::kTopic},
    {"brokers", ConfigKind::kBroker, ConfigSource::kBroker},
    {"broker-loggers", ConfigKind::kBrokerLogger, ConfigSource::kBrokerLogger},
    {"client-metrics", ConfigKind::kClientMetrics, ConfigSource::kClientMetrics},
    {"groups", ConfigKind::kGroup, ConfigSource::kGroup},
};

// Nothing: quotas and credentials, which have APIs of their own.
const Kind* KindOf(const Entities& entities) {
  const auto kind = std::ranges::find(kKinds, entities.types.front(), &Kind::type);
  return kind == std::end(kKinds) ? nullptr : kind;
}

// All that there are, in the order in which they are described.
std::vector<std::string> NamesOf(Cluster& cluster, ConfigKind kind) {
  std::vector<std::string> names;
  switch (kind) {
    case ConfigKind::kTopic:
      for (const Topic& topic : ListTopics(cluster)) names.push_back(topic.name);
      return names;
    case ConfigKind::kBroker:
    case ConfigKind::kBrokerLogger:
      for (const Node& node : cluster.Nodes()) names.push_back(std::to_string(node.id));
      names.emplace_back();
      return names;
    case ConfigKind::kClientMetrics:
      return ListConfigured(cluster, kind);
    case ConfigKind::kGroup:
      names = ListConfigured(cluster, kind);
      for (const Group& group : ListGroups(cluster)) {
        if (std::ranges::count(names, group.id) == 0) names.push_back(group.id);
      }
      return names;
  }
  return names;
}

void DescribeOne(Cluster& cluster, const Entities& entities, const Kind& kind,
                 const std::string& name, bool all) {
  if (name.empty()) {
    std::cout << "Default configs for " << kind.type << " in the cluster are:\n";
  } else {
    std::cout << (all ? "All" : "Dynamic") << " configs for " << entities.Singular() << " "
              << ForTerminal(name) << " are:\n";
  }
  const ConfigSource changed = name.empty() && kind.kind == ConfigKind::kBroker
                                   ? ConfigSource::kDefaultBroker
                                   : kind.changed;
  std::vector<ConfigEntry> entries = DescribeConfig(cluster, kind.kind, name, Synonyms::kWith);
  std::ranges::sort(entries, {}, &ConfigEntry::name);
  for (const ConfigEntry& entry : entries) {
    if (!all && entry.config_source != static_cast<std::int8_t>(changed)) continue;
    std::cout << "  " << entry.name << "=" << entry.value.value_or("null")
              << " sensitive=" << (entry.is_sensitive ? "true" : "false") << " synonyms={"
              << Join(entry.synonyms, ", ",
                      [](const auto& synonym) {
                        return std::string(ToString(static_cast<ConfigSource>(synonym.source))) +
                               ":" + synonym.name + "=" + synonym.value.value_or("null");
                      })
              << "}\n";
  }
}

void Describe(Cluster& cluster, const Entities& entities, bool all) {
  const Kind* kind = KindOf(entities);
  if (kind == nullptr) return DescribeQuotas(cluster, entities);
  std::vector<std::string> names = NamesOf(cluster, kind->kind);
  if (!entities.names.empty()) {
    const std::string& name = entities.names.front();
    if (!all && !name.empty() && std::ranges::count(names, name) == 0) {
      std::cout << "The " << entities.Singular() << " '" << name
                << "' doesn't exist and doesn't have dynamic config.\n";
      return;
    }
    names = {name};
  }
  for (const std::string& name : names) DescribeOne(cluster, entities, *kind, name, all);
}

void CheckLoggers(Cluster& cluster, const std::string& broker, const ConfigChanges& changes) {
  std::set<std::string> known;
  for (const ConfigEntry& entry :
       DescribeConfig(cluster, ConfigKind::kBrokerLogger, broker, Synonyms::kWithout)) {
    known.insert(entry.name);
  }
  std::vector<std::string> unknown;
  for (const std::string& name : changes.deleted) {
    if (!known.contains(name)) unknown.push_back(name);
  }
  for (const auto& [name, value] : changes.added) {
    if (!known.contains(name)) unknown.push_back(name);
  }
  if (unknown.empty()) return;
  throw KafkaError("InvalidConfigurationException",
                   "Invalid broker logger(s): " + Join(unknown, ","));
}

// Brokers report success for any name.
void CheckDeletedNames(Cluster& cluster, ConfigKind kind, const std::string& entity,
                       const ConfigChanges& changes) {
  if (kind != ConfigKind::kTopic && kind != ConfigKind::kGroup) return;
  for (const std::string& name : changes.deleted) {
    if ((kind == ConfigKind::kTopic ? server::FindTopicKey(name) : server::FindGroupKey(name)) !=
        nullptr)
      continue;
    const auto known = DescribeConfig(cluster, kind, entity, Synonyms::kWithout);
    if (std::ranges::count(known, name, &ConfigEntry::name) == 0)
      throw KafkaError("InvalidConfigurationException", "Invalid config(s): " + name);
  }
}

void Alter(Cluster& cluster, const Entities& entities, const ConfigChanges& changes) {
  const std::string& name = entities.names.front();
  if (const Kind* kind = KindOf(entities)) {
    if (kind->kind == ConfigKind::kBrokerLogger) CheckLoggers(cluster, name, changes);
    CheckDeletedNames(cluster, kind->kind, name, changes);
    std::vector<ConfigChange> list;
    for (const std::string& deleted : changes.deleted) list.push_back(ConfigToDelete(deleted));
    for (const auto& [added, value] : changes.added) list.push_back(ConfigToSet(added, value));
    AlterConfig(cluster, kind->kind, name, std::move(list));
  } else {
    AlterQuotas(cluster, entities, changes);
  }
  if (name.empty()) {
    std::cout << "Completed updating default config for " << entities.types.front()
              << " in the cluster.\n";
  } else {
    std::cout << "Completed updating config for " << entities.Singular() << " " << name << ".\n";
  }
}

void ManageConfigs(const Arguments& arguments) {
  const Options options(kConfigOptions, arguments, Options::OnMistake::kThrow);
  options.AnswerHelpAndVersion(kAboutConfigs);
  const ConfigCommand command = ReadConfigCommand(options);
  Cluster cluster = ClusterOf(options, options.Get("command-config"));
  if (options.Has("alter")) {
    Alter(cluster, command.entities, command.changes);
  } else {
    Describe(cluster, command.entities, options.Has("all"));
  }
}

}  // namespace

int RunConfigs(const Arguments& arguments) {
  try {
    ManageConfigs(arguments);
    return 0;
  } catch (const Failure& failure) {
    std::cout.flush();
    // What a user got wrong is said in one line, what a broker refuses with its exception.
    const std::string kind = failure.ShortClass();
    const bool answered = failure.code() != protocol::ErrorCode::kNone;
    if (!answered &&
        (kind == "IllegalArgumentException" || kind.contains("Option") ||
         kind == "InvalidConfigurationException" || kind == "UnsupportedVersionException")) {
      std::cerr << failure.message() << "\n";
    } else {
      std::cerr << "Error while executing config command with args '" << Join(arguments, " ")
                << "'\n"
                << failure.Trace() << "\n";
    }
    return 1;
  }
}

}  // namespace gneiss::tools

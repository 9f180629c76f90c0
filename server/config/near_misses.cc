// SPDX-License-Identifier: Apache-2.0
#include "server/config/near_misses.h"

#include <algorithm>
#include <vector>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/process_roles.h"
#include "server/config/properties.h"
#include "server/config/setting_hints.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kProtocolMapSetting = "listener.security.protocol.map";

// Where a shortened name fits several, the first one is meant.
constexpr std::string_view kRestrictions[] = {
    // Access.
    "allow.everyone.if.no.acl.found", "authorizer.class.name", "connections.max.reauth.ms",
    "delete.topic.enable", "sasl.oauthbearer.expected.audience", "sasl.oauthbearer.expected.issuer",
    "ssl.cipher.suites", "ssl.client.auth", "ssl.enabled.protocols", "ssl.principal.mapping.rules",
    "super.users", "upstream.cluster.id", "upstream.read.only", "upstream.security.protocol",
    // Durability.
    "default.replication.factor", "gneiss.remote.backup", "gneiss.remote.read.only",
    "gneiss.remote.s3.sse", "gneiss.remote.url", "log.flush.interval.messages",
    "log.flush.interval.ms", "min.insync.replicas", "offsets.topic.replication.factor",
    "remote.log.storage.system.enable", "schema.registry.topic.replication.factor",
    "share.coordinator.state.topic.min.isr", "share.coordinator.state.topic.replication.factor",
    "transaction.state.log.min.isr", "transaction.state.log.replication.factor",
    "unclean.leader.election.enable",
    // Retention.
    "gneiss.remote.delete.delay.ms", "log.cleaner.delete.retention.ms",
    "log.cleaner.max.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", "log.cleanup.policy",
    "log.local.retention.bytes", "log.local.retention.ms", "log.message.timestamp.type",
    "log.retention.ms", "log.retention.bytes", "log.retention.hours", "log.retention.minutes",
    "offsets.retention.minutes",
    // Topic configs that have no default among the broker's settings.
    "confluent.key.schema.validation", "confluent.value.schema.validation",
    "gneiss.conditional.append", "remote.storage.enable"};

bool IsProtection(std::string_view name) {
  return IsRestriction(name) || name == kProtocolMapSetting ||
         StartsWithAny(name, {"ssl.", "sasl.", "upstream.sasl."});
}

// What an edit distance does not find: a word too few or too many, or a longer last word.
std::string_view RestrictionWithOtherWords(std::string_view name) {
  if (!name.contains('.')) return "";
  if (name.starts_with("authorizer.")) return "authorizer.class.name";
  if (kProtocolMapSetting.ends_with(name)) return kProtocolMapSetting;
  for (const std::string_view known : kRestrictions) {
    const bool is_extended = name.starts_with(known) && !name.substr(known.size()).contains('.');
    if (is_extended || name == known.substr(known.find('.') + 1) ||
        name == known.substr(0, known.rfind('.')))
      return known;
  }
  return "";
}

}  // namespace

bool IsRestriction(std::string_view name) { return IsAmong(kRestrictions, name); }

std::string ProtectionMeantBy(std::string_view name) {
  if (IsSettingName(name)) return "";
  if (const std::string_view meant = SettingMeantBy(name); !meant.empty())
    return std::string(IsProtection(meant) ? meant : "");
  if (const std::string_view meant = RestrictionWithOtherWords(name); !meant.empty())
    return std::string(meant);
  const std::string_view rest = name.substr(name.find('.') + 1);
  if (StartsWithAny(name, {"upstream.ssl.", "upstream.sasl."})) {
    const std::string meant = std::string(kUpstreamPrefix) + ProtectionMeantBy(rest);
    return FindUpstreamKey(meant) ? meant : "";
  }
  if (!StartsWithAny(name, {"broker.", "cfg.", "default.", "gneiss.", "kafka.", "log.", "topic."}))
    return "";
  if (IsRestriction(rest) && IsSettingName(rest)) return std::string(rest);
  return ProtectionMeantBy(rest);
}

bool IsInEffect(std::string_view name, std::string_view value, const ConfigMap& settings) {
  value = Trim(value);
  if (value.empty()) return true;
  if (name == kProtocolMapSetting && !value.contains("SSL") && !value.contains("SASL")) return true;
  const bool is_factor = name.ends_with("replication.factor");
  if (value == "1" && (is_factor || name.ends_with(".isr") || name == "min.insync.replicas"))
    return true;
  if (const auto given = settings.find(std::string(name));
      given != settings.end() && IsSettingName(name))
    return EqualsIgnoringCase(Trim(given->second), value);
  if (is_factor) {
    const Properties properties(settings);
    const bool is_in_cluster = IsQuorumController(properties) || !HasControllerRole(properties);
    return is_in_cluster && (value == "2" || value == "3");
  }
  const auto is_default = [value](const ConfigKey& key) {
    return key.default_value && EqualsIgnoringCase(*key.default_value, value);
  };
  const auto has_default = [&](const ConfigKey& key) {
    return (key.broker_name == name || key.name == name) && is_default(key);
  };
  // It decides nothing without an authorizer.
  if (name == "allow.everyone.if.no.acl.found" && !settings.contains("authorizer.class.name"))
    return ConfigBoolean(value);
  return is_default(BrokerKeyOf(name)) || std::ranges::any_of(TopicKeys(), has_default) ||
         std::ranges::any_of(GneissTopicKeys(), has_default);
}

}  // namespace gneiss::server

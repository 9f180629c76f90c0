// SPDX-License-Identifier: Apache-2.0
#include "server/config/setting_hints.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "protocol/base/nearest_name.h"
#include "server/base/text.h"
#include "server/config/authorizer_config.h"
#include "server/config/config_schema.h"
#include "server/config/console_keys.h"
#include "server/config/coordinator_keys.h"
#include "server/config/disk_keys.h"
#include "server/config/log_format_key.h"
#include "server/config/process_roles.h"
#include "server/config/share_keys.h"

namespace gneiss::server {
namespace {

// Settings of Kafka that its DescribeConfigs does not list, or that belong to plugins.
constexpr std::string_view kUnlistedKeys[] = {
    "super.users",          "allow.everyone.if.no.acl.found",
    kJaasFileKey,           kMemoryMaxBytes,
    kInitialControllersKey, kBootstrapFeaturesKey,
    kShareBackoffKey,       kShareBackoffMaxKey,
    kShareSparseWindowKey,  kConsoleAccessKey,
    kConsoleAllowKey,       kQuorumEnableKey,
    kStallTimeoutKey,       kScanRateKey,
    kScanIntervalKey,       kLogFormatKey.name,
    kSkipLostRecordsKey,    kCoordinatorMemoryKey,
    kOpenListenersKey,      kHistoryAnonymousKey,
    kIdleFlushKey};

// What Kafka 2.8 and 3.9 have and Kafka 4.4 has not, besides zookeeper.*.
constexpr std::string_view kFormerKeys[] = {
    "auto.include.jmx.reporter",
    "broker.id.generation.enable",
    "control.plane.listener.name",
    "controlled.shutdown.max.retries",
    "controlled.shutdown.retry.backoff.ms",
    "delegation.token.master.key",
    "eligible.leader.replicas.enable",
    "group.coordinator.new.enable",
    "group.share.enable",
    "group.share.max.groups",
    "inter.broker.protocol.version",
    "leader.imbalance.per.broker.percentage",
    "log.message.downconversion.enable",
    "log.message.format.version",
    "log.message.timestamp.difference.max.ms",
    "metadata.log.segment.min.bytes",
    "offsets.commit.required.acks",
    "password.encoder.cipher.algorithm",
    "password.encoder.iterations",
    "password.encoder.key.length",
    "password.encoder.keyfactory.algorithm",
    "password.encoder.old.secret",
    "password.encoder.secret",
    "quota.consumer.default",
    "quota.producer.default",
    "reserved.broker.max.id",
};

// Older ones that another setting does the work of.
constexpr std::pair<std::string_view, std::string_view> kReplacedKeys[] = {
    {"advertised.host.name", "advertised.listeners=PLAINTEXT://HOST:PORT"},
    {"advertised.port", "advertised.listeners=PLAINTEXT://HOST:PORT"},
    {"host.name", "listeners=PLAINTEXT://HOST:PORT"},
    {"port", "listeners=PLAINTEXT://HOST:PORT"},
};

constexpr std::string_view kUnfilled = "only config.providers fill in what is in ${...}";

bool IsKnown(std::string_view name) {
  return BrokerKeyOf(name).type != ConfigType::kUnknown || IsInternalBrokerKey(name) ||
         IsAmong(kUnlistedKeys, name) || name.starts_with("listener.name.") ||
         name.starts_with("config.providers.") || FindUpstreamKey(name);
}

// The further lines of a key or a password that lack their backslashes are read as names, too.
bool LooksLikeSetting(std::string_view name, std::string_view value) {
  if (name.find_first_of("\"';+/") != name.npos) return false;
  const bool has_value = !Trim(value).empty() && !value.starts_with('=');  // Base64 ends in "=="
  const bool is_lower_case = name == LowerCase(name);
  if (!has_value) return is_lower_case && name.contains('.');
  return is_lower_case || name.find_first_of("._") != name.npos;
}

bool IsFormer(std::string_view name) {
  return name.starts_with("zookeeper.") || IsAmong(kFormerKeys, name);
}

// The name of a variable, "KAFKA_LOG_DIRS", or one in other letters as that of a setting.
std::string AsSetting(std::string_view name) {
  for (const std::string_view prefix : {"KAFKA_CFG_", "KAFKA_"}) {
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  }
  std::string setting = LowerCase(name);
  std::ranges::replace(setting, '_', '.');
  return setting;
}

std::string_view NearestSetting(std::string_view name) {
  const std::string setting = AsSetting(name);
  const std::string_view nearest = NearestBrokerKey(setting);
  return nearest.empty() ? NearestName(setting, kUnlistedKeys) : nearest;
}

// What to write in the place of a name that is unknown; "" if there is no guess.
std::string InsteadOf(std::string_view name) {
  for (const auto& [former, instead] : kReplacedKeys) {
    if (name == former) return "; set " + std::string(instead);
  }
  for (const ConfigKey* key : {FindTopicKey(name), FindGroupKey(name)}) {
    if (key == nullptr) continue;
    const std::string of = key == FindTopicKey(name) ? "a topic's" : "a group's";
    if (FindBrokerKey(key->broker_name) == nullptr) return ": it is " + of + " own";
    return ": it is " + of + ", and the default for all is " + std::string(key->broker_name);
  }
  const std::string_view nearest = NearestSetting(name);
  return nearest.empty() ? "" : "; did you mean " + std::string(nearest) + "?";
}

// Kafka's plugins are Java classes, though not all of their settings have that type.
bool NamesIgnoredClass(std::string_view name, const ConfigKey& key, std::string_view value) {
  constexpr std::string_view kSuffixes[] = {".class",
                                            ".class.name",
                                            ".class.path",
                                            ".reporters",
                                            "security.providers",
                                            "ssl.provider",
                                            "ssl.secure.random.implementation"};
  // These are either built in or stop the start.
  if (name == "authorizer.class.name" || name.starts_with("config.providers.")) return false;
  if (value.empty() || value == key.default_value || value == kRackAwareSelector) return false;
  // What Kafka's own classes do for logins is built in.
  if (value.starts_with("org.apache.kafka.common.security.") && !value.contains(',')) return false;
  return std::ranges::any_of(kSuffixes, [name](auto suffix) { return name.ends_with(suffix); });
}

// What a shell would have made of a path, or another system: "~/data", "$HOME/data", "C:/data".
std::string_view MistakenPath(std::string_view path) {
  if (path.contains(";/") || path.contains(" /")) return "directories are separated by commas";
  if (path.starts_with('/') || path.substr(0, path.find('/')).find_first_of("~$:") == path.npos) {
    return "";
  }
  return "it is relative to the broker's working directory; use an absolute path";
}

// Of a value that is taken; MistakenPart is also said of one that is refused.
std::string_view Misunderstanding(const ConfigKey& key, std::string_view value) {
  constexpr std::string_view kDirectories[] = {"log.dir", "log.dirs", "metadata.log.dir"};
  if (const std::string_view part = MistakenPart(value); !part.empty()) return part;
  if (!IsAmong(kDirectories, key.name)) return "";
  for (const std::string_view path : SplitList(value)) {
    if (const std::string_view mistaken = MistakenPath(path); !mistaken.empty()) return mistaken;
  }
  return "";
}

void AddHintAbout(const std::string& name, std::string_view value,
                  std::vector<std::string>& hints) {
  const ConfigKey key = BrokerKeyOf(name);
  if (NamesIgnoredClass(name, key, value)) {
    hints.push_back(name + " has no effect: this broker runs no Java classes");
  }
  if (name == "authorizer.class.name" && IsFormerAuthorizer(value)) {
    hints.push_back(name + "=" + Quotable(value) +
                    " is StandardAuthorizer since Kafka 4; ACLs in ZooKeeper are not migrated");
  }
  if (IsSensitive(key)) return;
  if (const std::string_view why = Misunderstanding(key, value); !why.empty()) {
    hints.push_back(name + "=" + Quotable(value) + " is taken literally: " + std::string(why));
  }
}

}  // namespace

bool IsSettingName(std::string_view name) { return IsKnown(name) || IsFormer(name); }

std::string_view SettingMeantBy(std::string_view name) {
  const ConfigKey* const of_topic = FindTopicKey(AsSetting(name));
  if (of_topic == nullptr) return NearestSetting(name);
  return of_topic->broker_name.empty() ? of_topic->name : of_topic->broker_name;
}

std::string_view MistakenPart(std::string_view value) {
  constexpr std::string_view kQuotationMarks[] = {"\"", "'", "“", "”", "„", "‘", "’"};
  if (value.starts_with('#') || value.contains(" #") || value.contains("\t#")) {
    return "a comment needs a line of its own";
  }
  if (std::ranges::any_of(kQuotationMarks,
                          [value](auto mark) { return value.starts_with(mark); })) {
    return "quotation marks are a part of the value";
  }
  return value.contains("${") ? kUnfilled : "";
}

std::vector<std::string> SettingHints(const ConfigMap& settings) {
  std::vector<std::string> hints;
  std::vector<std::string_view> former;
  std::string unknown;
  int unnamed = 0;
  for (const auto& [name, value] : settings) {
    if (IsFormer(name)) {
      former.push_back(name);
    } else if (IsKnown(name)) {
      AddHintAbout(name, Trim(value), hints);
    } else if (const std::string instead = InsteadOf(name); !instead.empty()) {
      hints.push_back("unknown setting " + Quotable(name) + instead);
    } else if (!LooksLikeSetting(name, value)) {
      ++unnamed;
    } else {
      unknown += (unknown.empty() ? "" : ", ") + Quotable(name);
    }
  }
  if (unnamed > 0) {
    hints.push_back("lines that are not settings: " + std::to_string(unnamed) +
                    " (not shown, they may be secret); a value of several lines needs a backslash "
                    "at the end of each");
  }
  // Files of Confluent's and of plugins have dozens.
  if (!unknown.empty()) hints.push_back("unknown settings, which have no effect: " + unknown);
  if (!former.empty()) {
    hints.push_back("ignored, since neither Kafka 4 nor this broker has them: " +
                    Join(former, ", "));
  }
  return hints;
}

std::string_view MistakenDirectory(std::string_view path) {
  const std::string_view part = MistakenPart(path);
  return part.empty() ? MistakenPath(path) : part;
}

bool IsStrayLine(std::string_view name, std::string_view value) {
  return !IsKnown(name) && !LooksLikeSetting(name, value);
}

}  // namespace gneiss::server

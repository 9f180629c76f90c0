// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace gneiss::server {

// Numbers as DescribeConfigs v3+ sends them.
enum class ConfigType : std::int8_t {
  kUnknown = 0,  // levels of loggers, and what only a plugin knows
  kBoolean = 1,
  kString = 2,
  kInt = 3,
  kShort = 4,
  kLong = 5,
  kDouble = 6,
  kList = 7,
  kClass = 8,
  kPassword = 9,
};

// Lists of replicas: "*" alone, or elements partition:broker.
inline constexpr std::string_view kThrottledReplicas = "*|partition:broker";

inline constexpr bool kDynamic = true;  // ConfigKey::dynamic, in lists of keys

// One setting: its type, Kafka 4.4's default and what it may be.
struct ConfigKey {
  std::string_view name;
  ConfigType type = ConfigType::kString;
  std::optional<std::string_view> default_value = std::nullopt;  // nullopt: null
  // What a value must be, beyond its type. Empty: anything. Numbers: "lo..hi" (either side may be
  // left out), several alternatives apart by ','. Text: "a|b|c". Lists: each element "a|b", or
  // kThrottledReplicas.
  std::string_view allowed = {};
  bool dynamic = true;                  // may be changed at run time
  std::string_view broker_name = {};    // topics, groups: the broker's setting that is the default
  std::string_view documentation = {};  // our own words; empty: none
};

// Sorted by name. Threads: any.
std::span<const ConfigKey> TopicKeys();
std::span<const ConfigKey> BrokerKeys();
// The settings that are ours. Like some of Kafka's they are described only when they are set.
inline constexpr const char* kMemoryMaxBytes = "gneiss.memory.max.bytes";
inline constexpr const char* kOpenListenersKey = "gneiss.open.listeners";
inline constexpr const char* kInitialControllersKey = "gneiss.initial.controllers";
inline constexpr const char* kBootstrapFeaturesKey = "gneiss.bootstrap.features";
// A property of Java's that names a file with the users of PLAIN, which people give in KAFKA_OPTS.
inline constexpr const char* kJaasFileKey = "java.security.auth.login.config";
// Broker settings for the upstream cluster. TLS and OAUTHBEARER keys may have the prefix too.
inline constexpr std::string_view kUpstreamPrefix = "upstream.";
std::span<const ConfigKey> UpstreamKeys();
std::optional<ConfigKey> FindUpstreamKey(std::string_view name);  // borrows `name`
std::span<const ConfigKey> GroupKeys();
std::span<const ConfigKey> InternalGroupKeys();  // described only where they are set
// Topic configs of our own; those that are not dynamic may be given only when a topic is created.
// Not among TopicKeys, which every topic is described with.
std::span<const ConfigKey> GneissTopicKeys();
const ConfigKey* FindTopicKey(std::string_view name);   // of either kind; null when unknown
const ConfigKey* FindBrokerKey(std::string_view name);  // null when unknown
const ConfigKey* FindGroupKey(std::string_view name);   // null when unknown
// Settings that Kafka describes only where they are set; none may change at run time.
bool IsInternalBrokerKey(std::string_view name);
// The key by which a broker's setting of any name is checked and described: a known one; a
// listener's own ("listener.name.NAME.max.connections"), as the key behind the prefix; or one that
// only a plugin may know, whose value is nobody's business here. The result borrows `name`.
ConfigKey BrokerKeyOf(std::string_view name);
// What stands behind "listener.name.NAME."; empty for other names.
std::string_view ListenerKeyBase(std::string_view name);
// The known broker key nearest to a mistyped one; empty when none is near.
std::string_view NearestBrokerKey(std::string_view name);

bool IsSensitive(const ConfigKey& key);

// Checks type and bounds; blanks around the value are trimmed as Kafka does. The end of a sentence,
// which says what is allowed; "" if the value is taken.
std::string WhyRefused(const ConfigKey& key, std::string_view value);

// The same with key and value as a whole sentence, fit for a client.
Status CheckConfigValue(const ConfigKey& key, std::string_view value);

// A value that CheckConfigValue has passed, as Kafka shows it: " 07 " is "7", "TRUE" is "true".
std::string CanonicalConfigValue(const ConfigKey& key, std::string_view value);

// Parsers for values that CheckConfigValue has passed.
std::int64_t ConfigInteger(std::string_view value);
double ConfigDouble(std::string_view value);
bool ConfigBoolean(std::string_view value);

}  // namespace gneiss::server

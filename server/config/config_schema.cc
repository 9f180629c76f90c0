// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_schema.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <iterator>
#include <limits>
#include <string>
#include <vector>

#include "protocol/base/nearest_name.h"
#include "server/base/text.h"
#include "server/config/console_keys.h"
#include "server/config/coordinator_keys.h"
#include "server/config/disk_keys.h"
#include "server/config/log_format_key.h"
#include "server/config/process_roles.h"
#include "server/config/proxy_protocol_keys.h"
#include "server/config/registry_keys.h"
#include "server/config/remote_keys.h"
#include "server/config/share_keys.h"
#include "server/config/storage_keys.h"
#include "server/metadata/metadata_recovery.h"
#include "server/metadata/schema_ids_config.h"

namespace gneiss::server {
namespace {

const ConfigKey* Find(std::span<const ConfigKey> keys, std::string_view name) {
  const auto it = std::ranges::lower_bound(keys, name, {}, &ConfigKey::name);
  return it != keys.end() && it->name == name ? &*it : nullptr;
}

// What Java reads as a double, except hexadecimal digits, "NaN" and "Infinity".
std::optional<double> ParseDouble(std::string_view text) {
  constexpr std::string_view kTypeSuffixes = "fFdD";
  if (text.size() > 1 && kTypeSuffixes.contains(text.back())) text.remove_suffix(1);
  if (text.empty() || text.find_first_not_of("0123456789.eE+-") != text.npos) return std::nullopt;
  const std::string digits(text);
  char* end = nullptr;
  const double value = std::strtod(digits.c_str(), &end);
  if (end != digits.c_str() + digits.size()) return std::nullopt;
  constexpr double kMax = std::numeric_limits<double>::max();
  return std::clamp(value, -kMax, kMax);
}

struct IntegerLimits {
  std::int64_t low;
  std::int64_t high;
};
template <class Int>
constexpr IntegerLimits kLimitsOf{std::numeric_limits<Int>::min(), std::numeric_limits<Int>::max()};

std::optional<IntegerLimits> IntegerLimitsOf(ConfigType type) {
  if (type == ConfigType::kShort) return kLimitsOf<std::int16_t>;
  if (type == ConfigType::kInt) return kLimitsOf<std::int32_t>;
  if (type == ConfigType::kLong) return kLimitsOf<std::int64_t>;
  return std::nullopt;
}

// What is allowed, as a refusal tells it: for whole numbers with both ends of each range.
std::string AllowedText(const ConfigKey& key) {
  const std::optional<IntegerLimits> limits = IntegerLimitsOf(key.type);
  if (!limits) return std::string(key.allowed);
  std::string text;
  for (const std::string_view one : Split(key.allowed.empty() ? ".." : key.allowed, ',')) {
    if (!text.empty()) text += ',';
    if (one.starts_with("..")) text += std::to_string(limits->low);
    text += one;
    if (one.ends_with("..")) text += std::to_string(limits->high);
  }
  return text;
}

// `allowed` holds alternatives like "1..9" or "-1". Kafka compares as doubles, too.
bool InRange(std::string_view allowed, double value) {
  const std::vector<std::string_view> ranges = Split(allowed, ',');
  return allowed.empty() || std::ranges::any_of(ranges, [value](std::string_view one) {
           const std::size_t dots = one.find("..");
           if (dots == std::string_view::npos) return ParseDouble(one) == value;
           const std::optional<double> low = ParseDouble(one.substr(0, dots));
           const std::optional<double> high = ParseDouble(one.substr(dots + 2));
           return (!low || *low <= value) && (!high || value <= *high);
         });
}

// Which end of its range a number is beyond, in Kafka's words; "" where there are several ranges.
std::string BeyondTheRange(const ConfigKey& key, std::string_view value) {
  const std::size_t dots = key.allowed.find("..");
  const bool is_number = IntegerLimitsOf(key.type) || key.type == ConfigType::kDouble;
  const std::optional<double> number = ParseDouble(value);
  if (!is_number || !number || dots == key.allowed.npos || key.allowed.contains(',')) return "";
  const std::string_view low = key.allowed.substr(0, dots);
  const std::string_view high = key.allowed.substr(dots + 2);
  if (!low.empty() && number < ParseDouble(low)) {
    return "Value must be at least " + std::string(low);
  }
  if (!high.empty() && number > ParseDouble(high)) {
    return "Value must be no more than " + std::string(high);
  }
  return "";
}

// Settings that Kafka compares without regard to letter case.
constexpr std::string_view kInAnyCase[] = {
    "schema.registry.compatibility.level",
    "group.consumer.migration.policy",
    "sasl.oauthbearer.assertion.algorithm",
};

// Lists and texts that, once they are set, must not be empty.
constexpr std::string_view kNeverEmpty[] = {
    "advertised.listeners",
    "controller.listener.names",
    "group.consumer.assignors",
    "group.coordinator.rebalance.protocols",
    "group.share.assignors",
    "group.streams.assignors",
    "listeners",
    "log.dir",
    "log.dirs",
    "process.roles",
    "remote.log.metadata.manager.class.name",
    "remote.log.metadata.manager.impl.prefix",
    "remote.log.metadata.manager.listener.name",
    "remote.log.storage.manager.class.name",
    "remote.log.storage.manager.impl.prefix",
};

// Older releases of Kafka take "A,B," for two directories, and so do we.
constexpr std::string_view kWithGaps[] = {"log.dir", "log.dirs"};

bool IsOneOf(const ConfigKey& key, std::string_view value) {
  if (key.allowed.empty()) return true;
  const bool in_any_case = IsAmong(kInAnyCase, key.name);
  return std::ranges::any_of(Split(key.allowed, '|'), [&](std::string_view known) {
    return known == value || (in_any_case && EqualsIgnoringCase(known, value));
  });
}

// "*" alone, or elements partition:broker.
bool AreThrottledReplicas(const std::vector<std::string_view>& elements) {
  const auto is_number = [](std::string_view part) {
    return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
  };
  const auto is_replica = [&](std::string_view element) {
    const std::vector<std::string_view> parts = Split(element, ':');
    return element.empty() || (parts.size() == 2 && std::ranges::all_of(parts, is_number));
  };
  return std::ranges::all_of(elements, is_replica) || Join(elements, "") == "*";
}

// Why a value is refused; "" if it is taken.
std::string ListFault(const ConfigKey& key, std::string_view value) {
  const std::vector<std::string_view> elements = SplitList(value);
  if (key.allowed == kThrottledReplicas) {
    return AreThrottledReplicas(elements) ? "" : "it must be a list of replicas";
  }
  for (const std::string_view element : elements) {
    if (element.empty() && !IsAmong(kWithGaps, key.name)) {
      return "there is a comma too many, as one element is empty";
    }
    if (key.allowed == kGroupDurations) {
      if (!ParseGroupDuration(element)) return Quotable(element) + " is not GROUP:MILLISECONDS";
    } else if (!IsOneOf(key, element)) {
      return Quotable(element) + " is not known";
    }
  }
  return "";
}

std::string IntegerFault(const ConfigKey& key, std::string_view value) {
  constexpr std::string_view kOutOfRange = "it is out of range";
  const auto number = ParseJavaNumber<std::int64_t>(value);
  if (!number) {
    constexpr std::size_t kDigitsMax = std::numeric_limits<std::int64_t>::digits10;
    const bool is_too_long =
        value.size() > kDigitsMax && value.find_first_not_of("0123456789", 1) == value.npos;
    return std::string(is_too_long ? kOutOfRange : "it must be a whole number without a unit");
  }
  const IntegerLimits limits = *IntegerLimitsOf(key.type);
  const bool fits = *number >= limits.low && *number <= limits.high &&
                    InRange(key.allowed, static_cast<double>(*number));
  return std::string(fits ? "" : kOutOfRange);
}

std::string DoubleFault(const ConfigKey& key, std::string_view value) {
  const std::optional<double> number = ParseDouble(value);
  if (!number) return "it must be a number";
  return InRange(key.allowed, *number) ? "" : "it is out of range";
}

std::string ValueFault(const ConfigKey& key, std::string_view value) {
  if (value.empty() && IsAmong(kNeverEmpty, key.name)) return "it must not be empty";
  switch (key.type) {
    case ConfigType::kBoolean:
      return EqualsIgnoringCase(value, "true") || EqualsIgnoringCase(value, "false")
                 ? ""
                 : "it must be true or false";
    case ConfigType::kShort:
    case ConfigType::kInt:
    case ConfigType::kLong:
      return IntegerFault(key, value);
    case ConfigType::kDouble:
      return DoubleFault(key, value);
    case ConfigType::kList:
      return ListFault(key, value);
    case ConfigType::kString:
      return IsOneOf(key, value) ? "" : "it is not known";
    case ConfigType::kClass:
    case ConfigType::kPassword:
    case ConfigType::kUnknown:
      break;
  }
  return "";
}

// The shortest text that reads back the same, as Java writes it: "1.0", "0.25", "1.0E-5".
std::string DoubleText(double value) {
  constexpr double kPlainMin = 1e-3;
  constexpr double kPlainMax = 1e7;
  const double size = std::abs(value);
  const bool plain = size == 0 || (size >= kPlainMin && size < kPlainMax);
  char digits[32];
  const char* const end =
      std::to_chars(std::begin(digits), std::end(digits), value,
                    plain ? std::chars_format::fixed : std::chars_format::scientific)
          .ptr;
  const std::string_view text(digits, end);
  const std::size_t mark = std::min(text.find('e'), text.size());
  std::string result(text.substr(0, mark));
  if (result.find('.') == std::string::npos) result += ".0";
  if (mark == text.size()) return result;
  std::string_view exponent = text.substr(mark + 1);
  if (exponent.front() == '+') exponent.remove_prefix(1);
  return result + "E" + std::to_string(ConfigInteger(exponent));
}

}  // namespace

const ConfigKey* FindTopicKey(std::string_view name) {
  const ConfigKey* const key = Find(TopicKeys(), name);
  return key != nullptr ? key : Find(GneissTopicKeys(), name);
}
const ConfigKey* FindBrokerKey(std::string_view name) { return Find(BrokerKeys(), name); }
const ConfigKey* FindGroupKey(std::string_view name) {
  const ConfigKey* const key = Find(GroupKeys(), name);
  return key != nullptr ? key : Find(InternalGroupKeys(), name);
}

std::string_view ListenerKeyBase(std::string_view name) {
  constexpr std::string_view kPrefix = "listener.name.";
  if (!name.starts_with(kPrefix)) return {};
  const std::size_t dot = name.find('.', kPrefix.size());
  return dot == std::string_view::npos ? std::string_view() : name.substr(dot + 1);
}

std::optional<ConfigKey> FindUpstreamKey(std::string_view name) {
  if (const ConfigKey* own = Find(UpstreamKeys(), name)) return *own;
  if (!name.starts_with("upstream.ssl.") && !name.starts_with("upstream.sasl.oauthbearer.") &&
      !name.starts_with("upstream.sasl.login.")) {
    return std::nullopt;
  }
  const ConfigKey* const base = FindBrokerKey(name.substr(kUpstreamPrefix.size()));
  if (base == nullptr) return std::nullopt;
  return ConfigKey{.name = name, .type = base->type, .allowed = base->allowed, .dynamic = false};
}

ConfigKey BrokerKeyOf(std::string_view name) {
  if (const ConfigKey* known = FindBrokerKey(name)) return *known;
  if (const auto of_upstream = FindUpstreamKey(name)) return *of_upstream;
  if (const ConfigKey* share = Find(GneissShareKeys(), name)) return *share;
  if (const ConfigKey* console = Find(kConsoleKeys, name)) return *console;
  if (const ConfigKey* registry = Find(kRegistryKeys, name)) return *registry;
  if (const ConfigKey* remote = Find(kRemoteKeys, name)) return *remote;
  if (const ConfigKey* storage = Find(kStorageKeys, name)) return *storage;
  // Rates that have no default and that Kafka describes only when they are set: bytes per second.
  constexpr std::string_view kReplicationRates[] = {
      "follower.replication.throttled.rate",
      "leader.replication.throttled.rate",
      "replica.alter.log.dirs.io.max.bytes.per.second",
  };
  if (std::ranges::find(kReplicationRates, name) != std::end(kReplicationRates)) {
    return {.name = name, .type = ConfigType::kLong, .allowed = "0.."};
  }
  if (name == kScanRateKey || name == kScanIntervalKey || name == kStallTimeoutKey) {
    const char* const allowed = name == kStallTimeoutKey ? "1000.." : "0..";
    return {.name = name, .type = ConfigType::kLong, .allowed = allowed, .dynamic = false};
  }
  if (name == kIdleFlushKey)
    return {.name = name, .type = ConfigType::kInt, .allowed = "0..", .dynamic = false};
  if (name == kSkipLostRecordsKey)
    return {.name = name, .type = ConfigType::kBoolean, .dynamic = false};
  if (name == kLogFormatKey.name) return kLogFormatKey;
  if (name == kProxyProtocolListenersKey || name == kProxyProtocolTrustedKey ||
      name == kOpenListenersKey)
    return {.name = name, .type = ConfigType::kList, .dynamic = false};
  if (name == kCoordinatorMemoryKey) {
    return {.name = name, .type = ConfigType::kLong, .allowed = "1048576..", .dynamic = false};
  }
  if (name == kMemoryMaxBytes) {
    return {.name = name, .type = ConfigType::kLong, .allowed = "67108864..", .dynamic = false};
  }
  if (name == kInitialControllersKey || name == kBootstrapFeaturesKey) {
    return {.name = name, .dynamic = false};
  }
  if (IsSchemaIdsConfig(name)) return {.name = name};
  if (name == kRecoveryKey) return {.name = name, .type = ConfigType::kLong, .allowed = "0.."};
  if (name == kQuorumEnableKey)
    return {.name = name, .type = ConfigType::kBoolean, .dynamic = false};
  if (name == kJaasFileKey) return {.name = name, .dynamic = false};  // a path is no secret
  ConfigKey key{.name = name, .type = ConfigType::kUnknown, .dynamic = false};
  if (const ConfigKey* base = FindBrokerKey(ListenerKeyBase(name))) {
    key.type = base->type;
    key.allowed = base->allowed;
  }
  return key;
}

std::string_view NearestBrokerKey(std::string_view name) {
  std::vector<std::string_view> names;
  for (const ConfigKey& key : BrokerKeys()) names.push_back(key.name);
  for (const ConfigKey& key : UpstreamKeys()) names.push_back(key.name);
  for (const ConfigKey& key : GneissShareKeys()) names.push_back(key.name);
  for (const ConfigKey& key : kConsoleKeys) names.push_back(key.name);
  for (const ConfigKey& key : kRegistryKeys) names.push_back(key.name);
  for (const ConfigKey& key : kRemoteKeys) names.push_back(key.name);
  for (const ConfigKey& key : kStorageKeys) names.push_back(key.name);
  return NearestName(name, names);
}

bool IsSensitive(const ConfigKey& key) {
  return key.type == ConfigType::kPassword || key.type == ConfigType::kUnknown;
}

std::string WhyRefused(const ConfigKey& key, std::string_view value) {
  const std::string fault = ValueFault(key, Trim(value));
  const std::string allowed = fault.empty() ? "" : AllowedText(key);
  return allowed.empty() ? fault : fault + " (allowed: " + allowed + ")";
}

Status CheckConfigValue(const ConfigKey& key, std::string_view value) {
  std::string why = WhyRefused(key, value);
  if (why.empty()) return {};
  if (const std::string beyond = BeyondTheRange(key, Trim(value)); !beyond.empty()) {
    why = beyond + " (allowed: " + AllowedText(key) + ")";
  }
  return Fail(Errc::kInvalidArgument, "Invalid value " + Quotable(Trim(value)) +
                                          " for configuration " + std::string(key.name) + ": " +
                                          why);
}

std::string CanonicalConfigValue(const ConfigKey& key, std::string_view value) {
  switch (key.type) {
    case ConfigType::kBoolean:
      return ConfigBoolean(value) ? "true" : "false";
    case ConfigType::kShort:
    case ConfigType::kInt:
    case ConfigType::kLong:
      return std::to_string(ConfigInteger(value));
    case ConfigType::kDouble:
      return DoubleText(ConfigDouble(value));
    case ConfigType::kList:
      if (key.allowed == kThrottledReplicas) return Join(SplitList(value), ",");
      return Join(Distinct(SplitList(value)), ",");
    default:
      return std::string(Trim(value));
  }
}

std::int64_t ConfigInteger(std::string_view value) {
  return ParseJavaNumber<std::int64_t>(Trim(value)).value_or(0);
}
double ConfigDouble(std::string_view value) { return ParseDouble(Trim(value)).value_or(0); }
bool ConfigBoolean(std::string_view value) { return EqualsIgnoringCase(Trim(value), "true"); }

}  // namespace gneiss::server

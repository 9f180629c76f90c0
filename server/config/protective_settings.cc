// SPDX-License-Identifier: Apache-2.0
#include "server/config/protective_settings.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "server/base/text.h"
#include "server/config/config_schema.h"

namespace gneiss::server {
namespace {

// How well a valid value protects records. Higher is better.
std::int64_t Longer(std::string_view value) {
  return ConfigInteger(value) < 0 ? INT64_MAX : ConfigInteger(value);
}
std::int64_t Sooner(std::string_view value) {
  return -std::max<std::int64_t>(ConfigInteger(value), 0);
}
std::int64_t WithoutDelete(std::string_view value) { return value.contains("delete") ? 0 : 1; }
std::int64_t Off(std::string_view value) { return ConfigBoolean(value) ? 0 : 1; }
// Retention by a producer's timestamps can delete a record at once.
std::int64_t BrokerTime(std::string_view value) { return value == "LogAppendTime" ? 1 : 0; }

struct Protection {
  const char* name;
  std::int64_t (*rank)(std::string_view value);
  const char* implied = nullptr;  // the default, where it comes from another setting
};
constexpr Protection kProtections[] = {
    {"log.cleaner.delete.retention.ms", Longer},
    {"log.cleaner.enable", Off},
    {"log.cleaner.min.compaction.lag.ms", Longer},
    {"log.cleanup.policy", WithoutDelete},
    {"log.flush.interval.messages", Sooner},
    {"log.flush.interval.ms", Sooner, "9223372036854775807"},
    {"log.message.timestamp.type", BrokerTime},
    {kRetentionMs, Longer, "604800000"},
    {"min.insync.replicas", Longer},
    {"offsets.retention.minutes", Longer},
    {"producer.id.expiration.ms", Longer},
    {"transactional.id.expiration.ms", Longer},
};

}  // namespace

void AddRetentionMs(ConfigMap& settings) {
  for (const auto& [name, unit_ms] :
       {std::pair("log.retention.minutes", 60'000), std::pair("log.retention.hours", 3'600'000)}) {
    const auto value = ParseNumber<std::int32_t>(settings[name]);
    if (value)
      settings.try_emplace(kRetentionMs,
                           std::to_string(*value < 0 ? -1 : std::int64_t{*value} * unit_ms));
  }
}

void KeepMostProtective(const ConfigMap& settings, ConfigMap& best) {
  for (const Protection& one : kProtections) {
    const ConfigKey& key = *FindBrokerKey(one.name);
    const auto value = settings.find(one.name);
    if (value == settings.end() || !CheckConfigValue(key, value->second)) continue;
    const std::string_view present = best.contains(one.name)  ? best.at(one.name)
                                     : one.implied != nullptr ? std::string_view(one.implied)
                                                              : *key.default_value;
    const std::string canonical = CanonicalConfigValue(key, value->second);
    if (one.rank(canonical) > one.rank(present)) best[one.name] = canonical;
  }
}

bool IsStatedIn(const ConfigMap& given, const std::string& name) {
  if (name == "log.flush.interval.ms" && given.contains("log.flush.scheduler.interval.ms"))
    return true;
  return given.contains(name) ||
         (name == kRetentionMs &&
          (given.contains("log.retention.minutes") || given.contains("log.retention.hours")));
}

ConfigMap StatedRetention(const ConfigMap& given) {
  ConfigMap all = given, stated;
  AddRetentionMs(all);
  for (const char* const name : kRetentionSettings) {
    if (all.contains(name)) stated[name] = CanonicalConfigValue(*FindBrokerKey(name), all.at(name));
  }
  return stated;
}

}  // namespace gneiss::server

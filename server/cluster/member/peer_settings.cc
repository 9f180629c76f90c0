// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/peer_settings.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/utf8.h"
#include "protocol/messages/describe_configs.h"
#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/node_properties.h"
#include "server/config/effective_config.h"
#include "server/metadata/broker_address.h"

namespace gneiss::server {
namespace {

constexpr char kRetentionMs[] = "log.retention.ms";
constexpr char kAuthorizer[] = "authorizer.class.name";
// Stored in place of the settings while no Kafka broker has responded.
constexpr char kUnknownSettings[] = "unknown";
// And until a new broker has seen its cluster.
constexpr char kNewBroker[] = "new";
constexpr std::chrono::seconds kPeerTimeout{5}, kAllPeersTimeout{15};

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

void AddRetentionMs(ConfigMap& settings) {
  for (const auto& [name, unit_ms] :
       {std::pair("log.retention.minutes", 60'000), std::pair("log.retention.hours", 3'600'000)}) {
    const auto value = ParseNumber<std::int32_t>(settings[name]);
    if (value)
      settings.try_emplace(kRetentionMs,
                           std::to_string(*value < 0 ? -1 : std::int64_t{*value} * unit_ms));
  }
}

// Adds what `settings` protect better than the defaults and than `best`.
void KeepBest(const ConfigMap& settings, ConfigMap& best) {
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

bool IsGiven(const BrokerConfig& config, const std::string& name) {
  const ConfigMap& given = config.static_values;
  if (name == "log.flush.interval.ms" && given.contains("log.flush.scheduler.interval.ms"))
    return true;
  return given.contains(name) ||
         (name == kRetentionMs &&
          (given.contains("log.retention.minutes") || given.contains("log.retention.hours")));
}

ConfigMap ParseStoredSettings(std::string_view text) {
  ConfigMap stored, valid;
  for (const std::string_view line : Split(text, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals != line.npos) stored.emplace(line.substr(0, equals), line.substr(equals + 1));
  }
  KeepBest(stored, valid);
  return valid;
}

struct Survey {
  bool has_kafka = false;
  bool has_response = false;
  std::string error = "none of them is running";
};

Survey AskKafkaBrokers(const BrokerConfig& config, const MetadataImage& image,
                       const DescribePeer& describe, ConfigMap& best) {
  Survey survey;
  const TimePoint deadline = Clock::System().Now() + kAllPeersTimeout;
  for (const auto& [id, broker] : image.brokers()) {
    if (id == config.node_id || SupportedRange(broker, kUncleanRecoveryFeature).max > 0) continue;
    survey.has_kafka = true;
    if (broker.fenced || Clock::System().Now() >= deadline) continue;
    Result<ConfigMap> settings = describe(image, id);
    if (!settings) {
      survey.error = "broker " + std::to_string(id.value()) + ": " + settings.error().detail;
      continue;
    }
    LOG_IF(WARNING,
           !survey.has_response && !config.authorizer.enabled && !(*settings)[kAuthorizer].empty())
        << "cluster: broker " << id << " has an authorizer and this one has none, so clients here "
        << "bypass the ACLs: set " << kAuthorizer;
    survey.has_response = true;
    AddRetentionMs(*settings);
    KeepBest(*settings, best);
  }
  return survey;
}

}  // namespace

DescribePeer DescribeOverNetwork(const BrokerConfig& config, PeerOptions options) {
  options.timeout = kPeerTimeout;
  return [&config, options](const MetadataImage& image, BrokerId id) -> Result<ConfigMap> {
    GNEISS_ASSIGN_OR_RETURN(const HostPort address,
                            FindBrokerAddress(image, id, config.inter_broker_listener));
    GNEISS_ASSIGN_OR_RETURN(const auto connection, PeerConnection::Open(address, options));
    protocol::DescribeConfigsRequest request;
    request.resources.push_back({std::to_underlying(ConfigResourceType::kBroker),
                                 std::to_string(id.value()), std::nullopt});
    GNEISS_ASSIGN_OR_RETURN(const auto response,
                            connection->Call<protocol::DescribeConfigsResponse>(request));
    if (response.results.size() != 1) return Fail(Errc::kMalformed, "its response has no result");
    if (const std::int16_t error = response.results[0].error_code; error != 0)
      return Fail(Errc::kInvalidArgument,
                  std::string(ToString(protocol::ErrorCodeFromWire(error))));
    ConfigMap settings;
    for (const auto& one : response.results[0].configs) {
      if (one.value) settings[one.name] = *one.value;
    }
    return settings;
  };
}

Status ExpectPeerSettings(engine::MetadataLog& log) {
  return log.SetProperty(kPeerSettingsProperty, kNewBroker);
}

Status AdoptPeerSettings(const BrokerConfig& config, const MetadataImage& image,
                         engine::MetadataLog& log, const DescribePeer& describe) {
  const Result<std::string> read = log.GetProperty(kPeerSettingsProperty);
  if (!read && read.error().code != Errc::kNotFound) return std::unexpected(read.error());
  const std::string stored = read.value_or("");
  ConfigMap best = ParseStoredSettings(stored);
  const Survey survey = AskKafkaBrokers(config, image, describe, best);
  const bool is_unknown = !survey.has_response && (stored == kUnknownSettings ||
                                                   (stored == kNewBroker && survey.has_kafka));
  const std::string next =
      is_unknown ? kUnknownSettings
                 : Join(best, "\n", [](const auto& one) { return one.first + "=" + one.second; });
  if (next != stored) GNEISS_RETURN_IF_ERROR(log.SetProperty(kPeerSettingsProperty, next));
  LOG_IF(WARNING, survey.has_kafka && !survey.has_response)
      << "cluster: cannot compare this broker's defaults with the settings of Kafka's brokers ("
      << PrintableText(survey.error) << "). That needs DescribeConfigs on the cluster";
  if (is_unknown) best[kRetentionMs] = "-1";
  std::erase_if(best, [&config](const auto& one) { return IsGiven(config, one.first); });
  for (const auto& [name, value] : best) {
    LOG_IF(WARNING, !BrokerSettingIfGiven(config, image, name))
        << "cluster: " << name << '=' << value << " replaces this broker's default, which "
        << (is_unknown ? "may protect" : "protects")
        << " records less than the setting of the cluster's Kafka brokers. Add that line, or a "
           "value of your own, to its settings"
        << (name == kRetentionMs ? "; log.retention.hours counts too" : "");
  }
  config.adopted->Set(std::move(best));
  return {};
}

}  // namespace gneiss::server

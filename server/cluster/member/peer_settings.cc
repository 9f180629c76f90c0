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
#include "server/cluster/controller/retention_plan.h"
#include "server/config/effective_config.h"
#include "server/config/open_listeners.h"
#include "server/config/protective_settings.h"
#include "server/metadata/broker_address.h"

namespace gneiss::server {
namespace {

constexpr char kAuthorizer[] = "authorizer.class.name";
// Stored in place of the settings while no Kafka broker has responded.
constexpr char kUnknownSettings[] = "unknown";
// And until a new broker has seen its cluster.
constexpr char kNewBroker[] = "new";
constexpr std::chrono::seconds kPeerTimeout{5}, kAllPeersTimeout{15};

ConfigMap ParseStoredSettings(std::string_view text) {
  ConfigMap stored, valid;
  for (const std::string_view line : Split(text, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals != line.npos) stored.emplace(line.substr(0, equals), line.substr(equals + 1));
  }
  KeepMostProtective(stored, valid);
  return valid;
}

struct Survey {
  bool has_kafka = false;
  bool has_response = false;
  bool has_authorizer = false;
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
    if (!(*settings)[kAuthorizer].empty()) survey.has_authorizer = true;
    survey.has_response = true;
    AddRetentionMs(*settings);
    KeepMostProtective(*settings, best);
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
  if (!HasDefaultReplication(image)) {  // Kafka's controllers keep nobody's retention
    for (const auto& [id, broker] : image.brokers()) {
      if (id != config.node_id) KeepMostProtective(RetentionOf(broker), best);
    }
  }
  const Survey survey = AskKafkaBrokers(config, image, describe, best);
  if (survey.has_authorizer && SkipsAcls(config))
    return MissingAuthorizer(config, "the cluster's Kafka brokers have an authorizer");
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
  std::erase_if(best,
                [&config](const auto& one) { return IsStatedIn(config.static_values, one.first); });
  for (const auto& [name, value] : best) {
    LOG_IF(WARNING, !BrokerSettingIfGiven(config, image, name))
        << "cluster: " << name << '=' << value << " replaces this broker's default, which "
        << (is_unknown ? "may protect" : "protects")
        << " records less than the setting of the cluster's other brokers. Add that line, or a "
           "value of your own, to its settings"
        << (name == kRetentionMs ? "; log.retention.hours counts too" : "");
  }
  config.adopted->Set(std::move(best));
  return {};
}

}  // namespace gneiss::server

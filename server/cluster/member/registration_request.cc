// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/registration_request.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "server/cluster/controller/broker_protections.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/retention_plan.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/config/listener_config.h"
#include "server/config/tiering_rules.h"

namespace gneiss::server {

protocol::BrokerRegistrationRequest DescribeSelf(const BrokerConfig& config,
                                                 const std::vector<ListenerConfig>& listeners) {
  protocol::BrokerRegistrationRequest request;
  request.broker_id = config.node_id.value();
  request.rack = config.rack;
  for (const ListenerConfig& listener : listeners) {
    const std::vector<ListenerConfig>& advertised = config.advertised_listeners;
    const auto told = std::ranges::find(advertised, listener.name, &ListenerConfig::name);
    if (!advertised.empty() && told == advertised.end()) continue;
    const ListenerConfig& by = told == advertised.end() ? listener : *told;
    auto& described = request.listeners.emplace_back();
    described.name = listener.name;
    described.host = AdvertisedHost(by.host);
    described.port = by.port == 0 ? listener.port : by.port;
    described.security_protocol = static_cast<std::int16_t>(listener.protocol);
  }
  for (const Feature& feature : MemberFeatures()) {
    request.features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  const Feature replication = DefaultReplicationFeature(config);
  request.features.push_back({std::string(replication.name), replication.min, replication.max});
  for (std::string& name : RetentionFeatures(config))
    request.features.push_back({std::move(name), 0, 1});
  for (const Feature& feature : ProtectionFeatures(config)) {
    request.features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  if (HasTieredStorage(config))
    request.features.push_back({std::string(kTieredStorageFeature), 0, kTieredStorageLevel});
  return request;
}

std::optional<std::string> WhyNotToBeTaken(const MetadataImage& image) {
  const std::vector<Feature> declared = MemberFeatures();
  for (const auto& [name, level] : image.features()) {
    const auto known = std::ranges::find(declared, name, &Feature::name);
    const std::int16_t min = known == declared.end() ? std::int16_t{0} : known->min;
    const std::int16_t max = known == declared.end() ? std::int16_t{0} : known->max;
    if (level >= min && level <= max) continue;
    const std::string has = name + " " + std::to_string(level);
    if (level < min) {
      return "the cluster has " + has + " and this broker needs " + std::to_string(min) +
             " or more: raise it with kafka-features upgrade";
    }
    return "the cluster has " + has + " and this broker supports up to " + std::to_string(max) +
           ": run a newer version of it, or lower the feature with kafka-features downgrade";
  }
  return std::nullopt;
}

}  // namespace gneiss::server

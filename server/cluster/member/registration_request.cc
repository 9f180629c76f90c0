// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/registration_request.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include <unistd.h>

#include "server/cluster/controller/features.h"

namespace gneiss::server {
namespace {

// Features of every new cluster, which takes no broker that does not declare them. What they are
// about is not served: the APIs are missing in ApiVersions, and so are these features, so that no
// client tries. kraft.version says how controllers keep their voters, which no broker has to know.
constexpr std::array kDeclaredOnly{Feature{kKraftVersionFeature, 0, kKraftVersionOfMembers},
                                   Feature{"share.version", 0, 2},
                                   Feature{"streams.version", 0, 1}};

std::vector<Feature> DeclaredFeatures() {
  std::vector<Feature> declared(kDeclaredOnly.begin(), kDeclaredOnly.end());
  for (const Feature& served : kFeatures) {
    if (std::ranges::find(declared, served.name, &Feature::name) == declared.end()) {
      declared.push_back(served);
    }
  }
  return declared;
}

std::string HostOfThisMachine() {
  char name[256] = {};  // Linux allows 64
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "localhost";
}

bool IsEveryInterface(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

}  // namespace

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
    described.host = IsEveryInterface(by.host) ? HostOfThisMachine() : by.host;
    described.port = by.port == 0 ? listener.port : by.port;
    described.security_protocol = static_cast<std::int16_t>(listener.protocol);
  }
  for (const Feature& feature : DeclaredFeatures()) {
    request.features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  return request;
}

std::optional<std::string> WhyNotToBeTaken(const MetadataImage& image) {
  const std::vector<Feature> declared = DeclaredFeatures();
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

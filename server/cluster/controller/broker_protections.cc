// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/broker_protections.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "server/config/open_listeners.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kSkipsAclsFeature = "gneiss.skips.acls";
constexpr std::string_view kDeniesByDefaultFeature = "gneiss.denies.by.default";
constexpr std::string_view kClosedControllersFeature = "gneiss.closed.controllers";

template <class Registration>
bool Declares(const Registration& registration, std::string_view feature) {
  return SupportedRange(registration, feature).max > 0;
}

bool DeniesByDefault(const AuthorizerConfig& authorizer) {
  return authorizer.enabled && !authorizer.allow_without_acl;
}

bool AnotherBrokerDeclares(const MetadataImage& image, BrokerId self, std::string_view feature) {
  return std::ranges::any_of(image.brokers(), [&](const auto& entry) {
    return entry.first != self && Declares(entry.second, feature);
  });
}

// An authorizer that allows everything until there is an ACL can be added by a rolling restart.
bool RestrictsClients(const MetadataImage& image, const BrokerConfig& controller,
                      const protocol::BrokerRegistrationRequest& request) {
  const auto is_secured = [](const auto& listener) {
    return listener.security_protocol != std::to_underlying(SecurityProtocol::kPlaintext);
  };
  const bool expects_acls =
      controller.authorizer.enabled || std::ranges::any_of(request.listeners, is_secured);
  return DeniesByDefault(controller.authorizer) || (expects_acls && image.acls().size() > 0) ||
         AnotherBrokerDeclares(image, BrokerId(request.broker_id), kDeniesByDefaultFeature);
}

}  // namespace

std::vector<Feature> ProtectionFeatures(const BrokerConfig& broker) {
  std::vector<Feature> features;
  if (SkipsAcls(broker)) features.push_back({kSkipsAclsFeature, 0, 1});
  if (DeniesByDefault(broker.authorizer)) features.push_back({kDeniesByDefaultFeature, 0, 1});
  if (NeedsClosedControllers(broker)) features.push_back({kClosedControllersFeature, 0, 1});
  return features;
}

protocol::ErrorCode CheckProtections(const MetadataImage& image, const BrokerConfig& controller,
                                     const protocol::BrokerRegistrationRequest& request) {
  const BrokerId id(request.broker_id);
  if (Declares(request, kSkipsAclsFeature) && RestrictsClients(image, controller, request))
    return protocol::ErrorCode::kSecurityDisabled;
  // In a new cluster the broker without an authorizer may have come first.
  if (Declares(request, kDeniesByDefaultFeature) && image.FindBroker(id) == nullptr &&
      AnotherBrokerDeclares(image, id, kSkipsAclsFeature))
    return protocol::ErrorCode::kSecurityDisabled;
  if (Declares(request, kClosedControllersFeature) && !OpenControllerListeners(controller).empty())
    return protocol::ErrorCode::kPolicyViolation;
  return protocol::ErrorCode::kNone;
}

std::optional<Error> ExplainProtectionRefusal(const BrokerConfig& broker,
                                              protocol::ErrorCode code) {
  if (code == protocol::ErrorCode::kPolicyViolation) {
    return Error{Errc::kInvalidArgument,
                 "the controllers' listener would let other machines bypass this broker's login: "
                 "require SASL or client certificates there, or " +
                     OpenListenersAdvice(broker.static_values, {ControllerListenerName(broker)})};
  }
  if (code != protocol::ErrorCode::kSecurityDisabled) return std::nullopt;
  if (!broker.authorizer.enabled)
    return MissingAuthorizer(broker, "the cluster has ACLs or an authorizer").error();
  return Error{Errc::kInvalidArgument,
               "another broker of the cluster has no authorizer, so clients could bypass this "
               "one's: set authorizer.class.name on all nodes, or unregister that broker"};
}

std::optional<BrokerId> FindBrokerThatSkipsAcls(const MetadataImage& image) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced && Declares(broker, kSkipsAclsFeature)) return id;
  }
  return std::nullopt;
}

}  // namespace gneiss::server

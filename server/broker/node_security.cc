// SPDX-License-Identifier: Apache-2.0
#include "server/broker/node_security.h"

#include <algorithm>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "server/broker/part_options.h"
#include "server/config/security_keys.h"
#include "server/net/proxy_protocol.h"
#include "server/security/credential_changes.h"
#include "server/security/tls_changes.h"

namespace gneiss::server {
namespace {

// Null unless other nodes use the listener. See ListenerSecurity::node_login.
std::shared_ptr<const SaslLogin> NodeLoginOf(const BrokerConfig& config,
                                             const ListenerConfig& listener,
                                             const ConfigMap& settings) {
  const bool is_for_brokers = listener.name == config.inter_broker_listener;
  const bool is_for_controllers =
      config.controller &&
      std::ranges::count(config.controller->listeners, listener.name, &ListenerConfig::name) > 0;
  if (!config.quorum || (!is_for_brokers && !is_for_controllers)) return nullptr;
  const ListenerSettings own(settings, listener.name);
  const char* const key = is_for_controllers ? "sasl.mechanism.controller.protocol"
                                             : "sasl.mechanism.inter.broker.protocol";
  if (!UsesSasl(listener.protocol) || own.Text(key) == "GSSAPI")
    return std::make_shared<const SaslLogin>();
  WatchedFiles files;
  return std::make_shared<const SaslLogin>(
      ReadSaslLogin(own, listener.name, key, files).value_or(SaslLogin()));
}

}  // namespace

NodeSecurity::NodeSecurity(const BrokerConfig& config, std::function<MetadataImagePtr()> image)
    : config_(config),
      image_(std::move(image)),
      static_settings_(config),
      token_logins_(config.delegation_tokens.secret_key,
                    [this](const std::string& id) { return image_()->FindDelegationToken(id); }) {}

ScramAccounts NodeSecurity::Accounts() {
  return {.users =
              [this](const std::string& user, ScramMechanism mechanism) {
                return image_()->FindScramCredential(user, mechanism);
              },
          .tokens = [this](const std::string& id,
                           ScramMechanism mechanism) { return token_logins_.Find(id, mechanism); }};
}

FetchTokens NodeSecurity::Fetcher() const {
  return [this](const KeysAddress& address, TokenRules rules) {
    return remote_keys_.Fetch(address, std::move(rules));
  };
}

Result<ListenerOptions> NodeSecurity::OptionsOf(const ListenerConfig& listen,
                                                const ConfigMap& settings) const {
  GNEISS_ASSIGN_OR_RETURN(ListenerSecurity security,
                          ReadListenerSecurity(listen, settings, Fetcher()));
  ListenerOptions options = ListenerOptionsOf(config_, listen);
  options.security = std::move(security);
  options.security.node_login = NodeLoginOf(config_, listen, settings);
  GNEISS_ASSIGN_OR_RETURN(options.trusted_proxies, ReadTrustedProxies(config_, listen.name));
  if (listen.protocol == SecurityProtocol::kPlaintext) return options;
  options.renew_security = [this, listen](ListenerSecurity old) {
    WatchedFiles files;
    const ConfigMap current = SettingsIn(*image_(), &files);
    old.node_login = NodeLoginOf(config_, listen, current);
    return RenewListenerSecurity(std::move(old), listen, current, Fetcher(), std::move(files));
  };
  return options;
}

ConfigMap NodeSecurity::SettingsWith(const MetadataImage& image, const ConfigMap& own,
                                     WatchedFiles* files) const {
  ConfigMap settings = static_settings_.Current(files);
  for (const ConfigMap* changes : {&image.Configs(ConfigResourceType::kBroker, ""), &own}) {
    for (const auto& [name, value] : *changes) {
      // A controller stores what a broker would have refused.
      if (IsFileOnlySecurityKey(name)) {
        LOG_EVERY_T(WARNING, 60)
            << "ignoring a dynamic config that only the broker's file may set name=" << name;
      } else {
        settings[name] = value;
      }
      if (name.ends_with("sasl.enabled.mechanisms") ||
          name.ends_with("oauthbearer.sasl.jaas.config"))
        settings[kSignedTokensOnly] = "true";
    }
  }
  return settings;
}

ConfigMap NodeSecurity::SettingsIn(const MetadataImage& image, WatchedFiles* files) const {
  const std::string self = std::to_string(config_.node_id.value());
  return SettingsWith(image, image.Configs(ConfigResourceType::kBroker, self), files);
}

Status NodeSecurity::CheckBrokersCanConnect(const ListenerConfig& listener,
                                            const ConfigMap& changed) const {
  if (!config_.quorum || listener.name != config_.inter_broker_listener ||
      !UsesTls(listener.protocol))
    return {};
  const MetadataImagePtr image = image_();
  const ConfigMap current = SettingsIn(*image);
  const auto advertised =
      std::ranges::find(config_.advertised_listeners, listener.name, &ListenerConfig::name);
  return CheckInterBrokerTlsChange(
      ListenerSettings(current, listener.name), ListenerSettings(changed, listener.name),
      {.protocol = listener.protocol,
       .host = AdvertisedHost(advertised != config_.advertised_listeners.end() ? advertised->host
                                                                               : listener.host),
       .has_peers = image->brokers().size() > 1,
       .has_authorizer = config_.authorizer.enabled});
}

void NoteCredentialChanges(const MetadataImage& before, const MetadataImage& after) {
  if (&before.scram_credentials() != &after.scram_credentials() ||
      &before.delegation_tokens() != &after.delegation_tokens())
    CredentialChanges::Note();
}

bool ChangesBrokerConfigs(const MetadataImage& before, const MetadataImage& after) {
  return std::ranges::any_of(ChangedConfigs(before, after), [](const ConfigResource& resource) {
    return resource.first == ConfigResourceType::kBroker;
  });
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/security/listener_security.h"

#include <utility>

#include "server/base/burst_log.h"
#include "server/config/listener_settings.h"

namespace gneiss::server {

namespace {

ConfigMap TrustSettings(const ListenerSettings& own, SecurityProtocol protocol) {
  ConfigMap trust{{"protocol", std::string(ToString(protocol))}};
  for (const char* const key :
       {"ssl.client.auth", "ssl.truststore.location", "ssl.truststore.certificates",
        "ssl.principal.mapping.rules", "sasl.enabled.mechanisms", "plain.sasl.jaas.config",
        "gssapi.sasl.jaas.config", "sasl.kerberos.principal.to.local.rules",
        "sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.expected.audience"}) {
    trust[key] = own.FindFor("OAUTHBEARER", key).value_or("");
    trust[own.OwnName(key)] = own.FindOwn(key).value_or("");
  }
  return trust;
}

}  // namespace

Result<ListenerSecurity> ReadListenerSecurity(const ListenerConfig& listener,
                                              const ConfigMap& settings, const FetchTokens& fetch) {
  const ListenerSettings own(settings, listener.name);
  ListenerSecurity security;
  const auto files = std::make_shared<WatchedFiles>();
  security.files = files;
  security.provisional_trust = TrustSettings(own, listener.protocol);
  if (UsesTls(listener.protocol)) {
    GNEISS_ASSIGN_OR_RETURN(security.tls, TlsContext::Read(own, listener.protocol, *files));
  }
  if (UsesSasl(listener.protocol)) {
    GNEISS_ASSIGN_OR_RETURN(SaslSettings sasl, ReadSaslSettings(own, listener.name, *files, fetch));
    security.sasl = std::make_shared<const SaslSettings>(std::move(sasl));
  }
  return security;
}

ListenerSecurity RenewListenerSecurity(ListenerSecurity old, const ListenerConfig& listener,
                                       const ConfigMap& settings, const FetchTokens& fetch,
                                       WatchedFiles files) {
  static constexpr std::chrono::minutes kRetryInterval{1};
  const ListenerSettings own(settings, listener.name);
  ListenerSecurity security = std::move(old);
  security.retry_at.reset();
  const auto succeeded = [&](const auto& result) {
    if (result) return true;
    LOG_BURST(WARNING, "keeping the previous certificates and credentials")
        << " listener=" << listener.name << ": " << result.error().detail;
    security.retry_at = Clock::System().Now() + kRetryInterval;
    return false;
  };
  if (UsesTls(listener.protocol)) {
    auto tls = TlsContext::Read(own, listener.protocol, files);
    if (succeeded(tls)) security.tls = std::move(*tls);
  }
  if (UsesSasl(listener.protocol)) {
    const SaslSettings none;
    SaslRenewal renewal{.old = security.sasl != nullptr ? *security.sasl : none};
    auto sasl = ReadSaslSettings(own, listener.name, files, fetch, &renewal);
    succeeded(renewal.status);
    if (succeeded(sasl)) security.sasl = std::make_shared<const SaslSettings>(std::move(*sasl));
  }
  security.refuses_clients = security.retry_at && security.provisional_trust &&
                             *security.provisional_trust != TrustSettings(own, listener.protocol);
  LOG_IF(ERROR, security.refuses_clients)
      << "refusing clients until the dynamic security settings can be read listener="
      << listener.name;
  if (!security.refuses_clients) security.provisional_trust.reset();
  security.files = std::make_shared<const WatchedFiles>(std::move(files));
  return security;
}

}  // namespace gneiss::server

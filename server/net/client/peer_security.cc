// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/peer_security.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/mutex.h"
#include "server/config/listener_settings.h"
#include "server/net/client/client_credentials.h"
#include "server/net/client/credential_source.h"
#include "server/net/client/oauthbearer_login.h"
#include "server/security/sasl_settings.h"
#include "server/security/tls_context.h"
#include "server/security/watched_files.h"

namespace gneiss::server {
namespace {

Result<SaslLogin> ReadPeerBearerLogin(const ListenerSettings& settings) {
  constexpr char kMechanism[] = "OAUTHBEARER";
  constexpr char kUrlKey[] = "sasl.oauthbearer.token.endpoint.url";
  ClientProperties properties{{"sasl.mechanism", kMechanism},
                              {"sasl.jaas.config", "OAuthBearerLoginModule required;"}};
  for (const char* const key :
       {kUrlKey, "sasl.jaas.config", "sasl.oauthbearer.scope",
        "sasl.oauthbearer.client.credentials.client.id",
        "sasl.oauthbearer.client.credentials.client.secret", "sasl.login.connect.timeout.ms",
        "sasl.login.read.timeout.ms", "sasl.login.refresh.window.factor",
        "sasl.login.retry.backoff.ms", "sasl.login.retry.backoff.max.ms"}) {
    if (const auto value = settings.FindFor(kMechanism, key)) properties[key] = *value;
  }
  if (properties.contains(kUrlKey)) return ReadClientCredentials(properties);
  return Fail(
      Errc::kInvalidArgument,
      settings.OwnName(kUrlKey) + ": this broker needs it to authenticate with OAUTHBEARER");
}

// Connections share a TLS context until one of its files changes. With the system's authorities,
// one takes a megabyte.
class SharedClientTls {
 public:
  explicit SharedClientTls(ClientProperties properties) : properties_(std::move(properties)) {}

  Result<ClientTls> Current() {
    const MutexLock lock(mutex_);
    const TimePoint now = Clock::System().Now();
    if (now < reread_at_ && !files_.HaveChanged()) return tls_;
    WatchedFiles files;
    for (const auto& [name, value] : properties_) {
      if (name.ends_with(".location")) files.Watch(value);
    }
    GNEISS_ASSIGN_OR_RETURN(tls_, ReadClientTls(properties_));
    files_ = std::move(files);
    reread_at_ = now + std::chrono::hours(1);  // for the system's authorities
    return tls_;
  }

 private:
  const ClientProperties properties_;
  Mutex mutex_;
  ClientTls tls_ GUARDED_BY(mutex_);
  WatchedFiles files_ GUARDED_BY(mutex_);
  TimePoint reread_at_ GUARDED_BY(mutex_){};
};

}  // namespace

Result<SecureConnection> ReadPeerSecurity(const PeerListener& listener,
                                          const std::function<ConfigMap()>& settings) {
  const auto read_tls = [listener, settings]() -> Result<ClientTls> {
    WatchedFiles files;
    GNEISS_ASSIGN_OR_RETURN(
        const std::shared_ptr<const TlsContext> tls,
        TlsContext::ReadForClient(ListenerSettings(settings(), listener.name), files));
    return ClientTls{{tls, tls->ssl()}, tls->checks_host() ? HostCheck::kYes : HostCheck::kNo};
  };
  const auto read_login = [listener, settings] {
    WatchedFiles files;
    const ConfigMap all = settings();
    const ListenerSettings own(all, listener.name);
    if (own.Text(listener.mechanism_key) != "OAUTHBEARER")
      return ReadSaslLogin(own, listener.name, listener.mechanism_key, files);
    const auto unsecured = UnsecuredTokenOptions(own, listener.name, files);
    return unsecured ? OAuthBearerLogin({}, *unsecured, {}) : ReadPeerBearerLogin(own);
  };
  return SecureConnectionOf({"listener=" + listener.name, listener.protocol, read_tls, read_login});
}

Result<SecureConnection> ReadRemoteSecurity(const std::string& name,
                                            const ClientProperties& properties,
                                            const std::optional<SaslLogin>& login) {
  GNEISS_ASSIGN_OR_RETURN(const SecurityProtocol security, ReadClientProtocol(properties));
  return SecureConnectionOf(
      {.name = "cluster=" + name,
       .protocol = security,
       .read_tls =
           [shared = std::make_shared<SharedClientTls>(properties)] { return shared->Current(); },
       .read_login = [properties,
                      login] { return login ? *login : ReadClientCredentials(properties); },
       .negotiates_sasl_version = true});
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/peer_security.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/mutex.h"
#include "server/config/listener_settings.h"
#include "server/net/client/secure_client.h"
#include "server/security/sasl_settings.h"
#include "server/security/tls_context.h"
#include "server/security/watched_files.h"

namespace gneiss::server {
namespace {

using RenewAfter = std::chrono::milliseconds;  // 0: never

// PeerEntrance gets connections past a listener. Settings are read anew each time, since files may
// have been renewed. Threads: any.
class PeerEntrance {
 public:
  PeerEntrance(PeerListener listener, std::function<ConfigMap()> settings)
      : listener_(std::move(listener)), settings_(std::move(settings)) {}

  // Whether the settings can work.
  Status Check() const {
    GNEISS_RETURN_IF_ERROR(OrLast(ReadTls(), last_tls_));
    GNEISS_RETURN_IF_ERROR(OrLast(ReadLogin(), last_login_));
    return {};
  }

  Result<RenewAfter> Begin(BlockingClient& client, const std::string& host) const {
    GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr<const TlsContext> tls,
                            OrLast(ReadTls(), last_tls_));
    if (tls != nullptr) {
      const HostCheck check = tls->checks_host() ? HostCheck::kYes : HostCheck::kNo;
      std::shared_ptr<ssl_ctx_st> context(tls, tls->ssl());
      GNEISS_RETURN_IF_ERROR(BeginTls(client, std::move(context), host, check));
    }
    return LogInTo(client);
  }

  Result<RenewAfter> LogInTo(BlockingClient& client) const {
    GNEISS_ASSIGN_OR_RETURN(const std::optional<SaslLogin> login, OrLast(ReadLogin(), last_login_));
    if (!login) return RenewAfter(0);
    GNEISS_ASSIGN_OR_RETURN(const LoginAnswer answer, LogIn(client, *login));
    if (answer.code == protocol::ErrorCode::kNone) return ReauthenticationDelay(answer.lifetime);
    return Fail(Errc::kInvalidArgument,
                "cannot authenticate as " + login->user + " with " + login->mechanism + ": " +
                    answer.message.value_or(std::string(ToString(answer.code))));
  }

 private:
  // A key and its certificate do not match while their two files are being replaced.
  template <class T>
  Result<T> OrLast(Result<T> read, T& last) const {
    const MutexLock lock(mutex_);
    if (read) last = *read;
    if (read || !last) return read;
    LOG_EVERY_T(WARNING, 10) << "connecting with the old credentials listener=" << listener_.name
                             << ": " << read.error().detail;
    return last;
  }

  Result<std::shared_ptr<const TlsContext>> ReadTls() const {
    if (!UsesTls(listener_.protocol)) return std::shared_ptr<const TlsContext>();
    WatchedFiles files;
    return TlsContext::ReadForClient(ListenerSettings(settings_(), listener_.name), files);
  }

  Result<std::optional<SaslLogin>> ReadLogin() const {
    if (!UsesSasl(listener_.protocol)) return std::optional<SaslLogin>();
    WatchedFiles files;
    GNEISS_ASSIGN_OR_RETURN(SaslLogin login,
                            ReadSaslLogin(ListenerSettings(settings_(), listener_.name),
                                          listener_.name, listener_.mechanism_key, files));
    return std::optional(std::move(login));
  }

  const PeerListener listener_;
  const std::function<ConfigMap()> settings_;
  mutable Mutex mutex_;  // for the two below, which only OrLast touches
  mutable std::shared_ptr<const TlsContext> last_tls_;
  mutable std::optional<SaslLogin> last_login_;
};

}  // namespace

Result<SecureConnection> ReadPeerSecurity(PeerListener listener,
                                          std::function<ConfigMap()> settings) {
  if (listener.protocol == SecurityProtocol::kPlaintext) return SecureConnection();
  const auto entrance =
      std::make_shared<const PeerEntrance>(std::move(listener), std::move(settings));
  GNEISS_RETURN_IF_ERROR(entrance->Check());
  return SecureConnection{
      .begin = [entrance](BlockingClient& client,
                          const std::string& host) { return entrance->Begin(client, host); },
      .renew_login = [entrance](BlockingClient& client) { return entrance->LogInTo(client); }};
}

}  // namespace gneiss::server

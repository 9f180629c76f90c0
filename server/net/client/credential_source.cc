// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/credential_source.h"

#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/mutex.h"
#include "protocol/messages/sasl_authenticate.h"
#include "server/net/client/api_versions.h"

namespace gneiss::server {

namespace {

using RenewAfter = std::chrono::milliseconds;  // 0: never

constexpr std::int16_t kSaslWithLifetime = 1;  // of SaslAuthenticate; since Kafka 2.2

Result<std::int16_t> NegotiateSaslVersion(BlockingClient& client) {
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      (client.Call<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>({}, 0)));
  return LatestUsableVersion(response.api_keys, protocol::SaslAuthenticateRequest::kApiKey, 0,
                             kSaslWithLifetime)
      .value_or(0);
}

// PeerEntrance gets connections past a listener. Settings are read anew each time, since files may
// have been renewed. Threads: any.
class PeerEntrance {
 public:
  explicit PeerEntrance(CredentialSource source) : source_(std::move(source)) {}

  // Whether the settings can work.
  Status Check() const {
    if (UsesTls(source_.protocol)) GNEISS_RETURN_IF_ERROR(OrLast(source_.read_tls(), last_tls_));
    if (UsesSasl(source_.protocol)) GNEISS_RETURN_IF_ERROR(ReadLogin());
    return {};
  }

  Status BeginTransport(BlockingClient& client, const std::string& host) const {
    if (!UsesTls(source_.protocol)) return {};
    GNEISS_ASSIGN_OR_RETURN(const ClientTls tls, OrLast(source_.read_tls(), last_tls_));
    return BeginTls(client, tls.context, host, tls.host_check);
  }

  Result<RenewAfter> Begin(BlockingClient& client, const std::string& host) const {
    GNEISS_RETURN_IF_ERROR(BeginTransport(client, host));
    if (!UsesSasl(source_.protocol)) return RenewAfter(0);
    if (!source_.negotiates_sasl_version) return LogInTo(client);
    GNEISS_ASSIGN_OR_RETURN(const std::int16_t version, NegotiateSaslVersion(client));
    last_version_ = version;
    return LogInTo(client, version);
  }

  Result<RenewAfter> LogInTo(BlockingClient& client,
                             std::optional<std::int16_t> version = {}) const {
    GNEISS_ASSIGN_OR_RETURN(const SaslLogin login, ReadLogin());
    GNEISS_ASSIGN_OR_RETURN(const LoginAnswer answer,
                            LogIn(client, login, version.value_or(last_version_)));
    if (answer.code == protocol::ErrorCode::kNone) return ReauthenticationDelay(answer.lifetime);
    is_login_stale_ = true;
    if (source_.on_refusal) source_.on_refusal(answer);
    const std::string as = login.user.empty() ? "" : " as " + login.user;
    return Fail(Errc::kInvalidArgument,
                "cannot authenticate" + as + " with " + login.mechanism + ": " +
                    answer.message.value_or(std::string(ToString(answer.code))));
  }

 private:
  // An OAUTHBEARER login is kept until it is refused, because it has the token and refreshes it.
  Result<SaslLogin> ReadLogin() const {
    if (!is_login_stale_.exchange(false)) {
      const MutexLock lock(mutex_);
      if (last_login_ && last_login_->bearer_message) return *last_login_;
    }
    return OrLast(source_.read_login(), last_login_);
  }

  // A key and its certificate do not match while their two files are being replaced.
  template <class T>
  Result<T> OrLast(Result<T> read, std::optional<T>& last) const {
    const MutexLock lock(mutex_);
    if (read) last = *read;
    if (read || !last) return read;
    LOG_EVERY_T(WARNING, 10) << "connecting with the old credentials " << source_.name << ": "
                             << read.error().detail;
    return *last;
  }

  const CredentialSource source_;
  mutable std::atomic<bool> is_login_stale_ = false;
  mutable std::atomic<std::int16_t> last_version_ = kSaslWithLifetime;
  mutable Mutex mutex_;  // for the two below
  mutable std::optional<ClientTls> last_tls_;
  mutable std::optional<SaslLogin> last_login_;
};

}  // namespace

Result<SecureConnection> SecureConnectionOf(CredentialSource source) {
  if (source.protocol == SecurityProtocol::kPlaintext) return SecureConnection();
  const auto entrance = std::make_shared<const PeerEntrance>(std::move(source));
  GNEISS_RETURN_IF_ERROR(entrance->Check());
  return SecureConnection{
      .begin = [entrance](BlockingClient& client,
                          const std::string& host) { return entrance->Begin(client, host); },
      .renew_login = [entrance](BlockingClient& client) { return entrance->LogInTo(client); },
      .begin_tls = std::bind_front(&PeerEntrance::BeginTransport, entrance)};
}

}  // namespace gneiss::server

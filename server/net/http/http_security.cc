// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_security.h"

#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/base64.h"
#include "server/base/limits.h"
#include "server/base/text.h"
#include "server/config/listener_config.h"
#include "server/security/authentication_log.h"
#include "server/security/authorizer/access.h"
#include "server/security/hashes.h"

namespace gneiss::server {
namespace {

// Files are read by then. Keys of tokens may take as long as their issuer likes, and whoever looks
// at the broker's health does not wait for them.
constexpr std::chrono::milliseconds kRenewalWaitMax{500};

// What is behind "Basic " or the like, whatever its letters; else nothing.
std::optional<std::string_view> After(std::string_view scheme, std::string_view authorization) {
  const std::size_t blank = authorization.find(' ');
  if (blank == std::string_view::npos || LowerCase(authorization.substr(0, blank)) != scheme) {
    return std::nullopt;
  }
  return Trim(authorization.substr(blank));
}

bool IsPlainPassword(const SaslSettings& sasl, const std::string& user, std::string_view password) {
  if (!sasl.mechanisms.contains(SaslMechanism::kPlain)) return false;
  const auto known = sasl.plain_passwords.find(user);
  // A user who does not exist takes as long.
  const std::string secret = known == sasl.plain_passwords.end() ? "" : known->second;
  return !password.empty() && EqualsSecretly(secret, password);
}

Status CheckKeepsAuthentication(const ListenerSecurity& present, const ListenerSecurity& wanted) {
  if (wanted.demands_login() || !present.demands_login()) return {};
  return Fail(Errc::kInvalidArgument,
              "ssl.client.auth: the HTTP port cannot lose its authentication at run time");
}

// Whom the Authorization header proves; "" after a failure, which is logged.
std::string AuthenticateHeader(const std::string& listener, const HttpPeer& peer,
                               const SaslSettings& sasl, const MetadataImage& image,
                               ScramPasswords& scram, TimestampMs now) {
  const auto fail = [&](const char* scheme, std::string_view user, std::string_view why) {
    LogFailedAuthentication({listener, peer.host, scheme, user}, why);
    return std::string();
  };
  if (const auto token = After("bearer", peer.authorization); token && sasl.tokens != nullptr) {
    const Result<BearerToken> checked = sasl.tokens->Check(*token, now);
    if (checked) return checked->user;
    return fail("Bearer", sasl.tokens->ClaimedUser(*token), checked.error().detail);
  }
  const auto basic = After("basic", peer.authorization);
  const std::optional<std::string> pair = basic ? FromBase64(*basic) : std::nullopt;
  const std::size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == 0 || colon == std::string::npos) return fail("Basic", "", "malformed credentials");
  std::string user = pair->substr(0, colon);
  const std::string_view password = std::string_view(*pair).substr(colon + 1);
  const bool is_right =
      IsPlainPassword(sasl, user, password) || scram.Verify(sasl, image, user, password);
  return is_right ? user : fail("Basic", user, "invalid username or password");
}

// There is no SPNEGO, so the port has the other mechanisms.
Result<ConfigMap> WithoutGssapi(ConfigMap settings, const ListenerConfig& port) {
  constexpr char kKey[] = "sasl.enabled.mechanisms";
  const ListenerSettings own(settings, port.name);
  std::vector<std::string_view> mechanisms = SplitList(own.Text(kKey));
  if (!UsesSasl(port.protocol) || std::erase(mechanisms, "GSSAPI") == 0) return settings;
  if (mechanisms.empty())
    return own.Wrong(kKey, "the " + port.name +
                               " port needs PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
  settings[own.OwnName(kKey)] = Join(mechanisms, ",");
  return settings;
}

}  // namespace

Result<std::unique_ptr<HttpSecurity>> HttpSecurity::Read(Parts parts) {
  std::unique_ptr<HttpSecurity> security(new HttpSecurity(std::move(parts)));
  ConfigMap settings = security->parts_.settings();
  Result<ListenerSecurity> read = security->ReadFrom(settings);
  if (!read) {
    return Fail(read.error().code,
                read.error().detail + " (for the " + security->listener_name() + " port)");
  }
  const MutexLock lock(security->mutex_);
  security->settings_ = std::move(settings);
  security->security_ = std::move(*read);
  security->checked_ = security->parts_.clock.Now();
  return security;
}

Result<ListenerConfig> HttpSecurity::PortIn(const ConfigMap& settings) const {
  ListenerConfig port;
  port.name = listener_name();
  if (const auto map = settings.find("listener.security.protocol.map"); map != settings.end()) {
    GNEISS_ASSIGN_OR_RETURN(const ProtocolMap protocols, ParseProtocolMap(map->second));
    const auto own = protocols.find(port.name);
    if (own != protocols.end()) port.protocol = own->second;
  }
  const ListenerSecurity present = Current();
  const bool has_tls = parts_.requires_tls || present.tls != nullptr || UsesTls(port.protocol);
  if (present.sasl != nullptr || UsesSasl(port.protocol)) {
    port.protocol = has_tls ? SecurityProtocol::kSaslSsl : SecurityProtocol::kSaslPlaintext;
  } else if (has_tls) {
    port.protocol = SecurityProtocol::kSsl;
  }
  return port;
}

Result<ListenerSecurity> HttpSecurity::ReadFrom(const ConfigMap& settings) const {
  GNEISS_ASSIGN_OR_RETURN(const ListenerConfig port, PortIn(settings));
  GNEISS_ASSIGN_OR_RETURN(const ConfigMap own, WithoutGssapi(settings, port));
  return ReadListenerSecurity(port, own, parts_.fetch_tokens);
}

Status HttpSecurity::Check(const ConfigMap& settings) const {
  GNEISS_ASSIGN_OR_RETURN(const ListenerSecurity wanted, ReadFrom(settings));
  return CheckKeepsAuthentication(Current(), wanted);
}

std::shared_ptr<const TlsContext> HttpSecurity::tls() {
  if (const auto renewal = StartRenewalIfDue(); renewal.valid()) renewal.wait_for(kRenewalWaitMax);
  const MutexLock lock(mutex_);
  return security_.tls;
}

std::future<void> HttpSecurity::StartRenewalIfDue() {
  const MutexLock lock(mutex_);
  const TimePoint now = parts_.clock.Now();
  if (is_renewing_) return {};
  const bool data_has_opened = !has_seen_data_ && parts_.image() != nullptr;
  has_seen_data_ = has_seen_data_ || data_has_opened;
  if (!data_has_opened && now - checked_ < limits::kCertificateCheckInterval) return {};
  checked_ = now;
  ConfigMap settings = parts_.settings();
  if (settings == settings_ && !security_.NeedsRenewal()) return {};
  std::promise<void> renewed;
  std::future<void> renewal = renewed.get_future();
  auto renew = [this, settings = std::move(settings), renewed = std::move(renewed)]() mutable {
    Renew(std::move(settings));
    renewed.set_value();
  };
  is_renewing_ = worker_.Start(std::move(renew));
  return renewal;
}

void HttpSecurity::Renew(ConfigMap settings) {
  const auto renew = [&]() -> Result<ListenerSecurity> {
    GNEISS_ASSIGN_OR_RETURN(const ListenerConfig port, PortIn(settings));
    const ConfigMap own = WithoutGssapi(settings, port).value_or(settings);
    ListenerSecurity wanted = RenewListenerSecurity(Current(), port, own, parts_.fetch_tokens);
    GNEISS_RETURN_IF_ERROR(CheckKeepsAuthentication(Current(), wanted));
    return wanted;
  };
  Result<ListenerSecurity> renewed = renew();
  const MutexLock lock(mutex_);
  if (renewed) {
    settings_ = std::move(settings);
    security_ = std::move(*renewed);
  } else {
    LOG_EVERY_T(WARNING, 10)
        << "failed to reload the HTTP security settings, keeping the previous ones error="
        << renewed.error().detail;
  }
  is_renewing_ = false;
}

ListenerSecurity HttpSecurity::Current() const {
  const MutexLock lock(mutex_);
  return security_;
}

bool HttpSecurity::AdmitsAnonymous(const HttpPeer& peer) const {
  if (states_access_) return true;
  if (parts_.lends_credentials() && !peer.is_local) return false;
  return !parts_.authorizer.enabled && !parts_.listeners_authenticate();
}

HttpCaller HttpSecurity::Authenticate(const HttpPeer& peer) {
  tls();  // renews: a connection that is kept alive may outlast a user
  const ListenerSecurity security = Current();
  if (security.refuses_clients) return {};
  if (!security.demands_login()) {
    HttpCaller caller = AnonymousCaller(
        peer, [this] { return parts_.authorizer.enabled || parts_.listeners_authenticate(); });
    caller.sees_names = [this, peer] { return AdmitsAnonymous(peer); };
    return caller;
  }
  const MetadataImagePtr image = parts_.image();
  if (image == nullptr) return {};  // users and ACLs are not loaded yet
  // With SASL_SSL the password names the user, never the certificate.
  std::string user = security.sasl == nullptr ? peer.certificate_user : "";
  if (security.sasl != nullptr && !peer.authorization.empty()) {
    user = AuthenticateHeader(listener_name(), peer, *security.sasl, *image, scram_,
                              parts_.clock.WallMs());
    if (user.empty()) return {.authentication = HttpCaller::Authentication::kFailed};
  }
  if (user.empty()) return {};
  auto may = [access = Access(parts_.authorizer, Principal{.name = user}, peer.host, image)](
                 const HttpAction& action) {
    return access.May(action.operation, action.type, action.name);
  };
  return {.authentication = HttpCaller::Authentication::kSucceeded,
          .user = std::move(user),
          .may = std::move(may)};
}

}  // namespace gneiss::server

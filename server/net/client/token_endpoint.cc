// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/token_endpoint.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include <boost/json/parse.hpp>

#include <glog/logging.h>
#include <boost/json/value.hpp>
#include "protocol/base/backoff.h"
#include "protocol/base/base64.h"
#include "protocol/base/mutex.h"
#include "protocol/base/text.h"
#include "server/config/config_schema.h"
#include "server/net/client/retry.h"
#include "server/net/http/http_client.h"
#include "server/net/http/http_url.h"

namespace gneiss::server {
namespace {

struct AccessToken {
  std::string value;
  std::chrono::duration<double> lifetime{0};  // 0 if the endpoint does not state it
};

Result<AccessToken> ParseTokenResponse(const std::string& body) {
  boost::system::error_code ignored;  // invalid JSON yields null
  const boost::json::value response = boost::json::parse(body, ignored);
  const boost::json::object* const fields = response.if_object();
  const auto* const value = fields == nullptr ? nullptr : fields->if_contains("access_token");
  if (value == nullptr || !value->is_string() || value->get_string().empty()) {
    return Fail(Errc::kInvalidArgument, "the response has no access_token");
  }
  AccessToken token{.value = std::string(value->get_string())};
  if (const auto* const seconds = fields->if_contains("expires_in")) {
    token.lifetime = std::chrono::duration<double>(seconds->to_number<double>(ignored));
  }
  return token;
}

std::chrono::milliseconds MillisOf(const ClientProperties& config, const std::string& key,
                                   const std::string& fallback) {
  return std::chrono::milliseconds(
      std::clamp<std::int64_t>(ConfigInteger(ClientProperty(config, key, fallback)), 0, INT32_MAX));
}

// Threads: any. One caller refreshes the token; the others wait only if it has expired.
class TokenEndpoint {
 public:
  TokenEndpoint(const ClientProperties& config, HttpFetch request, LoginWarning warn)
      : request_(std::move(request)),
        warn_(std::move(warn)),
        backoff_(MillisOf(config, "sasl.login.retry.backoff.ms", "100")),
        retry_period_(MillisOf(config, "sasl.login.retry.backoff.max.ms", "10000")),
        refresh_factor_(
            ConfigDouble(ClientProperty(config, "sasl.login.refresh.window.factor", "0.8"))) {}

  // After a failed refresh it returns the previous token, which the broker may still accept.
  Result<std::string> CurrentToken() {
    const TimePoint now = Clock::System().Now();
    bool is_valid = false;
    {
      const MutexLock lock(mutex_);
      const auto age = now - requested_at_;
      is_valid = token_ && age < token_->lifetime;
      if (is_valid &&
          (is_requesting_ || now < retry_at_ || age < token_->lifetime * refresh_factor_))
        return token_->value;
      if (token_ && token_->lifetime.count() == 0 && now < retry_at_) return token_->value;
      if (std::exchange(is_requesting_, true)) {
        for (const auto before = requests_; requests_ == before;) requested_.Wait(mutex_);
        return Value();
      }
    }
    return Keep(Request(is_valid ? std::chrono::milliseconds(0) : retry_period_), now);
  }

 private:
  Result<AccessToken> Request(std::chrono::milliseconds retry_period) const {
    const Backoff backoff(std::max(backoff_, std::chrono::milliseconds(1)),
                          std::chrono::milliseconds::max());
    std::string body;
    const auto fetch = [&]() -> Status {
      GNEISS_ASSIGN_OR_RETURN(body, FetchBody(request_));
      return {};
    };
    GNEISS_RETURN_IF_ERROR(client::Retry({retry_period, backoff}, fetch));
    return ParseTokenResponse(body);
  }

  Result<std::string> Keep(Result<AccessToken> fresh, TimePoint requested_at) {
    const MutexLock lock(mutex_);
    is_requesting_ = false;
    ++requests_;
    requested_.NotifyAll();
    if (fresh || !token_) {
      token_ = std::move(fresh);
      requested_at_ = requested_at;
      return Value();
    }
    retry_at_ = Clock::System().Now() + retry_period_;
    const std::string warning = "Failed to refresh the access token: " + fresh.error().detail;
    LOG_IF(WARNING, !warn_) << warning;
    if (warn_) warn_(warning);
    return Value();
  }

  Result<std::string> Value() const REQUIRES(mutex_) {
    if (!token_) return std::unexpected(token_.error());
    return token_->value;
  }

  const HttpFetch request_;
  const LoginWarning warn_;
  const std::chrono::milliseconds backoff_;
  const std::chrono::milliseconds retry_period_;
  const double refresh_factor_;
  Mutex mutex_;
  CondVar requested_;
  Result<AccessToken> token_ GUARDED_BY(mutex_) = Fail(Errc::kNotFound, "no token yet");
  TimePoint requested_at_ GUARDED_BY(mutex_);
  TimePoint retry_at_ GUARDED_BY(mutex_);
  bool is_requesting_ GUARDED_BY(mutex_) = false;
  std::uint64_t requests_ GUARDED_BY(mutex_) = 0;  // that have ended
};

// A setting takes precedence over the login module's option.
std::string OAuthSetting(const ClientProperties& config, const std::string& key,
                         const ClientProperties& options, const std::string& option) {
  return ClientProperty(config, key, std::string(Trim(ClientProperty(options, option))));
}

Result<std::string> BasicAuthorization(const ClientProperties& config,
                                       const ClientProperties& options) {
  const std::string prefix = "sasl.oauthbearer.client.credentials.client.";
  std::string id = OAuthSetting(config, prefix + "id", options, "clientId");
  std::string secret = OAuthSetting(config, prefix + "secret", options, "clientSecret");
  if (id.empty() || secret.empty()) {
    return Fail(Errc::kInvalidArgument, "it needs " + prefix +
                                            "id and .secret, or clientId and clientSecret in "
                                            "sasl.jaas.config; assertions are not supported");
  }
  if (ConfigBoolean(ClientProperty(config, "sasl.oauthbearer.header.urlencode", "false"))) {
    id = EncodeForQuery(id);
    secret = EncodeForQuery(secret);
  }
  return "Basic " + Base64(id + ":" + secret);
}

std::chrono::milliseconds LoginTimeout(const ClientProperties& config, const std::string& key) {
  const std::chrono::milliseconds timeout = MillisOf(config, key, "0");
  return timeout.count() > 0 ? timeout : std::chrono::seconds(10);
}

}  // namespace

Result<TokenRetriever> MakeHttpTokenRetriever(const ClientProperties& config,
                                              const ClientProperties& options,
                                              const LoginWarning& warn) {
  HttpFetch request;
  request.url = ClientProperty(config, "sasl.oauthbearer.token.endpoint.url");
  const std::optional<HttpUrl> url = ParseHttpUrl(request.url);
  if (!url) return Fail(Errc::kInvalidArgument, "it must be an http, https or file URL");
  if (url->uses_tls) {
    const Result<ClientTls> tls = ReadClientTls(options);
    if (!tls) return Fail(Errc::kInvalidArgument, "cannot set up TLS: " + tls.error().detail);
    request.tls = tls->context;
  }
  GNEISS_ASSIGN_OR_RETURN(request.authorization, BasicAuthorization(config, options));
  request.form = "grant_type=client_credentials";
  const std::string scope = OAuthSetting(config, "sasl.oauthbearer.scope", options, "scope");
  if (!scope.empty()) request.form += "&scope=" + EncodeForQuery(scope);
  request.timeout = LoginTimeout(config, "sasl.login.connect.timeout.ms") +
                    LoginTimeout(config, "sasl.login.read.timeout.ms");
  const auto endpoint = std::make_shared<TokenEndpoint>(config, std::move(request), warn);
  return TokenRetriever([endpoint] { return endpoint->CurrentToken(); });
}

}  // namespace gneiss::server

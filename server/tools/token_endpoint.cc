// SPDX-License-Identifier: Apache-2.0
#include "server/tools/token_endpoint.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include <boost/json/parse.hpp>

#include "protocol/base/backoff.h"
#include "protocol/base/base64.h"
#include "protocol/base/mutex.h"
#include "server/config/config_schema.h"
#include "server/net/http/http_client.h"
#include "server/net/http/http_url.h"
#include "server/tools/json_file.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

struct AccessToken {
  std::string value;
  std::chrono::duration<double> lifetime{0};  // 0 if the endpoint does not state it
};

Result<AccessToken> ParseTokenResponse(const std::string& body) {
  boost::json::error_code ignored;  // invalid JSON yields null
  const boost::json::value response = boost::json::parse(body, ignored);
  const boost::json::value* const value = FindField(response, "access_token");
  if (value == nullptr || !value->is_string() || value->get_string().empty()) {
    return Fail(Errc::kInvalidArgument, "the response has no access_token");
  }
  AccessToken token{.value = JsonString(value, "access_token")};
  if (const auto* const seconds = FindField(response, "expires_in")) {
    token.lifetime = std::chrono::duration<double>(seconds->to_number<double>(ignored));
  }
  return token;
}

// Threads: any. Callers wait for a refresh that is under way.
class TokenEndpoint {
 public:
  TokenEndpoint(const ClientConfig& config, server::HttpFetch request)
      : request_(std::move(request)),
        backoff_(config.Millis("sasl.login.retry.backoff.ms")),
        retry_period_(config.Millis("sasl.login.retry.backoff.max.ms")),
        refresh_factor_(server::ConfigDouble(config.String("sasl.login.refresh.window.factor"))) {}

  // After a failed refresh it returns the previous token, which the broker may still accept.
  Result<std::string> CurrentToken() {
    const MutexLock lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (now - requested_at_ < token_.lifetime * refresh_factor_) return token_.value;
    Result<AccessToken> fresh = Request();
    if (fresh) {
      token_ = std::move(*fresh);
      requested_at_ = now;
    } else if (token_.value.empty()) {
      return std::unexpected(fresh.error());
    } else {
      Log(LogLevel::kWarn, "Failed to refresh the access token: " + fresh.error().detail,
          "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule");
    }
    return token_.value;
  }

 private:
  Result<AccessToken> Request() const {
    const auto deadline = std::chrono::steady_clock::now() + retry_period_;
    Backoff backoff(std::max(backoff_, std::chrono::milliseconds(1)),
                    std::chrono::milliseconds::max());
    while (true) {
      const Result<std::string> body = server::FetchBody(request_);
      if (body) return ParseTokenResponse(*body);
      if (body.error().code == Errc::kInvalidArgument || !backoff.Sleep(deadline)) {
        return std::unexpected(body.error());
      }
    }
  }

  const server::HttpFetch request_;
  const std::chrono::milliseconds backoff_;
  const std::chrono::milliseconds retry_period_;
  const double refresh_factor_;
  Mutex mutex_;
  AccessToken token_ GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point requested_at_ GUARDED_BY(mutex_);
};

// A setting takes precedence over the login module's option.
std::string OAuthSetting(const ClientConfig& config, const std::string& key,
                         const server::ClientProperties& options, const std::string& option) {
  return config.Find(key).value_or(std::string(Trim(server::ClientProperty(options, option))));
}

Result<std::string> BasicAuthorization(const ClientConfig& config,
                                       const server::ClientProperties& options) {
  const std::string prefix = "sasl.oauthbearer.client.credentials.client.";
  std::string id = OAuthSetting(config, prefix + "id", options, "clientId");
  std::string secret = OAuthSetting(config, prefix + "secret", options, "clientSecret");
  if (id.empty() || secret.empty()) {
    return Fail(Errc::kInvalidArgument, "it needs " + prefix +
                                            "id and .secret, or clientId and clientSecret in "
                                            "sasl.jaas.config; assertions are not supported");
  }
  if (config.Bool("sasl.oauthbearer.header.urlencode")) {
    id = server::EncodeForQuery(id);
    secret = server::EncodeForQuery(secret);
  }
  return "Basic " + Base64(id + ":" + secret);
}

std::chrono::milliseconds LoginTimeout(const ClientConfig& config, const std::string& key) {
  const bool is_set = config.IsGiven(key) && config.Int(key) > 0;
  return is_set ? config.Millis(key) : std::chrono::seconds(10);
}

}  // namespace

Result<server::TokenRetriever> MakeHttpTokenRetriever(const ClientConfig& config,
                                                      const server::ClientProperties& options) {
  server::HttpFetch request;
  request.url = config.String("sasl.oauthbearer.token.endpoint.url");
  const std::optional<server::HttpUrl> url = server::ParseHttpUrl(request.url);
  if (!url) return Fail(Errc::kInvalidArgument, "it must be an http, https or file URL");
  if (url->uses_tls) {
    const Result<server::ClientTls> tls = server::ReadClientTls(options);
    if (!tls) return Fail(Errc::kInvalidArgument, "cannot set up TLS: " + tls.error().detail);
    request.tls = tls->context;
  }
  GNEISS_ASSIGN_OR_RETURN(request.authorization, BasicAuthorization(config, options));
  request.form = "grant_type=client_credentials";
  const std::string scope = OAuthSetting(config, "sasl.oauthbearer.scope", options, "scope");
  if (!scope.empty()) request.form += "&scope=" + server::EncodeForQuery(scope);
  request.timeout = LoginTimeout(config, "sasl.login.connect.timeout.ms") +
                    LoginTimeout(config, "sasl.login.read.timeout.ms");
  const auto endpoint = std::make_shared<TokenEndpoint>(config, std::move(request));
  return server::TokenRetriever([endpoint] { return endpoint->CurrentToken(); });
}

}  // namespace gneiss::tools

// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/console_guard.h"

#include <string_view>
#include <utility>

#include <boost/asio/ip/address.hpp>

#include "server/base/address_text.h"
#include "server/base/text.h"
#include "server/net/http/http_json.h"
#include "server/net/http/http_permission.h"
#include "server/net/http/http_url.h"

namespace gneiss::server {
namespace {

constexpr char kConsoleLoginHint[] =
    "the console needs console.access=login and authentication on the HTTP port";

std::string RequestHeader(const HttpRequest& request, const std::string& name) {
  const auto found = request.headers.find(name);
  return found == request.headers.end() ? "" : LowerCase(found->second);
}

bool IsLoopbackName(const std::string& host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(host, error);
  return error ? EqualsIgnoringCase(host, "localhost") : Unmapped(address).is_loopback();
}

// Against DNS rebinding: a site can point its own name at 127.0.0.1, but not change this header.
bool HasLoopbackHostHeader(const HttpRequest& request) {
  const std::optional<HttpUrl> url = ParseHttpUrl("http://" + RequestHeader(request, "host"));
  return url && IsLoopbackName(url->host);
}

bool IsCrossOrigin(const HttpRequest& request) {
  const std::string site = RequestHeader(request, "sec-fetch-site");
  if (!site.empty() && site != "same-origin" && site != "none") return true;
  if (!request.headers.contains("origin")) return false;
  const std::string origin = RequestHeader(request, "origin");
  const std::string host = RequestHeader(request, "host");
  return origin != "http://" + host && origin != "https://" + host;  // a proxy may terminate TLS
}

HttpResponse LoginRequired(const HttpRequest& request) {
  HttpResponse response = JsonErrorResponse(401, "authentication required");
  // The page has a login form; the challenge would open the browser's dialog over it.
  if (!request.headers.contains("x-requested-with"))
    response.headers["WWW-Authenticate"] = kBasicChallenge;
  return response;
}

}  // namespace

ConsoleGuard::ConsoleGuard(ConsoleConfig config, const std::string& bound_host,
                           std::function<bool()> is_secured)
    : config_(std::move(config)),
      binds_loopback_(IsLoopbackName(bound_host)),
      is_secured_(std::move(is_secured)) {}

std::optional<std::string> ConsoleGuard::WhyDisabled() const {
  if (config_.access == ConsoleAccess::kLogin) return std::nullopt;
  if (is_secured_())
    return std::string("this broker has authentication or ACLs, so ") + kConsoleLoginHint;
  // Even for a local peer: a sidecar proxy connects from a loopback address.
  if (config_.access != ConsoleAccess::kContainer && !binds_loopback_) {
    return std::string("--http_address is not a loopback address, so ") + kConsoleLoginHint +
           "; in a container whose port is published on loopback only, set "
           "console.access=container";
  }
  return std::nullopt;
}

std::optional<HttpResponse> ConsoleGuard::DenialOfAsset(const HttpRequest& request) const {
  if (const auto why = WhyDisabled()) return JsonErrorResponse(403, *why);
  if (config_.access == ConsoleAccess::kLogin) return std::nullopt;
  const bool is_local = request.peer.is_local || config_.access == ConsoleAccess::kContainer;
  if (is_local && HasLoopbackHostHeader(request)) return std::nullopt;
  return JsonErrorResponse(
      403,
      std::string("through a proxy or under a name other than localhost, ") + kConsoleLoginHint);
}

std::optional<HttpResponse> ConsoleGuard::DenialOfApi(const HttpRequest& request,
                                                      std::optional<ConsoleAction> action) const {
  if (auto denial = DenialOfAsset(request)) return denial;
  if (IsCrossOrigin(request))
    return JsonErrorResponse(403, "cross-origin requests are not allowed");
  const auto required = config_.access == ConsoleAccess::kLogin
                            ? HttpCaller::Authentication::kSucceeded
                            : HttpCaller::Authentication::kNotRequired;
  if (request.caller.authentication != required) return LoginRequired(request);
  if (action && !config_.allowed.contains(*action)) {
    return JsonErrorResponse(403, "not allowed: the broker's setting console.allow lacks " +
                                      std::string(ConsoleActionName(*action)));
  }
  return std::nullopt;
}

HttpResponse WithBrowserPolicy(HttpResponse response) {
  HttpHeaders& headers = response.headers;
  headers["Content-Security-Policy"] =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
      "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
      "require-trusted-types-for 'script'";
  headers["Cross-Origin-Resource-Policy"] = "same-origin";
  headers["X-Content-Type-Options"] = "nosniff";
  headers["Referrer-Policy"] = "same-origin";
  headers["Cache-Control"] = "no-store";
  return response;
}

}  // namespace gneiss::server

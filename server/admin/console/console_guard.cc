// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/console_guard.h"

#include <string_view>
#include <utility>

#include "server/base/address_text.h"
#include "server/net/http/http_json.h"
#include "server/net/http/http_permission.h"

namespace gneiss::server {
namespace {

constexpr char kConsoleLoginHint[] =
    "the console needs console.access=login and authentication on the HTTP port";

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
      binds_loopback_(IsLoopbackHost(bound_host)),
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
  if (is_local) return std::nullopt;
  return JsonErrorResponse(403, std::string("through a proxy, ") + kConsoleLoginHint);
}

std::optional<HttpResponse> ConsoleGuard::DenialOfApi(const HttpRequest& request,
                                                      std::optional<ConsoleAction> action) const {
  if (auto denial = DenialOfAsset(request)) return denial;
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

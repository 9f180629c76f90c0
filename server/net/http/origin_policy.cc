// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/origin_policy.h"

#include "server/base/address_text.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

// Of the Host header, in lower case, without port and brackets.
std::string RequestedHost(const HttpRequest& request) {
  const std::string_view host = request.Header("host");
  const bool has_brackets = host.starts_with('[') && host.contains(']');
  return LowerCase(has_brackets ? host.substr(1, host.find(']') - 1)
                                : host.substr(0, host.find(':')));
}

// Whether a stranger could own the name.
bool IsPublicName(std::string_view host) {
  const bool is_address =
      host.contains(':') || host.find_first_not_of("0123456789.") == std::string_view::npos;
  return !is_address && host.contains('.') && !host.ends_with(".localhost") &&
         !host.ends_with(".internal");
}

bool IsCrossOrigin(const HttpRequest& request) {
  const std::string site = LowerCase(request.Header("sec-fetch-site"));
  if (!site.empty() && site != "same-origin" && site != "none") return true;
  if (!request.headers.contains("origin")) return false;
  const std::string origin = LowerCase(request.Header("origin"));
  const std::string host = LowerCase(request.Header("host"));
  return origin != "http://" + host && origin != "https://" + host;  // a proxy may terminate TLS
}

bool AllowsHost(OriginPolicy::Hosts hosts, const HttpRequest& request,
                const std::string& bound_host) {
  using enum OriginPolicy::Hosts;
  if (hosts == kAny) return true;
  const std::string host = RequestedHost(request);
  if (hosts == kLoopback) return IsLoopbackHost(host) || host.ends_with(".localhost");  // RFC 6761
  if (request.caller.authentication != HttpCaller::Authentication::kNotRequired) return true;
  if (!IsPublicName(host) || EqualsIgnoringCase(host, bound_host)) return true;
  const bool is_browser = request.Header("user-agent").contains("Gecko");
  if (hosts == kPrivate) return !is_browser && !IsLoopbackHost(bound_host);
  return !is_browser || !IsLoopbackHost(bound_host);
}

}  // namespace

std::optional<std::string_view> OriginPolicy::WhyRefused(const HttpRequest& request,
                                                         const std::string& bound_host) const {
  if (request.peer.is_control_socket) return std::nullopt;
  if (pages == Pages::kNone && (request.headers.contains("origin") || IsCrossOrigin(request))) {
    return "requests from web pages are not allowed";
  }
  if (pages == Pages::kSameOrigin && IsCrossOrigin(request)) {
    return "cross-origin requests are not allowed";
  }
  if (AllowsHost(hosts, request, bound_host)) return std::nullopt;
  return hosts == Hosts::kLoopback
             ? "without a login, use localhost or a loopback address in the URL"
             : "without authentication, use an IP address or the listener's own host in the URL";
}

}  // namespace gneiss::server

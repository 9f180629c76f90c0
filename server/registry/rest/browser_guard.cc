// SPDX-License-Identifier: Apache-2.0
#include "server/registry/rest/browser_guard.h"

#include <string>

#include "server/base/text.h"
#include "server/registry/rest/http_conventions.h"

namespace gneiss::registry {
namespace {

// Whether a stranger could own the name, and point it at this machine (DNS rebinding).
bool IsPublicName(std::string_view host) {
  const bool is_address =
      host.starts_with('[') || host.find_first_not_of("0123456789.") == std::string_view::npos;
  return !is_address && host.contains('.') && !host.ends_with(".localhost") &&
         !host.ends_with(".internal");
}

}  // namespace

std::optional<std::string_view> WhyRefusedAsWebPage(const server::HttpRequest& request,
                                                    std::string_view bound_host) {
  const std::string_view site = HeaderOf(request, "sec-fetch-site");
  if (request.peer.is_browser || site == "cross-site" || site == "same-site")
    return "Requests from web pages are not allowed";
  if (request.caller.authentication != server::HttpCaller::Authentication::kNotRequired)
    return std::nullopt;
  // A page's GET to its own name has neither header. Programs may use any name for a listener that
  // other machines reach.
  const std::string_view authority = HeaderOf(request, "host");
  const std::string host = LowerCase(authority.substr(0, authority.find(':')));
  if (!IsPublicName(host) || server::EqualsIgnoringCase(host, bound_host)) return std::nullopt;
  const bool binds_loopback =
      bound_host == "localhost" || bound_host == "::1" || bound_host.starts_with("127.");
  if (!binds_loopback && !HeaderOf(request, "user-agent").contains("Gecko")) return std::nullopt;
  return "Without authentication, use an IP address or the host of schema.registry.listeners in "
         "the URL";
}

}  // namespace gneiss::registry

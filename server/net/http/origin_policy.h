// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/net/http/http_message.h"

namespace gneiss::server {

// OriginPolicy keeps web pages from using the network position or the saved credentials of their
// visitor. It has no default, so a route without one does not compile. Threads: any.
struct OriginPolicy {
  // Which pages may send the request, by Origin and Sec-Fetch-Site. Programs send neither.
  enum class Pages { kAny, kSameOrigin, kNone };
  // Which names the Host header may have. A site can point its own public name at this machine (DNS
  // rebinding), and the GET of its pages then has neither of those headers.
  enum class Hosts {
    kAny,
    // Without authentication, no public name from a browser on a loopback port.
    kAnyForPrograms,
    // Without authentication, no public name from a browser, and none at all on a loopback port.
    kPrivate,
    kLoopback,
  };

  constexpr OriginPolicy(Pages allowed_pages, Hosts allowed_hosts)
      : pages(allowed_pages), hosts(allowed_hosts) {}
  bool operator==(const OriginPolicy&) const = default;

  // The reason for a 403; none if the request passes. `bound_host` is that of the listener.
  // REQUIRES: the request has its caller.
  std::optional<std::string_view> WhyRefused(const HttpRequest& request,
                                             const std::string& bound_host) const;

  Pages pages;
  Hosts hosts;
};

inline constexpr OriginPolicy kAnyOrigin{OriginPolicy::Pages::kAny, OriginPolicy::Hosts::kAny};
inline constexpr OriginPolicy kScrapers{OriginPolicy::Pages::kAny,
                                        OriginPolicy::Hosts::kAnyForPrograms};
// For a POST, which has an Origin header whenever a page sends it.
inline constexpr OriginPolicy kNoPages{OriginPolicy::Pages::kNone, OriginPolicy::Hosts::kAny};
inline constexpr OriginPolicy kApiClients{OriginPolicy::Pages::kNone,
                                          OriginPolicy::Hosts::kPrivate};

}  // namespace gneiss::server

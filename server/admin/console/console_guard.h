// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "server/admin/console/console_config.h"
#include "server/net/http/http_message.h"
#include "server/net/http/origin_policy.h"

namespace gneiss::server {

// ConsoleGuard decides who may use the console at all. What they see there is up to the ACLs.
// Threads: any.
class ConsoleGuard {
 public:
  // `bound_host` is that of --http_address. `is_secured`: the broker has authentication or ACLs.
  ConsoleGuard(ConsoleConfig config, const std::string& bound_host,
               std::function<bool()> is_secured);

  const ConsoleConfig& config() const { return config_; }
  // False if the settings admit nobody.
  bool is_enabled() const { return !WhyDisabled(); }
  // For the origin policy of its routes.
  OriginPolicy::Hosts hosts() const {
    return config_.access == ConsoleAccess::kLogin ? OriginPolicy::Hosts::kAny
                                                   : OriginPolicy::Hosts::kLoopback;
  }

  // The 401 or 403 response; none if the request is permitted. The static files hold no data and
  // include the login form, so they need no login.
  std::optional<HttpResponse> DenialOfAsset(const HttpRequest& request) const;
  std::optional<HttpResponse> DenialOfApi(const HttpRequest& request,
                                          std::optional<ConsoleAction> action) const;

 private:
  std::optional<std::string> WhyDisabled() const;

  const ConsoleConfig config_;
  const bool binds_loopback_;
  const std::function<bool()> is_secured_;
};

// Adds the headers that keep other sites from framing or embedding a response, and the browser from
// running or caching anything in it.
HttpResponse WithBrowserPolicy(HttpResponse response);

}  // namespace gneiss::server

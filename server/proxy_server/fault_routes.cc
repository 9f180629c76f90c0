// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/fault_routes.h"

#include <glog/logging.h>
#include <functional>

#include "server/base/text.h"
#include "server/net/http/http_json.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::size_t kFaultRulesBytesMax = std::size_t{64} << 10;

HttpResponse ServeFaults(FaultRules& rules, const HttpRequest& request) {
  using enum FaultRules::Update;
  if (request.method != "GET") {
    const Status loaded = rules.Load(request.method == "DELETE" ? "[]" : request.body,
                                     request.method == "POST" ? kAppend : kReplace);
    if (!loaded) return JsonErrorResponse(400, loaded.error().detail);
    LOG(INFO) << "proxy: fault rules changed method=" << request.method
              << " peer=" << request.peer.host << " user=" << Quotable(request.caller.user);
  }
  return WithBrowserPolicy({.body = rules.Json(), .content_type = kJsonContentType});
}

}  // namespace

void AddFaultRoutes(FaultRules& rules, RouteTable& routes, const ConsoleGuard& guard) {
  const auto denial = [guard](const HttpRequest& request) {
    return guard.DenialOfApi(request, std::nullopt);
  };
  for (const std::string method : {"GET", "POST", "PUT", "DELETE"}) {
    routes.Add({.method = method,
                .path = "/faults",
                .origins = {OriginPolicy::Pages::kNone, guard.hosts()},
                .permission = HttpPermission::CheckedBy(denial),
                .handler = std::bind_front(&ServeFaults, std::ref(rules)),
                .body_bytes_max = method == "POST" || method == "PUT" ? kFaultRulesBytesMax : 0});
  }
}

}  // namespace gneiss::server::proxy

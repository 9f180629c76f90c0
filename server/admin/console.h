// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/admin/console/console_guard.h"
#include "server/admin/console/console_routes.h"
#include "server/admin/console/overview/overview.h"
#include "server/net/http/route_table.h"

namespace gneiss::server {

// Console is the web console and its JSON API, as routes of the HTTP port.
// Threads: the owner's; the routes run on the HTTP server's, which stops first.
class Console {
 public:
  Console(Broker& broker, ConsoleGuard guard) : broker_(broker), guard_(std::move(guard)) {}

  const ConsoleGuard& guard() const { return guard_; }
  void AddRoutes(RouteTable& table);
  // Until then the API responds with 503. `loops` are those that serve clients.
  void Start(RequestSender& sender, std::vector<const LoopMetrics*> loops);
  void Stop() { overview_.Stop(); }

 private:
  class GuardedRoutes;

  std::optional<HttpResponse> DenialOf(std::optional<ConsoleAction> action,
                                       const HttpRequest& request) const;
  HttpResponse Serve(const ConsoleHandler& handler, const HttpRequest& request) const;

  Broker& broker_;
  const ConsoleGuard guard_;
  console::Overview overview_;
  std::atomic<RequestSender*> sender_ = nullptr;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <optional>

#include "server/admin/console/console_guard.h"
#include "server/admin/history/broker_turns.h"
#include "server/internal_client/lazy_sender.h"
#include "server/net/http/route_table.h"

namespace gneiss::server {

// HistoryApi is GET /topics/T/history (docs/events.md#history). Threads: the owner's; the route
// runs on the HTTP server's, which stops first.
class HistoryApi {
 public:
  // `console`: whom it admits without a login may read histories too. Nothing: it is off.
  HistoryApi(Broker& broker, std::optional<ConsoleGuard> console, bool admits_anonymous)
      : broker_(broker), console_(std::move(console)), admits_anonymous_(admits_anonymous) {}

  void AddRoute(RouteTable& table) const;
  // Until then it responds with 503.
  void Start(LazySender& sender) { sender_ = &sender; }

 private:
  std::optional<HttpResponse> DenialOf(const HttpRequest& request) const;
  HttpResponse Serve(const HttpRequest& request) const;

  Broker& broker_;
  const std::optional<ConsoleGuard> console_;
  const bool admits_anonymous_;
  mutable BrokerTurns turns_{std::chrono::milliseconds(250)};
  std::atomic<LazySender*> sender_ = nullptr;
};

}  // namespace gneiss::server

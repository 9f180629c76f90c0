// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/admin/console/console_guard.h"
#include "server/net/http/route_table.h"
#include "server/proxy_server/fault_rules.h"

namespace gneiss::server::proxy {

// GET, POST, PUT and DELETE /faults. `rules` outlives the routes.
void AddFaultRoutes(FaultRules& rules, RouteTable& routes, const ConsoleGuard& guard);

}  // namespace gneiss::server::proxy

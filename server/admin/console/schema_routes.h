// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include <boost/json/object.hpp>

#include "server/admin/console/console_routes.h"
#include "server/registry/store/entry.h"

namespace gneiss::server::console {

// GET /subjects, /subjects/S and /subjects/S/versions/V; POST /subjects/S/versions.
void AddSchemaRoutes(ConsoleRoutes& routes);

// kNotFound if it is off.
Result<SchemaRegistry*> RegistryOf(const ConsoleRequest& request);
bool MayDescribeSubject(const ConsoleRequest& request, std::string_view subject);
// Without the schema's text.
boost::json::object SchemaVersionJson(const registry::Entry& entry);
// Gives up early, so that the console stays usable while the schemas topic has no leader.
bool CatchUpBriefly(SchemaRegistry& schemas);

}  // namespace gneiss::server::console

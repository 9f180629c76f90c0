// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>

#include "server/admin/console/console_routes.h"

namespace gneiss::server::console {

// Runs the registry's own route for a new version, with its ACLs and compatibility checks.
Result<boost::json::object> RegisterSchema(const ConsoleRequest& request);

}  // namespace gneiss::server::console

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <boost/json/object.hpp>

#include "server/admin/console/console_routes.h"

namespace gneiss::server::console {

// The bytes for {"format": "schema", "data", "subject", "version", "message"}. `name` is "key" or
// "value".
Result<std::string> EncodeWithSchema(const ConsoleRequest& request, const std::string& topic,
                                     boost::json::object field, const std::string& name);

}  // namespace gneiss::server::console

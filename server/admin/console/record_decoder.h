// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/admin/console/console_routes.h"
#include "server/admin/console/record_json.h"

namespace gneiss::server::console {

// Decodes with the schemas that the caller may describe. Empty if the Schema Registry is off.
// `request` outlives it.
RecordDecoder MakeRecordDecoder(const ConsoleRequest& request, const std::string& topic);

}  // namespace gneiss::server::console

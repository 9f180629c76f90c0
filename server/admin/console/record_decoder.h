// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/admin/console/console_routes.h"
#include "server/admin/console/record_json.h"

namespace gneiss::server::console {

// Decodes fixed-width formats, the coordinators' records, and data with a schema that the caller
// may describe. Empty if none of them applies. `request` outlives it.
RecordDecoder MakeRecordDecoder(const ConsoleRequest& request, const std::string& topic,
                                const RenderOptions& options);

}  // namespace gneiss::server::console

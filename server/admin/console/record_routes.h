// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/admin/console/console_routes.h"

namespace gneiss::server::console {

// GET and POST /topics/T/records, and GET /topics/T/keys/K.
void AddRecordRoutes(ConsoleRoutes& routes);

}  // namespace gneiss::server::console

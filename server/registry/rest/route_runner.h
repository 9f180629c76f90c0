// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/rest/routes.h"

namespace gneiss::server {
class SchemaRegistry;
}

namespace gneiss::registry {

// Authorizes an authenticated request, runs the route's handler on a state that is recent enough,
// and commits its records. Blocks. Threads: any.
server::HttpResponse RunRoute(server::SchemaRegistry& store, const RestRoute& route,
                              const server::HttpRequest& request, const server::Access& access);

}  // namespace gneiss::registry

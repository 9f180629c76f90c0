// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/rest/routes.h"

namespace gneiss::server {
class SchemaRegistry;
}

namespace gneiss::registry {

// One attempt, without I/O: resolves and authorizes the subject, and runs the route's handler.
Outcome<Reply> RunCall(const RestRoute& route, Call call);

// Authorizes an authenticated request, runs the route's handler on a state that is recent enough,
// and commits its records. Blocks. Threads: any.
server::HttpResponse RunRoute(server::SchemaRegistry& store, const RestRoute& route,
                              const server::HttpRequest& request, const server::Access& access);

// The response of a kReadKnown route, if it succeeds without I/O and without parsing a schema. It
// waits only for the lock of the state, as all requests do.
std::optional<server::HttpResponse> TryKnownRoute(const server::SchemaRegistry& store,
                                                  const RestRoute& route,
                                                  const server::HttpRequest& request,
                                                  const server::Access& access);

}  // namespace gneiss::registry

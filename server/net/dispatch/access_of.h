// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/net/dispatch/request_context.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {

// What the client of a request may do from now on. Ask once for a request: ACLs may change at any
// time, and what an answer shows is to be of one moment.
Access AccessOf(const RequestContext& ctx);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/base/loops/work_queues.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// For work that is dropped if the request's client has left. Connections with the same listener,
// user, address and client id share a lane. Numbers in the id do not count, as in "producer-7".
Claim ClaimOf(const RequestContext& ctx);
// For work that takes effect even then, as a Produce with acks=0 does.
Claim KeptClaimOf(const RequestContext& ctx);

}  // namespace gneiss::server

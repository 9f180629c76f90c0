// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/uuid.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// Whether the connection pushes metrics for this client instance (KIP-714). The first one that it
// names is its own for good: a client has one, and with many it would get round the interval of its
// pushes. Zero is no instance.
inline bool SpeaksFor(RequestContext& ctx, const Uuid& instance) {
  if (instance.IsZero()) return true;
  Uuid& own = ctx.mutable_connection().client_instance;
  if (own.IsZero()) own = instance;
  return own == instance;
}

}  // namespace gneiss::server

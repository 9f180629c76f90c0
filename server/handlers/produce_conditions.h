// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <vector>

#include "server/handlers/produce_batch.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

inline bool HasConditions(const ProduceBatch& batch) {
  return batch.partition->config->events.has_conditions;
}

// Gives the batches of such topics their keys, and answers and removes those with misuse. Waits
// while the key index cannot take them. False: that took too long, and the connection closes.
// REQUIRES: all have passed validation.
boost::asio::awaitable<bool> PrepareConditions(RequestContext& ctx, std::int32_t timeout_ms,
                                               std::vector<ProduceBatch>& batches);

// As PrepareConditions for a few records, if memory and the page cache decide. False: it has done
// nothing. REQUIRES: all were validated on the loop.
bool PrepareConditionsOnLoop(const RequestContext& ctx, std::vector<ProduceBatch>& batches);

// Answers and removes the batches with a condition or a timer that their topic would ignore, if it
// has strict headers. REQUIRES: all have passed validation.
void RefuseIgnoredHeaders(const RequestContext& ctx, std::vector<ProduceBatch>& batches);

// Right after the appends: puts conflicts into the response, and releases the keys. False: the
// connection closes, and its next request must not begin.
bool FinishConditions(RequestContext& ctx, std::vector<ProduceBatch>& batches);

}  // namespace gneiss::server

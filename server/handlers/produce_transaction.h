// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/handlers/produce_batch.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// Finds out which of the batches belong to their producer's transaction. The others are answered
// and taken out. Those that are no batches are left alone.
boost::asio::awaitable<void> EnterTransaction(RequestContext& ctx, std::string transactional_id,
                                              std::vector<ProduceBatch>& batches);

}  // namespace gneiss::server

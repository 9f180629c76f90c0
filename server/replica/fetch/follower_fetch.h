// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/fetch.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// Whether a broker fetches as a replica, and not a consumer.
bool IsFromFollower(const protocol::FetchRequest& request);

// Answers it: see FetchHandler.
boost::asio::awaitable<protocol::FetchResponse> HandleFollowerFetch(RequestContext& ctx,
                                                                    protocol::FetchRequest request);

}  // namespace gneiss::server

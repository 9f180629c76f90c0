// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/envelope.h"
#include "server/net/dispatch/api_table.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

struct EnvelopeRules {
  std::span<const ServedApi> apis;
  std::span<const ApiKey> forwardable;
  bool is_standby = false;  // a standby controller would authorize by ACLs that may be out of date
};

// Serves the enclosed request for the enclosed principal and address. The sender needs
// CLUSTER_ACTION.
boost::asio::awaitable<protocol::EnvelopeResponse> ServeEnvelope(RequestContext& ctx,
                                                                 protocol::EnvelopeRequest request,
                                                                 EnvelopeRules rules);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/messages/unregister_controller.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// UnregisterController (key 94), version 0.
//   Forgets a controller that is gone. A single node is its only one and stays: INVALID_REQUEST.
struct UnregisterControllerHandler {
  static constexpr ApiKey kKey = ApiKey::kUnregisterController;
  static constexpr VersionRange kVersions{0, 0};
  using Request = protocol::UnregisterControllerRequest;
  using Response = protocol::UnregisterControllerResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
// ApiVersions (key 18), versions 0-5.
//   Tells what this broker speaks: the list of handlers.h, and the features.
//   v1 throttle time, v3 flexible, client software and features, v4 features whose minimum is 0, v5
//   the cluster and node that the client means to talk to (KIP-1242): to another one than this it
//   is told to ask its bootstrap servers again.
//   A version above ours is answered in version 0 with UNSUPPORTED_VERSION, so that a newer client
//   can step down; the connection stays usable. Its body is not looked at.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/error_codes.h"
#include "protocol/messages/api_versions.h"
#include "protocol/wire/writer.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

struct ApiVersionsHandler {
  static constexpr ApiKey kKey = ApiKey::kApiVersions;
  static constexpr VersionRange kVersions{0, 5};
  using Request = protocol::ApiVersionsRequest;
  using Response = protocol::ApiVersionsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
  static void RefuseVersion(wire::Writer& out);
  // Checks what the client says about itself and this node, and notes its software. An empty
  // `cluster_id` is not known yet.
  static protocol::ErrorCode AcceptClient(RequestContext& ctx, const Request& request,
                                          std::string_view cluster_id);
};

}  // namespace gneiss::server

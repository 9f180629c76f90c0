// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/handlers/api_versions.h"
#include "server/handlers/describe_cluster.h"
#include "server/net/dispatch/api_table.h"

namespace gneiss::server {

// ApiVersions with the APIs and features of a controller.
struct ControllerApiVersionsHandler : ApiVersionsHandler {
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
  static Response Describe(RequestContext& ctx, const Request& request, std::string_view cluster_id,
                           std::span<const ServedApi> apis);
};

// DescribeCluster with the endpoints of the controllers (KIP-919). As in Kafka it needs ALTER on
// the cluster.
struct DescribeControllersHandler : DescribeClusterHandler {
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server

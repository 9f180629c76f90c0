// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_cluster.h"

#include <string>

#include "protocol/error_codes.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/known_brokers.h"

namespace gneiss::server {
namespace {

constexpr std::int8_t kBrokers = 1;
constexpr std::int8_t kControllerEndpoints = 2;

}  // namespace

boost::asio::awaitable<DescribeClusterHandler::Response> DescribeClusterHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  if (request.endpoint_type != kBrokers) {
    const bool known = request.endpoint_type == kControllerEndpoints;
    response.error_code = ToWire(known ? protocol::ErrorCode::kMismatchedEndpointType
                                       : protocol::ErrorCode::kUnsupportedEndpointType);
    response.error_message =
        known ? "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of "
                "type CONTROLLER"
              : "Unsupported endpoint type " + std::to_string(request.endpoint_type);
    co_return response;
  }
  const KnownBrokers brokers(ctx, *ctx.broker().metadata().image());
  response.cluster_id = ctx.broker().cluster_id();
  response.controller_id = brokers.ForController().value();
  for (const KnownBroker& broker : brokers.all()) {
    if (broker.fenced && !request.include_fenced_brokers) continue;
    response.brokers.push_back({.broker_id = broker.id.value(),
                                .host = broker.endpoint.host,
                                .port = broker.endpoint.port,
                                .rack = broker.rack,
                                .is_fenced = broker.fenced});
  }
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations = ClusterOperations(ctx);
  }
  co_return response;
}

}  // namespace gneiss::server

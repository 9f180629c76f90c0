// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_cluster.h"

#include <string>

#include "protocol/error_codes.h"
#include "server/handlers/common/removable_brokers.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/known_brokers.h"

namespace gneiss::server {

std::optional<DescribeClusterHandler::Response> DescribeClusterHandler::RefuseOtherType(
    const Request& request, std::int8_t served) {
  if (request.endpoint_type == served) return std::nullopt;
  const auto name = [](std::int8_t type) {
    return std::string(type == kBrokerEndpoints ? "BROKER" : "CONTROLLER");
  };
  const bool known =
      request.endpoint_type == kBrokerEndpoints || request.endpoint_type == kControllerEndpoints;
  Response response;
  response.error_code = ToWire(known ? protocol::ErrorCode::kMismatchedEndpointType
                                     : protocol::ErrorCode::kUnsupportedEndpointType);
  response.error_message =
      known ? "The request was sent to an endpoint of type " + name(served) +
                  ", but we wanted an endpoint of type " + name(request.endpoint_type)
            : "Unsupported endpoint type " + std::to_string(request.endpoint_type);
  return response;
}

boost::asio::awaitable<DescribeClusterHandler::Response> DescribeClusterHandler::Handle(
    RequestContext& ctx, Request request) {
  if (request.endpoint_type == protocol::kRemovableBrokerEndpoints) {
    if (!AccessOf(ctx).MayCluster(AclOperation::kAlter))
      co_return UnauthorizedForCluster<Response>();
    co_return DescribeRemovableBrokers(*ctx.broker().metadata().image());
  }
  if (auto refusal = RefuseOtherType(request, kBrokerEndpoints)) co_return std::move(*refusal);
  Response response;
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

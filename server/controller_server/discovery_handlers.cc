// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/discovery_handlers.h"

#include <map>
#include <string>
#include <utility>

#include "server/base/software_name.h"
#include "server/cluster/controller/replication/controller_plans.h"
#include "server/controller_server/controller_apis.h"
#include "server/controller_server/controller_server.h"
#include "server/handlers/common/removable_brokers.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_version.h"

namespace gneiss::server {
namespace {

void AddControllerFeatures(const MetadataImage& image, std::int16_t version,
                           protocol::ApiVersionsResponse& response) {
  for (const auto& feature : ControllerFeatures()) {
    if (feature.min_supported_version == 0 && version < 4) continue;  // v3 cannot express it
    if (feature.name.starts_with("gneiss.")) continue;                // never finalized
    response.supported_features.push_back(
        {feature.name, feature.min_supported_version, feature.max_supported_version});
  }
  response.finalized_features_epoch = image.offset().value();
  for (const auto& [name, level] : image.features()) {
    if (level > 0) response.finalized_features.push_back({name, level, level});
  }
}

// Raft knows the addresses of the first listener, also before the controllers have registered.
std::map<BrokerId, HostPort> ControllerAddresses(const RequestContext& ctx,
                                                 const RaftStatus& status) {
  const std::string& listener = ctx.connection().listener;
  std::map<BrokerId, HostPort> addresses;
  const MetadataImagePtr image = ctx.server().metadata().image();
  if (listener == ctx.server().config().quorum->listener_name) {
    for (const RaftNodeStatus& node : status.nodes) {
      // A removed voter stays a learner for minutes, but its id is free once it is unregistered.
      if (node.is_voter || image->controllers().contains(node.id))
        addresses[node.id] = node.address;
    }
  }
  for (const auto& [id, registration] : image->controllers()) {
    for (const auto& endpoint : registration.end_points) {
      if (endpoint.name == listener)
        addresses.try_emplace(id, HostPort{endpoint.host, endpoint.port});
    }
  }
  return addresses;
}

}  // namespace

asio::awaitable<ApiVersionsHandler::Response> ControllerApiVersionsHandler::Handle(
    RequestContext& ctx, Request request) {
  co_return Describe(ctx, request, ControllerServerOf(ctx).cluster_id(), ControllerApis());
}

ApiVersionsHandler::Response ControllerApiVersionsHandler::Describe(
    RequestContext& ctx, const Request& request, std::string_view cluster_id,
    std::span<const ServedApi> apis) {
  Response response;
  response.error_code = ToWire(AcceptClient(ctx, request, cluster_id));
  if (response.error_code != 0) return response;
  if (ctx.version() >= 3)
    AddControllerFeatures(*ctx.server().metadata().image(), ctx.version(), response);
  for (const ServedApi& api : apis) {
    if (!IsOffered(api, ctx.connection(), ctx.server())) continue;
    response.api_keys.push_back(
        {static_cast<std::int16_t>(api.key), api.advertised.min, api.advertised.max});
  }
  return response;
}

asio::awaitable<DescribeClusterHandler::Response> DescribeControllersHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) co_return UnauthorizedForCluster<Response>();
  if (request.endpoint_type == protocol::kRemovableBrokerEndpoints)
    co_return DescribeRemovableBrokers(*ctx.server().metadata().image());
  if (auto refusal = RefuseOtherType(request, kControllerEndpoints)) {
    if (ctx.version() == 0) refusal->error_code = ToWire(protocol::ErrorCode::kInvalidRequest);
    co_return std::move(*refusal);
  }
  Response response;
  // Gneiss brokers find the quorum with it at any metadata.version.
  if (ctx.server().metadata().image()->metadata_version() < kControllerRegistrationSince &&
      ctx.connection().client_software_name != kSoftwareName) {
    response.error_code = ToWire(protocol::ErrorCode::kUnsupportedVersion);
    response.error_message =
        "Clients can use controllers directly from metadata.version 3.7-IV0 on.";
    co_return response;
  }
  response.endpoint_type = kControllerEndpoints;
  response.cluster_id = ControllerServerOf(ctx).cluster_id();
  if (response.cluster_id.empty()) {  // a broker would take it for another cluster's
    ctx.CloseConnection(
        "it asked for the cluster id, which is not known until the quorum is found");
    co_return response;
  }
  const RaftStatus status = ControllerServerOf(ctx).raft().status();
  for (const auto& [id, address] : ControllerAddresses(ctx, status)) {
    auto& node = response.brokers.emplace_back();
    node.broker_id = id.value();
    node.host = address.host;
    node.port = address.port;
    if (id == status.leader.id) response.controller_id = id.value();
  }
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = ClusterOperations(ctx);
  co_return response;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <utility>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "protocol/messages/gneiss/raft_exchange.h"
#include "protocol/messages/gneiss/report_log_ends.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// The requests of brokers and other controllers. REQUIRES: they are authorized.
boost::asio::awaitable<protocol::FetchResponse> ServeClusterAction(RequestContext& ctx,
                                                                   protocol::FetchRequest request);
boost::asio::awaitable<protocol::FetchSnapshotResponse> ServeClusterAction(
    RequestContext& ctx, protocol::FetchSnapshotRequest request);
boost::asio::awaitable<protocol::RaftExchangeResponse> ServeClusterAction(
    RequestContext& ctx, protocol::RaftExchangeRequest request);
boost::asio::awaitable<protocol::BrokerHeartbeatResponse> ServeClusterAction(
    RequestContext& ctx, protocol::BrokerHeartbeatRequest request);
boost::asio::awaitable<protocol::AlterPartitionResponse> ServeClusterAction(
    RequestContext& ctx, protocol::AlterPartitionRequest request);
boost::asio::awaitable<protocol::BrokerRegistrationResponse> ServeClusterAction(
    RequestContext& ctx, protocol::BrokerRegistrationRequest request);
boost::asio::awaitable<protocol::AllocateProducerIdsResponse> ServeClusterAction(
    RequestContext& ctx, protocol::AllocateProducerIdsRequest request);
boost::asio::awaitable<protocol::ControllerRegistrationResponse> ServeClusterAction(
    RequestContext& ctx, protocol::ControllerRegistrationRequest request);
boost::asio::awaitable<protocol::AssignReplicasToDirsResponse> ServeClusterAction(
    RequestContext& ctx, protocol::AssignReplicasToDirsRequest request);
boost::asio::awaitable<protocol::ReportLogEndsResponse> ServeClusterAction(
    RequestContext& ctx, protocol::ReportLogEndsRequest request);

// Each needs CLUSTER_ACTION on the cluster.
template <class RequestType, std::int16_t kFirstVersion = RequestType::kMinVersion>
struct ClusterActionHandler {
  using Request = RequestType;
  using Response =
      typename decltype(ServeClusterAction(std::declval<RequestContext&>(), Request()))::value_type;
  static constexpr ApiKey kKey = static_cast<ApiKey>(Request::kApiKey);
  static constexpr VersionRange kVersions{kFirstVersion, Request::kMaxVersion};
  static constexpr bool kForPeers = kKey == ApiKey::kRaftExchange || kKey == ApiKey::kReportLogEnds;

  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request) {
    if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction))
      co_return UnauthorizedForCluster<Response>();
    co_return co_await ServeClusterAction(ctx, std::move(request));
  }
};

// Earlier versions lack the fields of KRaft (KIP-595).
using ControllerFetchHandler = ClusterActionHandler<protocol::FetchRequest, 12>;
using FetchSnapshotHandler = ClusterActionHandler<protocol::FetchSnapshotRequest>;
using RaftExchangeHandler = ClusterActionHandler<protocol::RaftExchangeRequest>;
using BrokerHeartbeatHandler = ClusterActionHandler<protocol::BrokerHeartbeatRequest>;
using AlterPartitionHandler = ClusterActionHandler<protocol::AlterPartitionRequest>;
using BrokerRegistrationHandler = ClusterActionHandler<protocol::BrokerRegistrationRequest>;
using AllocateProducerIdsHandler = ClusterActionHandler<protocol::AllocateProducerIdsRequest>;
using ControllerRegistrationHandler = ClusterActionHandler<protocol::ControllerRegistrationRequest>;
using AssignReplicasToDirsHandler = ClusterActionHandler<protocol::AssignReplicasToDirsRequest>;
using ReportLogEndsHandler = ClusterActionHandler<protocol::ReportLogEndsRequest>;

}  // namespace gneiss::server

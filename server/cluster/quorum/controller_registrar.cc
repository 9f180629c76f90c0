// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/controller_registrar.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

#include "server/cluster/controller/features.h"
#include "server/cluster/controller/replication/controller_plans.h"
#include "server/metadata/metadata_version.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kRegistrationCallMax{2000};
constexpr std::chrono::milliseconds kRegistrationRetry{100};
constexpr std::chrono::milliseconds kRejectedRegistrationRetry{5000};

protocol::ControllerRegistrationRequest DescribeController(
    const BrokerConfig& config, const std::vector<ListenerConfig>& listeners) {
  protocol::ControllerRegistrationRequest request;
  request.controller_id = config.node_id.value();
  request.incarnation_id = Uuid::Random();
  request.features = ControllerFeatures();
  const Feature replication = DefaultReplicationFeature(config);
  request.features.push_back({std::string(replication.name), replication.min, replication.max});
  if (config.has_broker_role) request.features.push_back({std::string(kBrokerRoleFeature), 0, 1});
  for (const ListenerConfig& listener : listeners) {
    request.listeners.push_back({listener.name, listener.host, listener.port,
                                 static_cast<std::int16_t>(listener.protocol)});
  }
  return request;
}

}  // namespace

ControllerRegistrar::ControllerRegistrar(const BrokerConfig& config,
                                         const std::vector<ListenerConfig>& listeners,
                                         PeerOptions options, const RaftService& raft,
                                         SubmitLocally submit_locally)
    : request_(DescribeController(config, listeners)),
      options_(std::move(options)),
      raft_(raft),
      submit_locally_(std::move(submit_locally)) {
  options_.timeout = kRegistrationCallMax;
}

void ControllerRegistrar::Start() {
  worker_.Start([this] { Run(); });
}

void ControllerRegistrar::OnImage(const MetadataImage& image) {
  const auto found = image.controllers().find(BrokerId(request_.controller_id));
  const bool is_needed =
      image.FeatureLevel(kMetadataVersionFeature) >= kControllerRegistrationSince &&
      (found == image.controllers().end() ||
       found->second.incarnation_id != request_.incarnation_id);
  if (!is_needed_.exchange(is_needed) && is_needed) worker_.Wake();
}

void ControllerRegistrar::Run() {
  std::chrono::milliseconds retry{0};
  while (is_needed_ ? worker_.WaitFor(retry) : worker_.Wait()) {
    if (!is_needed_) continue;
    const Status sent = Register();
    const bool is_rejected = !sent && sent.error().code == Errc::kInvalidArgument;
    if (is_rejected) {
      LOG_EVERY_T(WARNING, 60) << "controller: registration failed error=" << sent.error().detail;
    }
    retry = is_rejected ? kRejectedRegistrationRetry : kRegistrationRetry;
  }
}

Status ControllerRegistrar::Register() {
  const RaftStatus status = raft_.status();
  if (status.leader.is_self) {
    submit_locally_(request_);
    return {};
  }
  const auto leader = std::ranges::find(status.nodes, status.leader.id, &RaftNodeStatus::id);
  if (leader == status.nodes.end()) return Fail(Errc::kNotFound, "there is no active controller");
  GNEISS_ASSIGN_OR_RETURN(const auto connection, PeerConnection::Open(leader->address, options_));
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          connection->Call<protocol::ControllerRegistrationResponse>(request_));
  const ErrorCode code = protocol::ErrorCodeFromWire(response.error_code);
  if (code == ErrorCode::kNone) return {};
  return Fail(code == ErrorCode::kNotController ? Errc::kNotLeader : Errc::kInvalidArgument,
              std::string(ToString(code)));
}

}  // namespace gneiss::server

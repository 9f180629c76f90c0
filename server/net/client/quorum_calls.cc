// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/quorum_calls.h"

#include <cstdint>

#include "protocol/error_codes.h"
#include "protocol/messages/describe_cluster.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::FetchResponse;

// Null: the response has none.
const FetchResponse::PartitionData* MetadataLogIn(const FetchResponse& response) {
  if (response.responses.empty() || response.responses.front().partitions.empty()) return nullptr;
  return &response.responses.front().partitions.front();
}

}  // namespace

protocol::FetchRequest MetadataFetch(const std::string& cluster_id) {
  protocol::FetchRequest request;
  if (!cluster_id.empty()) request.cluster_id = cluster_id;
  request.max_wait_ms = 0;
  request.max_bytes = 1;
  auto& topic = request.topics.emplace_back();
  topic.topic = kMetadataTopic;
  topic.topic_id.bytes.back() = 1;  // fixed: this topic has no record of its own
  auto& log = topic.partitions.emplace_back();
  log.current_leader_epoch = 0;
  log.last_fetched_epoch = 0;
  log.log_start_offset = 0;
  return request;
}

Result<QuorumView> DescribeControllers(PeerConnection& controller, const std::string& cluster_id) {
  constexpr std::int8_t kControllerEndpoints = 2;
  protocol::DescribeClusterRequest request;
  request.endpoint_type = kControllerEndpoints;
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          controller.Call<protocol::DescribeClusterResponse>(request));
  const ErrorCode error = protocol::ErrorCodeFromWire(response.error_code);
  if (error == ErrorCode::kClusterAuthorizationFailed) return QuorumView{.is_denied = true};
  if (error != ErrorCode::kNone) {
    return Fail(Errc::kInvalidArgument,
                std::string(ToString(error)) + " " + response.error_message.value_or(""));
  }
  QuorumView view{.is_foreign = !cluster_id.empty() && response.cluster_id != cluster_id,
                  .cluster_id = response.cluster_id,
                  .leader = BrokerId(response.controller_id)};
  for (const auto& node : response.brokers) {
    view.addresses[BrokerId(node.broker_id)] = {node.host, static_cast<std::uint16_t>(node.port)};
  }
  return view;
}

Result<QuorumView> FetchQuorumLeader(PeerConnection& controller, const std::string& cluster_id) {
  GNEISS_ASSIGN_OR_RETURN(const FetchResponse response,
                          controller.Call<FetchResponse>(MetadataFetch(cluster_id)));
  const ErrorCode error = protocol::ErrorCodeFromWire(response.error_code);
  if (error == ErrorCode::kClusterAuthorizationFailed) return QuorumView{.is_denied = true};
  if (error == ErrorCode::kInconsistentClusterId) return QuorumView{.is_foreign = true};
  const FetchResponse::PartitionData* const log = MetadataLogIn(response);
  if (error != ErrorCode::kNone || log == nullptr) {
    return Fail(Errc::kInvalidArgument,
                "it responds to Fetch with " + std::string(ToString(error)));
  }
  // Only a controller checks the cluster id, and only a controller has this topic.
  if (log->error_code == ToWire(ErrorCode::kUnknownTopicId)) {
    return Fail(Errc::kInvalidArgument, "it is a broker, not a controller");
  }
  QuorumView view{.leader = BrokerId(log->current_leader.leader_id)};
  for (const auto& node : response.node_endpoints) {
    view.addresses[BrokerId(node.node_id)] = {node.host, static_cast<std::uint16_t>(node.port)};
  }
  return view;
}

// The first response has the current epoch. In that epoch only the leader serves a Fetch.
bool IsQuorumLeader(PeerConnection& controller, const std::string& cluster_id) {
  protocol::FetchRequest request = MetadataFetch(cluster_id);
  for (int attempt = 0; attempt < 2; ++attempt) {
    const Result<FetchResponse> response = controller.Call<FetchResponse>(request);
    const FetchResponse::PartitionData* const log = response ? MetadataLogIn(*response) : nullptr;
    if (log == nullptr) return false;
    if (log->error_code == 0) return true;
    request.topics.front().partitions.front().current_leader_epoch =
        log->current_leader.leader_epoch;
  }
  return false;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/messages/streams_group_describe.h"
#include "protocol/messages/streams_group_heartbeat.h"
#include "server/coordinator/group/protocol/consumer_group_api.h"
#include "server/coordinator/group/streams/streams_topology.h"

namespace gneiss::server {

inline constexpr std::string_view kStreamsGroupType = "streams";

// A request that has passed the handler's checks.
struct StreamsHeartbeatRequest {
  protocol::StreamsGroupHeartbeatRequest fields;
  std::optional<StreamsTopology> topology;  // valid; set if and only if the member joins
  std::int16_t version = protocol::StreamsGroupHeartbeatRequest::kMaxVersion;
  std::string client_id;
  std::string client_host;
};

struct StreamsHeartbeatResult {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> error_message;
  protocol::StreamsGroupHeartbeatResponse fields;          // all but the error
  std::vector<StreamsTopology::TopicInfo> missing_topics;  // for the handler to create
};

struct StreamsGroupDescription {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> error_message;
  protocol::StreamsGroupDescribeResponse::DescribedGroup fields;  // all but the error and the id
  std::vector<std::string> topics;                                // that the fields reveal
};

}  // namespace gneiss::server

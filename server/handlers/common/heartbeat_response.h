// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <utility>

#include "server/coordinator/group/protocol/consumer_group_api.h"

namespace gneiss::server {

// The response of ConsumerGroupHeartbeat or ShareGroupHeartbeat.
template <class Response>
Response ToHeartbeatResponse(ConsumerHeartbeatResult result) {
  Response response;
  response.error_code = ToWire(result.error);
  response.error_message = std::move(result.error_message);
  response.member_id = std::move(result.member_id);
  response.member_epoch = result.member_epoch;
  response.heartbeat_interval_ms = static_cast<std::int32_t>(result.heartbeat_interval.count());
  if (!result.assignment) return response;
  auto& assignment = response.assignment.emplace();
  for (auto& [topic, partitions] : *result.assignment) {
    assignment.topic_partitions.push_back({.topic_id = topic, .partitions = std::move(partitions)});
  }
  return response;
}

}  // namespace gneiss::server

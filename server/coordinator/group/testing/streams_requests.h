// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "server/coordinator/group/streams/streams_group_api.h"

namespace gneiss::server {

// Subtopology 0 reads "in" and writes "rep". Subtopology 1 reads that and has the changelog "log".
inline protocol::StreamsGroupHeartbeatRequest::Topology CountingTopology() {
  protocol::StreamsGroupHeartbeatRequest::Topology topology;
  auto& first = topology.subtopologies.emplace_back();
  first.subtopology_id = "0";
  first.source_topics = {"in"};
  first.repartition_sink_topics = {"rep"};
  auto& second = topology.subtopologies.emplace_back();
  second.subtopology_id = "1";
  second.repartition_source_topics.emplace_back().name = "rep";
  second.state_changelog_topics.emplace_back().name = "log";
  return topology;
}

// A heartbeat for group "g".
inline StreamsHeartbeatRequest StreamsBeat(const std::string& member, std::int32_t epoch,
                                           const std::optional<TaskRoles>& owned = std::nullopt) {
  StreamsHeartbeatRequest request;
  request.fields.group_id = "g";
  request.fields.member_id = member;
  request.fields.member_epoch = epoch;
  if (owned) SetTaskLists<protocol::StreamsGroupHeartbeatRequest::TaskIds>(*owned, request.fields);
  return request;
}

inline StreamsHeartbeatRequest StreamsJoin(const std::string& member, const std::string& process) {
  StreamsHeartbeatRequest request = StreamsBeat(member, kJoinEpoch, TaskRoles());
  request.fields.process_id = process;
  request.fields.rebalance_timeout_ms = 30'000;
  request.fields.topology = CountingTopology();
  request.topology = ToStreamsTopology(*request.fields.topology);
  return request;
}

inline TaskRoles TasksIn(const protocol::StreamsGroupHeartbeatResponse& response) {
  return FromTaskLists(response.active_tasks.value(), response.standby_tasks.value(),
                       response.warmup_tasks.value());
}

}  // namespace gneiss::server

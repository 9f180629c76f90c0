// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/log_ends.h"

#include <algorithm>
#include <cstdint>

#include "protocol/messages/list_offsets.h"

namespace gneiss::server {
namespace {

using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;

// In the place of a timestamp. The latest offset is the log's end for replicas.
constexpr std::int64_t kAsksForEnd = -1;
constexpr std::int64_t kAsksForStart = -2;

ListOffsetsRequest MakeRequest(BrokerId own_id, const std::vector<LogEndsWanted>& wanted,
                               std::int64_t which) {
  ListOffsetsRequest request;
  request.replica_id = own_id.value();
  for (const LogEndsWanted& one : wanted) {
    if (request.topics.empty() || request.topics.back().name != one.tp.topic) {
      request.topics.emplace_back().name = one.tp.topic;
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = one.tp.partition.value();
    partition.current_leader_epoch = one.leader_epoch.value();
    partition.timestamp = which;
  }
  return request;
}

}  // namespace

Result<std::map<TopicPartition, LogEnds>> AskForLogEnds(PeerConnection& leader, BrokerId own_id,
                                                        const std::vector<LogEndsWanted>& wanted) {
  std::map<TopicPartition, LogEnds> ends;
  // A request names each partition only once. The start is asked for first: it may move up
  // meanwhile, but never above the end.
  for (const std::int64_t which : {kAsksForStart, kAsksForEnd}) {
    GNEISS_ASSIGN_OR_RETURN(const ListOffsetsResponse response,
                            leader.Call<ListOffsetsResponse>(MakeRequest(own_id, wanted, which)));
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        LogEnds& end = ends[{topic.name, PartitionId(partition.partition_index)}];
        const protocol::ErrorCode error = protocol::ErrorCodeFromWire(partition.error_code);
        if (error != protocol::ErrorCode::kNone) end.error = error;
        (which == kAsksForEnd ? end.log_end : end.log_start) = Offset(partition.offset);
      }
    }
  }
  return ends;
}

}  // namespace gneiss::server

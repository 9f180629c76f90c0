// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/list_offsets.h"

#include <utility>

namespace gneiss::client {

namespace {

// An older broker would take it for a time, and return the first offset. That is right only for
// kEarliestLocal, since it has no tiered storage.
bool IsTooNew(const ListOffsets::Partition& partition, std::int16_t version) {
  constexpr TimestampMs kLatestTiered = -5, kEarliestPendingUpload = -6;
  switch (partition.timestamp) {
    case kMaxTimestamp:
      return version < 7;
    case kLatestTiered:
      return version < 9;
    case kEarliestPendingUpload:
      return version < 11;
    default:
      return false;
  }
}

}  // namespace

ListOffsets::Request ListOffsets::Build(std::int16_t version) const {
  Request request;
  request.replica_id = replica_id;
  request.isolation_level = isolation_level;
  request.timeout_ms = timeout_ms;
  for (const Partition* partition : SortedByTopic(partitions)) {
    if (IsTooNew(*partition, version)) continue;
    TopicEntryFor(request.topics, *partition)
        .partitions.push_back({partition->tp.partition.value(), partition->leader_epoch.value(),
                               partition->timestamp});
  }
  return request;
}

ListOffsets::Reply ListOffsets::Read(Response response, std::int16_t version) const {
  Reply reply =
      InOrderOf(partitions, response.topics, &Response::ListOffsetsTopicResponse::partitions);
  for (std::size_t i = 0; i < reply.size(); ++i) {
    if (IsTooNew(partitions[i], version))
      reply[i].error_code = ToWire(protocol::ErrorCode::kUnsupportedVersion);
  }
  return reply;
}

}  // namespace gneiss::client

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/messages/list_offsets.h"
#include "server/base/isolation_level.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

// Timestamps with a meaning of their own.
inline constexpr TimestampMs kLatest = -1;
inline constexpr TimestampMs kEarliest = -2;
inline constexpr TimestampMs kMaxTimestamp = -3;  // UNSUPPORTED_VERSION before Kafka 3.0
inline constexpr TimestampMs kEarliestLocal = -4;

// The first offset at or after a time; -1 if no record is that recent.
struct ListOffsets {
  using Request = protocol::ListOffsetsRequest;
  using Response = protocol::ListOffsetsResponse;
  struct Partition {
    TopicPartition tp;
    TimestampMs timestamp = kLatest;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
  };
  using Reply = std::vector<Response::ListOffsetsPartitionResponse>;

  std::vector<Partition> partitions{};
  std::int8_t isolation_level = server::kReadUncommitted;
  std::int32_t replica_id = kConsumerReplica;
  std::int32_t timeout_ms = 0;  // of a lookup in tiered storage; 0: the broker's default

  std::int16_t version_max() const { return kAnyVersion; }
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

}  // namespace gneiss::client

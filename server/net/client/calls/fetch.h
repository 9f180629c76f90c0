// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "protocol/messages/fetch.h"
#include "protocol/records/aborted_filter.h"
#include "server/base/isolation_level.h"
#include "server/net/client/calls/partitions.h"

namespace gneiss::client {

// A consumer's Fetch. A broker that throttles it sends no partitions, so all are kNotInResponse.
struct Fetch {
  using Request = protocol::FetchRequest;
  using Response = protocol::FetchResponse;
  struct Partition {
    TopicPartition tp;
    Offset offset{0};
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    Uuid topic_id{};
  };
  using Fetched = Response::PartitionData;
  struct Reply {
    std::vector<Fetched> partitions;
    std::int32_t throttle_time_ms = 0;
  };

  std::vector<Partition> partitions{};  // the broker fills the response in this order
  std::int8_t isolation_level = server::kReadUncommitted;
  std::int32_t partition_bytes_max = 1 << 20;  // the first batch is returned regardless
  std::int32_t bytes_max = INT32_MAX;
  std::int32_t bytes_min = 0;
  std::int32_t wait_ms = 0;
  std::string rack{};
  std::int32_t replica_id = kConsumerReplica;
  // A response in a fetch session (KIP-227) has other partitions too: receive it as a Response.
  std::int32_t session_id = 0;
  std::int32_t session_epoch = -1;
  std::vector<Partition> forgotten{};

  std::int16_t version_max() const;
  Request Build(std::int16_t version) const;
  Reply Read(Response response, std::int16_t version) const;
};

struct FetchedBatches {
  SharedBytes bytes{};  // the last batch may be truncated
  records::AbortedFilter aborted{};
};
FetchedBatches BatchesOf(const Fetch::Fetched& fetched);

}  // namespace gneiss::client

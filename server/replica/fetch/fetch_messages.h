// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/messages/fetch.h"
#include "server/net/dispatch/known_brokers.h"
#include "server/net/dispatch/request_context.h"
#include "server/replica/fetch/fetch_pass.h"
#include "server/replica/fetch/fetch_session_cache.h"
#include "server/replica/fetch/fetched_partition.h"
#include "server/replica/partitions/partition_lookup.h"

namespace gneiss::server {

inline constexpr std::int16_t kFirstFetchWithTopicIds = 13;

// What a fetch asks for, as the sessions know it.
FetchSessionRequest ReadFetchSession(const protocol::FetchRequest& request, std::int16_t version);

// FetchAnswerWriter turns what was read into the response's topics and partitions.
// Threads: its request's loop. All that it is made of outlives it.
class FetchAnswerWriter {
 public:
  FetchAnswerWriter(const RequestContext& ctx, const PartitionFinder& finder,
                    protocol::FetchResponse& response)
      : ctx_(ctx), finder_(finder), response_(response) {}

  void Add(const FetchItem& item, FetchedPartition answer);

 private:
  using Topic = protocol::FetchResponse::FetchableTopicResponse;
  using Partition = protocol::FetchResponse::PartitionData;

  Topic& TopicOf(const FetchTarget& target);
  Partition PartitionOf(const FetchItem& item, FetchedPartition answer);
  ErrorCode CodeFor(ErrorCode error) const;
  void AddLeader(const FetchTarget& target, Partition& out);

  const RequestContext& ctx_;
  const PartitionFinder& finder_;
  protocol::FetchResponse& response_;
  std::optional<KnownBrokers> brokers_;  // once the answer names a leader
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/upstream/client/upstream_client.h"
#include "server/upstream/forward/forward_round.h"

namespace gneiss::server {

// ForwardRequests is the ForwardTransport over a connection. Threads: the connection's.
class ForwardRequests final : public ForwardTransport {
 public:
  ForwardRequests(UpstreamClient& client, UpstreamConnection& connection)
      : client_(client), connection_(connection) {}

  std::vector<ArrivalCheck> CheckArrival(const ForwardedPartitions& partitions) override;
  std::vector<ForwardResponse> ListEndOffsets(const ForwardedPartitions& partitions) override;
  std::vector<ForwardResponse> Produce(const ForwardedPartitions& partitions,
                                       const std::vector<SharedBytes>& batches) override;

 private:
  // The last sequence that upstream knows of each partition's producer id, or -1.
  Result<std::vector<std::int32_t>> DescribeSequences(const ForwardedPartitions& partitions);
  std::vector<ArrivalCheck> SearchFromFloors(const ForwardedPartitions& partitions);
  void OnError(const ForwardedPartition& partition, std::string_view api,
               protocol::ErrorCode error);

  UpstreamClient& client_;
  UpstreamConnection& connection_;
};

// Creates topics upstream with these partition counts. Returns those that upstream refuses. Blocks.
std::map<std::string, ForwardStop> CreateForwardTopics(
    UpstreamClient& client, const std::map<std::string, std::int32_t>& topics);

}  // namespace gneiss::server

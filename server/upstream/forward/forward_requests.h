// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/metadata/metadata_image.h"
#include "server/net/client/calls/produce.h"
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
  // Some batches of a round.
  struct ProduceCall {
    client::Produce call;
    std::vector<std::size_t> positions{};  // in the round
    std::size_t bytes = 0;
  };
  // Leaves the results of the batches without a response as they are.
  void Pipeline(std::span<const ProduceCall> calls, std::vector<ForwardResponse>& results);

  // The last sequence that upstream knows of each partition's producer id, or -1.
  Result<std::vector<std::int32_t>> DescribeSequences(const ForwardedPartitions& partitions);
  std::vector<ArrivalCheck> SearchFromFloors(const ForwardedPartitions& partitions);
  void OnError(const ForwardedPartition& partition, std::string_view api,
               protocol::ErrorCode error);

  UpstreamClient& client_;
  UpstreamConnection& connection_;
};

// Creates local topics upstream, with those of their configs that keep more than the defaults.
// Returns those that upstream refuses. Blocks.
std::map<std::string, ForwardStop> CreateForwardTopics(UpstreamClient& client,
                                                       const MetadataImage& image,
                                                       const std::vector<std::string>& topics);

}  // namespace gneiss::server

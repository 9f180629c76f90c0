// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "protocol/error_codes.h"
#include "server/upstream/forward/forwarded_partition.h"

namespace gneiss::server {

struct ForwardResponse {
  protocol::ErrorCode error = protocol::ErrorCode::kNetworkException;
  Offset offset = kNoOffset;
  std::string message{};
  bool is_cut_off =
      false;  // the connection was closed after the request began, maybe because of it
};

// The requests of a round to one upstream broker. Each blocks, tries once, and returns one result
// for each partition, in order.
class ForwardTransport {
 public:
  virtual ~ForwardTransport() = default;
  virtual std::vector<ArrivalCheck> CheckArrival(const ForwardedPartitions& partitions) = 0;
  virtual std::vector<ForwardResponse> ListEndOffsets(const ForwardedPartitions& partitions) = 0;
  virtual std::vector<ForwardResponse> Produce(const ForwardedPartitions& partitions,
                                               const std::vector<SharedBytes>& batches) = 0;
};

struct ForwardRoundParts {
  ForwardTransport& transport;
  OffsetsClient& offsets;
  const Clock& clock;
  std::function<ProducerId()> new_producer_id;
  std::size_t batch_bytes_max = kForwardBatchBytesMax;
};

// Sends at most one batch of each partition, and about 4 MB in all. Those that do
// not fit keep their `served_at`.
// REQUIRES: the partitions are loaded and routed, each to a different upstream partition.
void RunForwardRound(const ForwardRoundParts& parts, const ForwardedPartitions& partitions);

}  // namespace gneiss::server

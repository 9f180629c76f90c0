// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "bench/raw_load/connection.h"
#include "bench/raw_load/run.h"
#include "bench/raw_load/topic.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::bench {

struct RequestShape {
  std::size_t batches = 1;  // each for another partition
  std::size_t records_per_batch = 1;
  std::size_t record_bytes = 0;                  // of a value; at least kDueTimeBytes
  records::Codec codec = records::Codec::kNone;  // with another, the values are JSON events
};

inline constexpr std::size_t kDueTimeBytes = 8;

// The values are random and end with `due`, from which a reader computes the latency.
SharedBytes BuildBatch(const RequestShape& shape, const records::BatchOptions& options = {},
                       SteadyClock::time_point due = {});
SteadyClock::time_point DueTimeOf(std::span<const std::byte> batch);

// Successive `number`s go round the leader's partitions. acks=all.
protocol::ProduceRequest BuildProduce(const Leader& leader, const RequestShape& shape,
                                      const SharedBytes& batch, std::size_t number);

// Receives the response to such a request, checks it, and adds it to `totals`.
void ReceiveAck(Connection& connection, const RequestShape& shape, const SharedBytes& batch,
                Totals& totals);

inline std::int64_t RequestBytes(const RequestShape& shape, const SharedBytes& batch) {
  return static_cast<std::int64_t>(shape.batches * batch.size());
}

}  // namespace gneiss::bench

// SPDX-License-Identifier: Apache-2.0
#include "engine/log/inherited_producers.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace gneiss::engine {

// ON DISK. Controllers count ids up from 0, and those move above 2^62. Random ids are spread over
// all that is above 2^62, and move below it.
ProducerId InheritedProducerId(ProducerId id) {
  constexpr std::int64_t kCountedMax = std::int64_t{1} << 40;
  constexpr std::int64_t kLow = std::int64_t{1} << 61, kHigh = std::int64_t{1} << 62;
  const std::int64_t value = id.value();
  if (value < 0) return id;
  if (value < kLow) return ProducerId(value | kHigh);
  return value < kHigh + kCountedMax ? id : ProducerId(kLow | (value % kLow));
}

SharedBytes RestampedBatch(const records::RecordBatchView& batch, LeaderEpoch leader_epoch,
                           ProducerId producer_id) {
  records::BatchHeader header = batch.header();
  header.leader_epoch = leader_epoch;
  const bool renames = producer_id != header.producer_id && batch.VerifyCrc();
  if (renames) header.producer_id = producer_id;
  records::StampedHeader stamped(header);
  if (renames) stamped.Seal(batch.records());
  std::string copy(AsText(batch.bytes()));
  std::ranges::copy(AsText(stamped.bytes()), copy.begin());
  return SharedBytes::Own(std::move(copy));
}

}  // namespace gneiss::engine

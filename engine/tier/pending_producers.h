// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>

#include "engine/log/rocks_partition_log.h"

namespace gneiss::engine::tier {

// PendingProducers finds the transactional producers that have batches beyond the end of a backup.
// It reads each batch once. Threads: one at a time.
class PendingProducers {
 public:
  // Blocks.
  Status Update(const PartitionLog& log, const RocksPartitionLog::TierView& view, Offset from);
  // The offset after the last batch of each, up to the log end.
  const std::map<ProducerId, Offset>& ends() const { return ends_; }

 private:
  std::map<ProducerId, Offset> ends_;
  Offset from_{0};
  Offset next_{0};
  std::uint64_t cuts_ = 0;
};

}  // namespace gneiss::engine::tier

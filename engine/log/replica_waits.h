// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/ids.h"

namespace gneiss::engine {

// ReplicaWaits are the answers to appends that are written here and have to be on other brokers,
// too. Pure. Threads: one at a time.
class ReplicaWaits {
 public:
  struct Wait {
    AppendResult result;
    AppendDone done;
  };

  void Add(Wait wait);
  // Those whose records lie below the high watermark, the first first.
  std::vector<Wait> TakeBelow(Offset high_watermark);
  std::vector<Wait> TakeAll();
  bool empty() const { return waits_.empty(); }

 private:
  std::vector<Wait> waits_;  // by their last offset; an empty deque would take 600 bytes
};

}  // namespace gneiss::engine

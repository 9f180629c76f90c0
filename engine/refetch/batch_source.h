// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include "engine/api/disk_health.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {

// BatchSource takes the batches that a log cannot read from whichever other replica has them. A
// batch with the same offset and leader epoch is the same batch, so that need not be in the ISR.
// Threads: one at a time.
class BatchSource {
 public:
  // `log` and `replicas` outlive it.
  BatchSource(const PartitionLog& log, bool is_compacted,
              const std::vector<ReplicaReader>& replicas)
      : log_(log), is_compacted_(is_compacted), replicas_(replicas) {}

  struct Piece {
    SharedBytes batch;  // empty: there are no records before `end`
    Offset end;
  };
  // The batch or gap that holds `offset`. A log that is not compacted has a gap only if all other
  // replicas agree. REQUIRES: `offset` does not decrease from call to call.
  Result<Piece> At(Offset offset);

 private:
  Result<std::deque<Piece>> Fetch(const ReplicaReader& replica, Offset from) const;

  const PartitionLog& log_;
  const bool is_compacted_;
  const std::vector<ReplicaReader>& replicas_;
  std::deque<Piece> fetched_;  // contiguous
};

}  // namespace gneiss::engine

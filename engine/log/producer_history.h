// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <set>

#include "engine/log/truncation_plan.h"
#include "engine/state/producer_state.h"

namespace gneiss::engine {

// ProducerHistory derives earlier producer state from a log's batches, for a truncation. Blocks.
// Threads: one at a time, while nothing is appended.
class ProducerHistory {
 public:
  ProducerHistory(const TruncationReads& reads, const format::EarlierEpochs& earlier,
                  Offset log_start, TimestampMs now)
      : reads_(reads), earlier_(earlier), log_start_(log_start), now_(now) {}

  // Applies those batches in [from, to) to `producers` that `is_wanted` accepts.
  using Filter = std::function<bool(const records::BatchHeader&)>;
  Status Replay(Offset from, Offset to, const Filter& is_wanted, ProducerState& producers) const;

  // Completes `snapshot`, taken at `at`, with `missing`: producers that were cold or unknown then.
  Status AddCold(std::set<ProducerId> missing, Offset at, ProducerState& snapshot) const;

 private:
  Status SearchBack(std::set<ProducerId> missing, Offset at, ProducerState& snapshot) const;

  const TruncationReads& reads_;
  const format::EarlierEpochs earlier_;
  const Offset log_start_;
  const TimestampMs now_;
};

}  // namespace gneiss::engine

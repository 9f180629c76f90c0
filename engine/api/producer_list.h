// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <vector>

#include "engine/api/partition_log.h"

namespace gneiss::engine {

// Which of the producers that are only on disk to list. Those in memory are always listed, and they
// include all with an open transaction.
struct ColdProducerRange {
  ProducerId first{0};
  std::size_t count_max = 250'000;
};

// Like PartitionLog::ActiveProducers, which leaves out what it cannot read. Errors: kStorage, and
// those of a log that is closed or deleted.
Result<std::vector<ActiveProducer>> ListProducers(const PartitionLog& log,
                                                  const ColdProducerRange& range = {});
// Those in memory.
std::vector<ActiveProducer> CachedProducers(const PartitionLog& log);

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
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
bool HasColdProducers(const PartitionLog& log);
// Those in memory.
std::vector<ActiveProducer> CachedProducers(const PartitionLog& log);
// The producers whose open transaction has begun below `offset`.
std::vector<ActiveProducer> TransactionsOpenAt(const PartitionLog& log, Offset offset);

// Whether an append of this producer would read the state of cold producers, under the log's mutex.
bool AppendReadsProducers(const PartitionLog& log, ProducerId id);
// Brings that state into the page cache, for one batch of each of `ids`. Blocks.
// REQUIRES: AppendReadsProducers was true.
void PrefetchProducers(const PartitionLog& log, std::span<const ProducerId> ids);

}  // namespace gneiss::engine

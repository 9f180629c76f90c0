// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "engine/api/partition_log.h"

namespace gneiss::engine {

// What a broker of a cluster needs to know and do about a bad disk. REQUIRES: engines and logs come
// from Engine::Open. Threads: any.

// For each data directory, how long its oldest unfinished write or fsync has taken so far. No I/O.
std::vector<std::chrono::nanoseconds> WriteStalls(const Engine& engine);
// Only the path, health and partition count of each store. No I/O.
std::vector<StoreStats> StoreStates(const Engine& engine);

// A sentence for each partition that is offline because of damage, though its store is online.
std::vector<std::string> DescribeOfflineLogs(const Engine& engine);
// kCorrupt: there is damage that opening the engine again repairs, and nothing else does. Reads the
// partition state of all stores. Not together with Close.
Status FindDamageForRestart(Engine& engine);

// What another replica has returned. The CRCs and the order of the batches are verified.
struct ReplicaBatches {
  std::vector<SharedBytes> batches{};
  Offset high_watermark{0};
  std::vector<AbortedTransaction> aborted{};  // with read_committed
};
// Fetches from the batch that holds `from`.
using ReplicaReader = std::function<Result<ReplicaBatches>(Offset from, bool read_committed)>;

// Fetches the unreadable batches of a leader or follower from `replicas`, which are all others, and
// puts them in place. The log is served meanwhile, and keeps every intact batch, also in a crash.
// After an error it is still damaged. Blocks. One call at a time for each engine.
Status RefetchDamaged(const std::shared_ptr<PartitionLog>& log,
                      const std::vector<ReplicaReader>& replicas);

}  // namespace gneiss::engine

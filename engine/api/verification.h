// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "engine/api/partition_log.h"

namespace gneiss::engine {

// What a comparison of replicas needs beyond reads. REQUIRES: logs come from Engine::Open.
// Threads: any.

// The same on every broker and in every release.
std::int64_t SeededHash(std::int64_t seed, std::string_view bytes);

// Log compaction may have removed records below this offset, or be doing so.
Offset CompactedEnd(const PartitionLog& log);

// Half of producer.id.expiration.ms ago. Replicas expire producers independently, but none forgets
// one that has written since then.
TimestampMs RecentProducersSince(const PartitionLog& log);

// As completed commits have left it, so it reflects at least the batches below the log end.
struct StoredProducer {
  ProducerId id;
  std::int16_t epoch = -1;
  Offset last_offset = kNoOffset;  // of its last data batch in that epoch
  std::int32_t last_sequence = -1;
  Offset transaction_start = kNoOffset;
  TimestampMs last_update = kNoTimestamp;
};
struct StoredProducerPage {
  std::vector<StoredProducer> producers;
  std::optional<ProducerId> next;
};

// Both include cold producers and leave out expired ones. They block. Errors: kStorage, and
// kWouldBlock while the log is being truncated or closed.
Result<std::optional<StoredProducer>> FindStoredProducer(const PartitionLog& log, ProducerId id);
Result<StoredProducerPage> ReadStoredProducers(const PartitionLog& log, ProducerId first,
                                               std::size_t count_max);

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>

#include "server/net/counters/counter.h"

namespace gneiss::server {

// TopicTraffic counts what goes into a topic and out of it, since the broker started or the topic
// was made. Once per partition of a request, not per record. Threads: any.
struct TopicTraffic {
  // Producers and consumers are on different loops: each its own cache line.
  alignas(64) SharedCounter produced_bytes;  // as sent, batch headers included
  SharedCounter produced_batches;
  SharedCounter produced_records;
  // Of conditional and delay topics.
  std::atomic<bool> has_conditions = false;
  SharedCounter misuse_refused_batches;
  SharedCounter ineffective_header_batches;  // that gneiss.strict.headers would have refused
  alignas(64) SharedCounter fetched_bytes;
  SharedCounter fetched_batches;
};

}  // namespace gneiss::server

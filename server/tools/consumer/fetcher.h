// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/tools/consumer/consumer_state.h"

namespace gneiss::tools::consumer {

// Reads the assigned partitions that one broker serves, until the consumer closes. It resets their
// offsets, checks them for log truncation after a leader change (KIP-320), and queues the batches.
void RunFetcher(ConsumerState& state, std::int32_t node);

}  // namespace gneiss::tools::consumer

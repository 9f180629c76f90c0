// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/tools/consumer/consumer_state.h"

namespace gneiss::tools::consumer {

// Keeps the metadata current until the consumer closes, and starts a fetcher for each broker.
// Without a group it also assigns the partitions of the subscribed topics.
void RunMetadataUpdater(ConsumerState& state);

}  // namespace gneiss::tools::consumer

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/partition_log.h"
#include "engine/format/format.h"
#include "protocol/base/ids.h"

namespace gneiss::engine {

// The producer id under which a batch at `offset` is served. It is the InheritedProducerId
// for one that a clone has from its source, and for one from before the broker joined a cluster,
// which may have given it to another producer.
ProducerId ServedProducerId(const format::EarlierEpochs& earlier, ProducerId id, Offset offset);

// Replaces the batches below `earlier.end` by copies with leader epoch 0 and that producer id. What
// is stored never changes.
void RestampEarlierBatches(ReadView& view, const format::EarlierEpochs& earlier);

}  // namespace gneiss::engine

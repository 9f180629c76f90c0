// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/ids.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"

// What a log with a new topic id inherits of its source's producers: their aborted transactions,
// but no sequence numbers. A client starts at 0 in each new partition, and its batches would pass
// for retries. Followers and a repair derive producer state from the batches, so the batches
// themselves get producer ids that no client has.
namespace gneiss::engine {

// No controller or broker assigns the result. It is its own result, so a copy of a copy keeps it.
ProducerId InheritedProducerId(ProducerId id);

// A copy of the batch. A damaged one keeps its producer id, since a new CRC would hide the damage.
SharedBytes RestampedBatch(const records::RecordBatchView& batch, LeaderEpoch leader_epoch,
                           ProducerId producer_id);

}  // namespace gneiss::engine

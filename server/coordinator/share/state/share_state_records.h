// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>

#include "protocol/records/record_batch.h"
#include "server/coordinator/runtime/coordinator_record.h"
#include "server/coordinator/share/state/share_state.h"

namespace gneiss::server {

// What __share_group_state holds for a share partition: its last snapshot and the updates since.
struct StoredShareState {
  ShareState state;
  std::int32_t snapshot_epoch = -1;
  Offset snapshot_offset = kNoOffset;  // of the snapshot's record batch; kNoOffset until committed
  std::size_t update_bytes = 0;        // written since the snapshot
};
using StoredShareStates = std::map<SharePartitionKey, StoredShareState>;

Result<CoordinatorRecord> EncodeShareSnapshot(const SharePartitionKey& key,
                                              const StoredShareState& stored, TimestampMs now);
// `stored` already includes `batches`.
Result<CoordinatorRecord> EncodeShareUpdate(const SharePartitionKey& key,
                                            const StoredShareState& stored,
                                            const std::vector<ShareStateBatch>& batches);
Result<CoordinatorRecord> EncodeShareStateTombstone(const SharePartitionKey& key);

// Applies the next batch of the log. Skips records that are unreadable or of an unknown type.
Status ReplayShareStates(const records::RecordBatchView& batch, StoredShareStates& states);

}  // namespace gneiss::server

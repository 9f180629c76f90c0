// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/coordinator/share/state/share_state.h"

namespace gneiss::server {

bool HasValidOffsets(const ShareStateBatch& batch);

// Appends `next`, or extends the last batch if it is adjacent and in the same state.
void AppendCoalesced(std::vector<ShareStateBatch>& batches, const ShareStateBatch& next);

// Applies an update as Kafka does, except for the epochs. For each offset the higher delivery count
// wins, then the higher state. Offsets below the start offset, which never decreases, are dropped,
// and so are batches without valid offsets. The update's batches may overlap and be in any order.
void MergeShareState(ShareState& state, const ShareState& update);

// The offset after the last one that `state` says anything about.
std::int64_t ShareStateEnd(const ShareState& state);
// Makes the offsets from `end` on available and never delivered.
void TruncateShareState(ShareState& state, std::int64_t end);

}  // namespace gneiss::server

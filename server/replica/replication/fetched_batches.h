// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "engine/api/shipped_batches.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::server {

// Where the next batch of a follower's log goes.
struct LogTail {
  Offset log_end;
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the record before it
  bool empty = false;                       // the log holds nothing
};

// Cuts what a leader has sent into its batches and looks through each of them, before anything is
// written: its length and CRC, that it goes on where the one before ends, and that its epoch is not
// below that of the one before nor above `leader_epoch`. Where the leader has removed batches there
// are gaps. The first batch of an empty log may begin below the log's end, as the leader's log may
// start within a batch. A batch that is cut short at the end is left out.
// Errors: kCorrupt, and those of records::RecordBatchView.
Result<std::vector<SharedBytes>> CheckFetchedBatches(const SharedBytes& records, LogTail tail,
                                                     LeaderEpoch leader_epoch);

// The same for what came by FetchWriteBatches. Each has to be one whole batch that ends where its
// key says, and where the leader knows of no gaps there are none.
enum class Gaps : std::uint8_t { kNone, kSome };
Result<std::vector<SharedBytes>> CheckShippedBatches(std::span<const engine::ShippedBatch> shipped,
                                                     Gaps gaps, LogTail tail,
                                                     LeaderEpoch leader_epoch);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include "engine/cleaner/throttle.h"
#include "engine/housekeeping/log_files.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/move/copy_check.h"
#include "engine/move/log_move.h"
#include "engine/store/store.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// How far a copy is; read by others while it is made.
struct CopyProgress {
  std::atomic<Offset> end{Offset(0)};  // it holds what is below
  std::atomic<std::int64_t> bytes = 0;
  std::atomic<bool> cancelled = false;  // set by others: the copy is not wanted any more
};

// PartitionCopy makes a second copy of a partition, in another store, while the partition is
// written to and read, and then has the partition go on there:
//
//   TakeSource  pauses log compaction
//   Begin       makes an empty family
//   CatchUp     copies all that there is; each time less has come meanwhile, until it is little
//   HandOver    copies the facts, holds the writes, copies the rest, fsyncs, switches the
//               placement, and lets the held writes go on in the new store
//
// What cannot be read, or is not in the copy as it was read, ends it: the source is as it was.
// Batches go through the target's committer, a piece at a time, so its disk guard, its order and
// its other writers are respected. What a failure leaves in the target is for Store::Erase. Blocks.
// Threads: one at a time.
class PartitionCopy {
 public:
  // All outlive it.
  PartitionCopy(std::shared_ptr<RocksPartitionLog> log, Place target, Throttle& throttle,
                CopyProgress& progress)
      : log_(std::move(log)),
        log_move_(log_),
        target_(std::move(target)),
        throttle_(throttle),
        progress_(progress) {}
  ~PartitionCopy() { log_move_.ResumeCleaning(); }
  PartitionCopy(const PartitionCopy&) = delete;
  PartitionCopy& operator=(const PartitionCopy&) = delete;

  // Writes nothing yet. kWouldBlock: not at this moment.
  Status TakeSource();

  // REQUIRES: nothing is left of an earlier copy in the target.
  Status Begin();

  // True when so little was missing that HandOver may follow. kShuttingDown: cancelled or stopped.
  Result<bool> CatchUp();

  enum class Switched { kYes, kNo, kUnknown };
  // `relocate` makes the placement durable. Returns how long writes were held. kResourceExhausted:
  // the target is busy, call CatchUp and this again.
  Result<std::chrono::microseconds> HandOver(const std::function<Switched()>& relocate);

 private:
  Result<std::int64_t> CopyPiece(Offset to);
  Status CopyFacts();
  Status Write(StateFacts facts, bool sync);
  Status Complete(const LogMove::Held& held);
  Status Flush();
  Status CompressAsSource();
  Status CheckWanted() const;

  const std::shared_ptr<RocksPartitionLog> log_;
  LogMove log_move_;
  const Place target_;
  Throttle& throttle_;
  CopyProgress& progress_;
  std::shared_ptr<Family> source_;  // null: nothing was ever written to the partition
  Store::WithoutSegments whole_;    // as long as it is copied
  std::shared_ptr<Family> family_;  // of the copy; null with source_
  CopyCheck check_;
  LogFiles files_;            // of the copy
  Offset compressed_end_{0};  // of the source's last compressed file
  std::int64_t unflushed_ = 0;
};

}  // namespace gneiss::engine

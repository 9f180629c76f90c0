// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "server/base/limits.h"
#include "server/replica/fetch/cold_reads.h"
#include "server/replica/fetch/fetch_target.h"
#include "server/replica/fetch/fetched_partition.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

// Of a batch of a ReadView: its first offset, the one behind it, its leader epoch. Those are whole:
// nothing is checked.
Offset BaseOffsetOf(const SharedBytes& batch);
Offset OffsetBehind(const SharedBytes& batch);
LeaderEpoch LeaderEpochOf(const SharedBytes& batch);

// How far a reader sees.
enum class FetchBound {
  kHighWatermark,     // read_uncommitted
  kLastStableOffset,  // read_committed: not into open transactions
  kLogEnd,            // a replica
};

struct FetchLimits {
  FetchBound bound = FetchBound::kHighWatermark;
  std::size_t bytes_max = 0;  // of all partitions; the first with records may pass it
  // The replica that asks, whose progress this pass tells the partitions of. Null: nobody's.
  const ReplicaSet::Fetcher* replica = nullptr;
  BrokerId follower{-1};  // the replica whose records these are to be; -1: a client's
  const Clock* clock = &Clock::System();
  ResponseAccount* account = nullptr;  // pays for the records; null: nobody does
};

// One partition of a fetch, looked up. With an error there is no partition.
struct FetchItem {
  const FetchTarget* target = nullptr;  // never null; outlives the item
  PartitionPtr partition;
  ErrorCode error = ErrorCode::kNone;
  BrokerId preferred_replica{-1};  // who is to be asked instead; -1: nobody
  bool may_be_ahead = false;       // an offset beyond the log end waits, and is not out of range
  bool may_be_stale = false;       // a leader that this broker has not heard of may have more
};

// FetchPass reads the partitions of a fetch once, in their order, within its limits. It runs on
// the event loop, where it reads only memory. What needs a disk, or more work than a loop should do
// at a stretch, it takes from ColdReads.
// Threads: one at a time.
class FetchPass {
 public:
  // `items` must outlive the pass.
  FetchPass(std::span<const FetchItem> items, FetchLimits limits);

  enum class Progress { kDone, kNeedsThread };
  // Reads on, up to a partition for which it has no result yet.
  Progress Run();
  // The reads of that partition and of those after it.
  std::vector<ColdRead> Missing() const;
  void TakeFrom(ColdReads* reads) { cold_ = reads; }
  // From now on such a partition gets FetchedPartition::awaits_disk.
  void SkipMissing() { skips_missing_ = true; }

  const FetchLimits& limits() const { return limits_; }
  std::size_t bytes_left() const { return limits_.bytes_max - std::min(bytes_, limits_.bytes_max); }

  std::vector<FetchedPartition> TakeAnswers() { return std::move(answers_); }
  // Counted as Kafka counts them: up to the byte limits, even where a batch did not fit.
  std::size_t readable_bytes() const { return readable_bytes_; }
  // A partition has something to say that does not get better by waiting: an error of the read, a
  // diverging epoch, another broker to be asked. Partitions that are unknown do not count, they let
  // the others wait.
  bool must_answer() const { return must_answer_; }
  void LimitBytesOnLoop(std::size_t bytes) { loop_bytes_left_ = std::min(loop_bytes_left_, bytes); }
  // A read was left out, since the account must wait.
  bool awaits_memory() const { return awaits_memory_; }
  // A partition has records and got none, for a limit or a slow read.
  bool leaves_out_records() const { return leaves_out_records_; }

 private:
  enum class Outcome {
    kRead,
    kWouldBlock,
    kOutdated,  // what was read has gone from the log meanwhile
  };
  Outcome ReadOne(const FetchItem& item, FetchedPartition& answer);
  Outcome ReadForFollower(const FetchItem& item, const engine::LogOffsets& offsets,
                          FetchedPartition& answer);
  Outcome ReadBatches(const FetchItem& item, const engine::LogOffsets& offsets,
                      FetchedPartition& answer);
  ColdRead PlanRead(const FetchItem& item, const engine::LogOffsets& offsets) const;
  bool TakeOrRead(ColdRead& read);
  std::optional<engine::EpochEnd> EndOfLastEpoch(const FetchItem& item) const;
  void SetOffsets(const engine::LogOffsets& offsets, FetchedPartition& answer) const;
  engine::LogOffsets OffsetsOf(const FetchItem& item) const;
  Offset UpperBound(const engine::LogOffsets& offsets) const;
  bool CheckEpochs(const FetchItem& item, const engine::EpochEnd& end,
                   const engine::LogOffsets& offsets, FetchedPartition& answer);
  ErrorCode TellProgress(const FetchItem& item) const;
  void Refuse(ErrorCode error, FetchedPartition& answer);
  static std::size_t ViewsMax();

  const std::span<const FetchItem> items_;
  const FetchLimits limits_;
  // The last stable offsets of all items at one moment, for read_committed: a transaction that ends
  // in several of them in one write is read whole or not at all. Else empty.
  std::vector<Offset> stable_;
  std::vector<FetchedPartition> answers_;  // one per item
  std::size_t next_ = 0;                   // the item to be read next
  std::size_t bytes_ = 0;
  std::size_t loop_bytes_left_ = limits::kFetchBytesOnLoopMax;
  bool is_full_ = false;       // the limit of the response has held a batch back
  bool needs_thread_ = false;  // so has the limit of an event loop
  const std::size_t views_max_ = ViewsMax();
  std::size_t views_ = 0;
  std::size_t readable_bytes_ = 0;
  bool must_answer_ = false;
  ColdReads* cold_ = nullptr;
  bool awaits_memory_ = false;
  bool leaves_out_records_ = false;
  bool skips_missing_ = false;
};

}  // namespace gneiss::server

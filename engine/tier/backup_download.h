// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>
#include <vector>

#include "engine/log/rocks_partition_log.h"
#include "engine/tier/partition_bucket.h"

namespace gneiss::engine::tier {

// The error of a download that must not skip lost objects: kCorrupt.
Status RefuseGap(BackupRange gap);

// BackupDownload appends the batches of objects to a log, from its end on. What is lost becomes a
// gap. Transactions that are open at a gap or at the end get the markers that they had. Blocks.
// Threads: one.
class BackupDownload {
 public:
  struct Plan {
    std::vector<RemoteObject> objects;  // by offset
    BackupRange range;
    LeaderEpoch as;  // in which the log follows
    // The log has another topic id: all batches get the epoch `as`, and inherited producer ids.
    bool is_import = false;
    Offset refuses_gaps_from{INT64_MAX};  // kCorrupt
  };
  BackupDownload(RocksPartitionLog& log, const PartitionBucket& bucket, Plan plan,
                 std::vector<BackupRange>& gaps)
      : log_(log), bucket_(bucket), plan_(std::move(plan)), gaps_(gaps) {}

  // Downloads one object. Returns whether more follow.
  Result<bool> Step();

 private:
  Offset log_end() const { return log_.GetTierView().local.log_end; }
  LeaderEpoch EpochOfGap(Offset offset) const;
  Status AppendBlock(const ObjectTail::Block& block, std::vector<SharedBytes> batches);
  Status SkipTo(Offset end);
  Status EndTransactions(Offset at, std::optional<Offset> gap_end);

  RocksPartitionLog& log_;
  const PartitionBucket& bucket_;
  const Plan plan_;
  std::vector<BackupRange>& gaps_;
};

}  // namespace gneiss::engine::tier

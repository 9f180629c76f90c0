// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>

#include "engine/log/rocks_partition_log.h"
#include "engine/tier/partition_bucket.h"

// How a log takes what the bucket has. All block, and need a log that follows in the epoch `as`.
namespace gneiss::engine::tier {

// Whether the log has the manifest's history up to its end.
bool Covers(const RocksPartitionLog& log, const Manifest& manifest);

// Whether the log cannot continue its backup, which may be the only copy of some records.
Result<bool> HasLostBackup(const RocksPartitionLog& log, const Manifest& backup);

// Restarts the log at the tiered end, with the leader epochs and producers up to there.
Status Adopt(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
             LeaderEpoch as);

// For a log that is to lead in `as`: adopts the tier or downloads the backup, unless it covers
// them. Then it ends the transactions that they leave open, as those had ended, and fsyncs.
// Adds to `gaps` what it could not download.
struct CatchUpOptions {
  bool includes_expired = false;
  bool refuses_gaps = false;
};
Status CatchUpToLead(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
                     LeaderEpoch as, std::vector<BackupRange>& gaps,
                     const CatchUpOptions& options = {});

// Likewise for one object of another topic, whose `bucket` that is. Returns whether more follow.
Result<bool> ImportStep(const std::shared_ptr<RocksPartitionLog>& log,
                        const PartitionBucket& bucket, const UndoSource& source, LeaderEpoch as,
                        std::vector<BackupRange>& gaps);

}  // namespace gneiss::engine::tier

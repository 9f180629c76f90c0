// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "engine/format/damage_format.h"
#include "engine/state/partition_state.h"
#include "engine/store/store.h"

namespace gneiss::engine {

// What the metadata store knows of a log besides its end, and what the operator allows.
struct RecoveryOptions {
  format::StateBackup backup{};
  bool skips_lost_records = false;
};

// LogRecovery is the one gate between a log that was salvaged or has lost records, and its readers
// (docs/decisions/0054-salvaged-is-not-intact.md). It runs while the log is opened, and costs an
// intact log one lookup. Threads: the opening one.
class LogRecovery {
 public:
  struct Parts {
    Store& store;
    const TopicPartition& tp;
    format::PartitionRef ref;
    std::shared_ptr<Family> family;  // may be null
    const LogConfig& config;
    Replication replication;
    const RecoveryOptions& options;
    TimestampMs now;
  };
  explicit LogRecovery(Parts parts);

  // After the segments are recovered, and before the state is loaded.
  Status RestoreBackup();
  // Returns whether the stored state has changed, and has to be loaded again.
  // kCorrupt, as a sentence for an operator: the only copy has lost records by damage.
  Result<bool> Run(const PartitionState& loaded);

  // Of a replica of a compacted topic, after Run: it has lost records whose tombstones or markers
  // the leader may have removed, so fetching only these would keep deleted keys.
  bool is_outdated() const { return is_outdated_; }
  bool has_lost_records() const { return !note_.lost.empty(); }  // after Run

 private:
  bool is_sole() const { return parts_.replication == Replication::kNone; }
  const Family& state() const { return parts_.store.state(); }
  void FindLosses(const PartitionState& loaded);
  Status CheckLossIsAccepted(const PartitionState& loaded);
  bool NeedsRebuild(const PartitionState& loaded) const;
  Status Rebuild(const PartitionState& loaded);
  bool IsOutdated(const PartitionState& loaded) const;
  bool MayHaveExpiredTombstones(Offset log_start, Offset intact_end) const;

  const Parts parts_;
  const std::string name_;  // of the damage note
  bool is_noted_ = false;
  format::DamageNote note_{.cause = format::LossCause::kPowerCut};
  Offset log_start_{0};
  bool is_outdated_ = false;
};

}  // namespace gneiss::engine

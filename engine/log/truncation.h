// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "engine/api/partition_log.h"
#include "engine/database/database.h"
#include "engine/format/format.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/state/partition_state.h"
#include "engine/store/committer.h"
#include "engine/store/store.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// Truncation cuts off the end of a log that follows another one, or empties it. Whenever the
// process dies, the log is then as it was before or as it is to be, with all that is known about
// it. Threads: its store's work thread, but for what is static.
class Truncation : public std::enable_shared_from_this<Truncation> {
 public:
  enum class Kind {
    kCut,      // PartitionLog::Truncate
    kRestart,  // PartitionLog::TruncateFullyAndStartAt
  };
  // What precedes a log that restarts at the tiered end.
  struct Adopted {
    format::Tier tier;
    std::vector<format::EpochStart> epochs;
    format::Producers producers;
    std::uint64_t cuts = 0;  // after another truncation the log may have caught up without it
  };
  struct Aim {
    Kind kind;
    Offset offset;                    // where the log is to end, or to begin anew
    LeaderEpoch as = kNoLeaderEpoch;  // in which it follows
    std::shared_ptr<const Adopted> adopted = nullptr;
    bool has_diverged = false;  // so its records are set aside also if they end below `offset`
  };

  // `done` runs on the store's work thread, or here if there is nothing to do.
  static void Begin(const std::shared_ptr<RocksPartitionLog>& log, const Aim& aim,
                    PartitionLog::FetchedDone done);
  // For a start: what an earlier process has not got done. Waits where the log needs it.
  static void GoOn(const std::shared_ptr<RocksPartitionLog>& log);

 private:
  // What is cut off.
  struct End {
    Offset begin;  // the log's new end
    std::vector<format::BatchKey> batches{};
    std::set<ProducerId> producers{};  // that have something there
    bool is_range = false;  // too many batches to name: `producers` may then have others, too
  };

  struct KnownProducers {
    ProducerState producers{};
    Offset at{0};             // as they were when the log ended there
    bool is_partial = false;  // any producer may have written to records that are only tiered
  };

  Truncation(std::shared_ptr<RocksPartitionLog> log, std::shared_ptr<Store> store, const Aim& aim)
      : log_(std::move(log)), store_(std::move(store)), aim_(aim) {}

  Status Run();
  Status Hold();
  Status CheckFollows() const REQUIRES(log_->mutex_);
  Status BeginWrite() REQUIRES(log_->mutex_);
  void EndWrite() REQUIRES(log_->mutex_);
  Result<bool> TryHold(std::move_only_function<void(const Status&)>& held);
  Status RunHeld();
  Result<FamilyClaim> ClaimFiles();

  Status SetAsideFrom(Offset begin);
  Status CutOff();
  Result<End> ReadEnd() const;
  Result<End> RangeFrom(Offset begin) const;
  Result<PartitionState::ProducersThen> ProducersAt(const End& end) const;
  Result<KnownProducers> ProducersBefore(Offset end) const;
  Status BeginAnew(Offset start);
  void AddAdopted(StateFacts& facts) const;
  Status ResetDamaged(const Error& error);

  Status WriteCut(Commit commit, const format::Cut& cut);
  Status Write(Commit commit);
  Status TakeUpState(Offset end);
  void DropFilesFrom(Offset end);
  Status CutFiles();
  void CutFilesLater();
  Result<bool> TryCutFiles();
  Status NoteFilesAreCut();

  Status Wait(std::chrono::nanoseconds time);
  Status WaitForOthers();
  Status AwaitStore();
  Status AwaitBetterTimes(const Error& failure);

  const std::shared_ptr<RocksPartitionLog> log_;
  std::shared_ptr<Store> store_;
  const Aim aim_;
  std::shared_ptr<Family> family_;  // null: nothing was ever written
  Store::WithoutSegments without_segments_;
  TimePoint others_deadline_{};  // of WaitForOthers
  bool asked_for_family_ = false;
  bool is_held_ = false;
  bool begins_anew_ = false;
};

}  // namespace gneiss::engine

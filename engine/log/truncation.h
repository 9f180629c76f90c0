// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <utility>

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
  using Aim = TruncationAim;
  using Kind = Aim::Kind;
  using Adopted = Aim::Adopted;

  // `done` runs on the store's work thread.
  static void Begin(const std::shared_ptr<RocksPartitionLog>& log, const Aim& aim,
                    PartitionLog::FetchedDone done);
  // For a start: what an earlier process has not got done. Waits where the log needs it.
  static void GoOn(const std::shared_ptr<RocksPartitionLog>& log);

 private:
  using End = TruncatedTail;
  using Scope = RocksPartitionLog::TruncationScope;

  Truncation(std::shared_ptr<RocksPartitionLog> log, std::shared_ptr<Store> store, const Aim& aim)
      : log_(std::move(log)), store_(std::move(store)), aim_(aim) {}

  Status Run();
  Status Hold();
  Result<bool> TryHold(std::move_only_function<void(const Status&)>& held);
  Status RunHeld();
  Result<FamilyClaim> ClaimFiles();

  Status SetAsideFrom(Offset begin);
  Status CutOff();
  Result<End> ReadEnd() const;
  Result<End> RangeFrom(Offset begin) const;
  TruncationReads Reads() const;
  Status BeginAnew(Offset start);
  Status ResetDamaged(const Error& error);

  Status WriteCut(Commit commit);
  Status Write(Commit commit);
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

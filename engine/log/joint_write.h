// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "engine/api/joint_append.h"
#include "engine/log/rocks_partition_log.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// JointWrite is one call of AppendTogether: the batches of several partitions on their way into one
// store. It does for all of them, under the mutexes of all, what RocksPartitionLog does for one.
//
// Threads: as AppendTogether. Lock order: that of visibility, then those of the partitions by their
// addresses. Nobody else has two of them.
class JointWrite : public std::enable_shared_from_this<JointWrite> {
 public:
  explicit JointWrite(std::vector<JointAppend> appends);

  void Start();

  // The store that the partition's batches go to; null while it cannot join.
  static std::shared_ptr<Store> StoreOf(const RocksPartitionLog& log);

 private:
  struct Part {
    std::shared_ptr<RocksPartitionLog> log;  // null: of another kind
    records::ValidatedBatch batch;
    AppendTerms terms;
    AppendDone done;
    RocksPartitionLog::Marker marker{};
    std::optional<Admission> admission{};
    CommittedBatch committed{};
    std::optional<Error> refusal{};
  };

  // These hold a number of mutexes that the compiler's analysis cannot follow.
  void LockAll() NO_THREAD_SAFETY_ANALYSIS;
  void UnlockAll() NO_THREAD_SAFETY_ANALYSIS;
  bool CanJoinAll() const NO_THREAD_SAFETY_ANALYSIS;
  bool Admit() NO_THREAD_SAFETY_ANALYSIS;
  Status Check(Part& part) const NO_THREAD_SAFETY_ANALYSIS;
  void Withdraw() NO_THREAD_SAFETY_ANALYSIS;
  void Enqueue() NO_THREAD_SAFETY_ANALYSIS;
  bool TryStart() NO_THREAD_SAFETY_ANALYSIS;
  void End(const Status& status) NO_THREAD_SAFETY_ANALYSIS;

  std::vector<Part> parts_;
  std::vector<RocksPartitionLog*> in_order_;  // of their locks
};

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <utility>
#include <vector>

#include "server/testing/stepped_log.h"

namespace gneiss::server::testing {

// MemoryPartitionLog is a SteppedLog for unit tests: each call completes its own writes.
// Threads: any. It must be owned by a shared_ptr.
class MemoryPartitionLog final : public SteppedLog {
 public:
  explicit MemoryPartitionLog(TopicPartition tp, const Uuid& topic_id = {})
      : SteppedLog({std::move(tp), topic_id}, {}, std::make_shared<MemoryStore>()) {}

  // Appends a batch of so many records, and returns its base offset. REQUIRES: it does not follow.
  Offset Put(int records = 1);
  engine::AppendResult Put(records::ValidatedBatch batch);
  std::vector<MemoryStore::Batch> batches() const { return store().batches(); }

  // What offsets() reports.
  void SetEarlierWrites(bool has_some) { has_earlier_writes_ = has_some; }

  // From now on writes and truncations wait for FinishWork, as on a slow disk.
  void HoldWork();
  void AwaitWork();  // returns once there is some that is held
  void FinishWork();

  engine::LogOffsets offsets() const override;
  using PartitionLog::Append;
  void Append(records::ValidatedBatch batch, const engine::AppendTerms& terms,
              engine::AppendDone done) override;
  void AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches, FetchedDone done) override;
  void AdvanceLogStart(Offset to, std::move_only_function<void(Result<Offset>)> done) override;

 private:
  void StartTruncation(const engine::TruncationAim& aim, FetchedDone done) override;
  void Run(const std::function<void()>& call);

  std::recursive_mutex work_mutex_;  // a completion may append
  std::condition_variable_any work_came_;
  bool holds_work_ = false;
  std::atomic<bool> has_earlier_writes_ = false;
};

}  // namespace gneiss::server::testing

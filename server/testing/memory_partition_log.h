// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/mutex.h"

namespace gneiss::server::testing {

// A batch of a BatchBuilder, as if it had been validated.
records::ValidatedBatch ReadyToAppend(std::string batch);

// MemoryPartitionLog is a log in memory that leads and follows by the rules of PartitionLog:
// epochs, cuts and the high watermark are those of a real one. Of producers it knows nothing, so
// any append is taken. Threads: any.
class MemoryPartitionLog final : public engine::PartitionLog {
 public:
  struct Batch {
    Offset base;
    Offset last;
    LeaderEpoch epoch;
    SharedBytes bytes;
    bool operator==(const Batch&) const = default;
  };

  explicit MemoryPartitionLog(TopicPartition tp, const Uuid& topic_id = {})
      : tp_(std::move(tp)), topic_id_(topic_id) {}

  // ---- For tests ----

  // Appends a batch of so many records, in whatever role; its base offset.
  Offset Put(int records = 1);
  engine::AppendResult Put(records::ValidatedBatch batch);
  const std::vector<Batch>& batches() const NO_THREAD_SAFETY_ANALYSIS { return batches_; }

  // What offsets() reports.
  void SetEarlierWrites(bool has_some);

  // Fetched batches and cuts wait until Finish, as on a slow disk.
  void HoldWork();
  void AwaitWork();  // returns once there is some that is held
  // Does the oldest one; with an error it fails without an effect. False: there is none.
  bool FinishWork(const Status& status = {});

  // A restart: the log ends there, and knows no role. What is held is forgotten.
  void Restart(Offset log_end, Offset known_high_watermark);

  // ---- PartitionLog ----

  const TopicPartition& topic_partition() const override { return tp_; }
  const Uuid& topic_id() const override { return topic_id_; }
  engine::LogOffsets offsets() const override;
  LeaderEpoch leader_epoch() const override;
  std::int64_t size_bytes() const override { return 0; }
  int log_dir_index() const override { return 0; }
  engine::RetentionStatus retention_status() const override { return {}; }
  void SetConfig(const engine::LogConfig&) override {}

  using PartitionLog::BecomeLeader;
  Status BecomeLeader(LeaderEpoch epoch, engine::Replication replication) override;
  Status BecomeFollower(LeaderEpoch epoch) override;
  void ReplicatedTo(LeaderEpoch as, Offset end) override;
  bool HoldAt(LeaderEpoch as, Offset end) override;
  void AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches, FetchedDone done) override;
  void AppendMirrored(LeaderEpoch, std::vector<SharedBytes>, FetchedDone done) override {
    done(Fail(Errc::kNotLeader, "the log is not mirrored"));
  }
  void Sync(std::move_only_function<void(Status)> done) override { done({}); }
  void KeepFrom(Offset) override {}
  void Truncate(LeaderEpoch as, Offset to, FetchedDone done) override;
  void TruncateFullyAndStartAt(LeaderEpoch as, Offset log_start, FetchedDone done) override;

  using PartitionLog::Append;
  // Acks::kInSync is answered as kWritten.
  void Append(records::ValidatedBatch batch, const engine::AppendTerms& terms,
              engine::AppendDone done) override;
  engine::TransactionTicket BeginTransaction(const records::BatchHeader&,
                                             engine::FirstSequence) override {
    return engine::kNoTicket;
  }
  Result<engine::ReadView> Read(Offset from, const engine::ReadLimits& limits) const override;
  Result<std::optional<engine::TimestampOffset>> FindTimestamp(TimestampMs, Offset) const override {
    return std::nullopt;
  }
  Result<std::optional<engine::TimestampOffset>> FindMaxTimestamp(Offset) const override {
    return std::nullopt;
  }
  engine::EpochEnd EndOffsetForEpoch(LeaderEpoch epoch) const override;
  LeaderEpoch EpochAt(Offset offset) const override;
  void AdvanceLogStart(Offset to, std::move_only_function<void(Result<Offset>)> done) override;
  std::vector<engine::AbortedTransaction> AbortedTransactions(Offset, Offset) const override {
    return {};
  }
  std::vector<engine::ActiveProducer> ActiveProducers() const override { return {}; }
  WatchId WatchHighWatermark(Offset beyond, std::move_only_function<void()> wake) override;
  WatchId WatchLogEnd(Offset beyond, std::move_only_function<void()> wake) override;
  void Unwatch(WatchId id) override;
  void WakeAll() override;

 private:
  struct Watch {
    Offset beyond;
    bool of_log_end;
    std::move_only_function<void()> wake;
  };
  using Wakes = std::vector<std::move_only_function<void()>>;
  using Work = std::move_only_function<Status()>;

  void Do(Work work, FetchedDone done) EXCLUDES(mutex_);
  Status CheckFollows(LeaderEpoch as) const REQUIRES(mutex_);
  Status Take(LeaderEpoch as, const std::vector<SharedBytes>& batches) EXCLUDES(mutex_);
  void BeginEpoch(LeaderEpoch epoch, Offset start) REQUIRES(mutex_);
  void CutAt(Offset to) REQUIRES(mutex_);
  void Raise() REQUIRES(mutex_);
  WatchId Add(Watch watch) EXCLUDES(mutex_);
  void WakeWatchers() EXCLUDES(mutex_);  // those who have what they wait for
  std::vector<Batch>::const_iterator FirstWith(Offset offset) const REQUIRES(mutex_);

  const TopicPartition tp_;
  const Uuid topic_id_;
  mutable Mutex mutex_;
  std::vector<Batch> batches_ GUARDED_BY(mutex_);
  std::vector<std::pair<LeaderEpoch, Offset>> epochs_ GUARDED_BY(mutex_);  // and where they begin
  Offset log_start_ GUARDED_BY(mutex_);
  Offset log_end_ GUARDED_BY(mutex_);
  Offset high_watermark_ GUARDED_BY(mutex_);
  Offset replicated_to_ GUARDED_BY(mutex_){std::numeric_limits<std::int64_t>::max()};
  bool follows_ GUARDED_BY(mutex_) = false;
  LeaderEpoch role_epoch_ GUARDED_BY(mutex_) = kNoLeaderEpoch;
  bool has_earlier_writes_ GUARDED_BY(mutex_) = false;
  bool holds_work_ GUARDED_BY(mutex_) = false;
  CondVar work_came_;
  std::deque<std::pair<Work, FetchedDone>> work_ GUARDED_BY(mutex_);
  std::map<WatchId, Watch> watches_ GUARDED_BY(mutex_);
  WatchId last_watch_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::server::testing

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/log/replica_log.h"
#include "server/testing/memory_store.h"

namespace gneiss::server::testing {

// A batch of a BatchBuilder, as if it had been validated.
records::ValidatedBatch ReadyToAppend(std::string batch);

// SteppedLog is the broker's ReplicaLog on a MemoryStore. It has no threads: its owner completes
// the store's commits, and runs the steps of truncations.
// Threads: any; those two and the start of a truncation one at a time.
class SteppedLog : public engine::ReplicaLog {
 public:
  SteppedLog(Options options, const engine::LogConfig& config, std::shared_ptr<MemoryStore> store);

  MemoryStore& store() const { return *store_; }
  engine::ProducerState::Entries producers() const {
    const MutexLock lock(mutex_);
    return state_.producers().entries();
  }
  bool is_truncating() const { return !truncations_.empty(); }
  bool has_truncation_step() const { return next_step_ != nullptr; }
  void StepTruncation() { std::exchange(next_step_, nullptr)(); }
  // The disk has space again. REQUIRES: the store has no commits.
  void ResumeStore();
  // A controlled shutdown: completes the commits, and writes the checkpoint.
  void Close();

  // Runs before and after a read takes batches from the store, and may fail it.
  void SetReadHook(std::function<Status(Offset from)> hook) { read_hook_ = std::move(hook); }

  // ---- PartitionLog ----

  Result<engine::ReadView> Read(Offset from, const engine::ReadLimits& limits) const override;
  void AdvanceLogStart(Offset to, std::move_only_function<void(Result<Offset>)> done) override {
    MoveLogStart({.from = kNoOffset, .to = to}, std::move(done));
  }
  // These are not simulated.
  std::int64_t size_bytes() const override { return 0; }
  int log_dir_index() const override { return 0; }
  engine::RetentionStatus retention_status() const override { return {}; }
  void SetConfig(const engine::LogConfig&) override {}
  void Sync(std::move_only_function<void(Status)> done) override { done({}); }
  void KeepFrom(Offset) override {}
  Result<std::optional<engine::TimestampOffset>> FindTimestamp(TimestampMs, Offset) const override {
    return std::nullopt;
  }
  Result<std::optional<engine::TimestampOffset>> FindMaxTimestamp(Offset) const override {
    return std::nullopt;
  }
  std::vector<engine::ActiveProducer> ActiveProducers() const override { return {}; }

 protected:
  void StartTruncation(const engine::TruncationAim& aim, FetchedDone done) override;

 private:
  Status CheckThere() const final REQUIRES(mutex_);
  bool IsWritable() const final { return store_->is_writable(); }
  Result<engine::Admission> Admit(std::size_t bytes, engine::Headroom headroom) final;
  engine::Admission AdmitAlways() final { return store_->Admit(); }
  void Withdraw(const engine::Admission&) final {}
  void Enqueue(engine::Commit&& commit) final { store_->Enqueue(std::move(commit)); }
  void Submit(engine::Commit&& commit) final { store_->Enqueue(std::move(commit)); }
  Status Reload() final REQUIRES(mutex_);
  Status LoadColdProducer(ProducerId id) final REQUIRES(mutex_);
  void LetGoBelow(Offset log_start) final { store_->DropBelow(log_start); }

  // The steps that engine::Truncation takes, for the oldest truncation.
  void Then(std::function<Status()> step);
  Status Hold();
  Status WriteTruncation();
  void OnTruncationWritten(const Status& written, TruncationScope scope, Offset end);
  void FinishTruncation(const Status& status);
  void NoteFilesAreCut() EXCLUDES(mutex_);
  engine::TruncationReads Reads() const;

  const std::shared_ptr<MemoryStore> store_;
  std::function<Status(Offset)> read_hook_ = [](Offset) { return Status(); };
  std::deque<std::pair<engine::TruncationAim, FetchedDone>> truncations_;
  std::function<void()> next_step_;
  std::function<Status()> step_after_resume_;
  bool is_closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server::testing

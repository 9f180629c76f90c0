// SPDX-License-Identifier: Apache-2.0
#include "server/testing/memory_partition_log.h"

#include "engine/api/await_log.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::server::testing {

Offset MemoryPartitionLog::Put(int records) {
  records::BatchBuilder builder;
  for (int i = 0; i < records; ++i) builder.Add("k", "v", 1000);
  return Put(ReadyToAppend(builder.Build().value())).base_offset;
}

engine::AppendResult MemoryPartitionLog::Put(records::ValidatedBatch batch) {
  const auto append = [&](auto done) { Append(std::move(batch), std::move(done)); };
  return engine::AwaitLog<engine::AppendResult>(append).value();
}

void MemoryPartitionLog::HoldWork() {
  const std::scoped_lock lock(work_mutex_);
  holds_work_ = true;
}

void MemoryPartitionLog::AwaitWork() {
  std::unique_lock lock(work_mutex_);
  work_came_.wait(lock, [this] { return store().has_commits() || is_truncating(); });
}

void MemoryPartitionLog::FinishWork() {
  const std::scoped_lock lock(work_mutex_);
  while (store().has_commits() || has_truncation_step())
    has_truncation_step() ? StepTruncation() : store().Complete();
}

void MemoryPartitionLog::Run(const std::function<void()>& call) {
  const std::scoped_lock lock(work_mutex_);
  call();
  holds_work_ ? work_came_.notify_all() : FinishWork();
}

engine::LogOffsets MemoryPartitionLog::offsets() const {
  engine::LogOffsets offsets = SteppedLog::offsets();
  offsets.has_earlier_writes = offsets.has_earlier_writes || has_earlier_writes_;
  return offsets;
}

void MemoryPartitionLog::Append(records::ValidatedBatch batch, const engine::AppendTerms& terms,
                                engine::AppendDone done) {
  Run([&] { SteppedLog::Append(std::move(batch), terms, std::move(done)); });
}

void MemoryPartitionLog::AppendFetched(LeaderEpoch as, std::vector<SharedBytes> batches,
                                       FetchedDone done) {
  Run([&] { SteppedLog::AppendFetched(as, std::move(batches), std::move(done)); });
}

void MemoryPartitionLog::AdvanceLogStart(Offset to,
                                         std::move_only_function<void(Result<Offset>)> done) {
  Run([&] { SteppedLog::AdvanceLogStart(to, std::move(done)); });
}

void MemoryPartitionLog::StartTruncation(const engine::TruncationAim& aim, FetchedDone done) {
  Run([&] { SteppedLog::StartTruncation(aim, std::move(done)); });
}

}  // namespace gneiss::server::testing

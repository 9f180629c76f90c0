// SPDX-License-Identifier: Apache-2.0
#include "server/testing/stepped_log.h"

#include <algorithm>

#include <glog/logging.h>

#include "engine/format/damage_format.h"

namespace gneiss::server::testing {

namespace format = engine::format;

records::ValidatedBatch ReadyToAppend(std::string batch) {
  const SharedBytes bytes = SharedBytes::Own(std::move(batch));
  const records::BatchHeader header = records::BatchHeader::Parse(bytes.view()).value();
  return {.header = header,
          .stamped = records::StampedHeader(bytes.view()),
          .records = bytes.Slice(records::kHeaderBytes, bytes.size() - records::kHeaderBytes)};
}

SteppedLog::SteppedLog(Options options, const engine::LogConfig& config,
                       std::shared_ptr<MemoryStore> store)
    : ReplicaLog(std::move(options), config), store_(std::move(store)) {
  {
    const MutexLock lock(mutex_);
    CHECK(Reload().has_value());
    if (const auto marks = store_->facts().extract(format::ReplicaMarksKey(ref_)))
      health_.marks = format::DecodeReplicaMarks(marks.mapped()).value();
  }
  NoteFilesAreCut();
}

Status SteppedLog::CheckThere() const {
  return is_closed_ ? Fail(Errc::kShuttingDown, "closed") : Status();
}

Result<engine::Admission> SteppedLog::Admit(std::size_t, engine::Headroom) {
  if (!store_->is_writable()) return Fail(Errc::kDiskFull, "disk full");
  return store_->Admit();
}

Status SteppedLog::Reload() {
  DiscardKeysLocked();
  engine::PartitionState stored(ref_);
  const std::string prefix = format::PartitionPrefix(ref_);
  for (const auto& [key, value] : store_->facts()) {
    if (key.starts_with(prefix)) GNEISS_RETURN_IF_ERROR(stored.TakeFact(key, value));
  }
  stored.EndLoad(store_->end(), options_.ended_at);
  Restore(std::move(stored));
  return {};
}

Status SteppedLog::LoadColdProducer(ProducerId id) {
  GNEISS_ASSIGN_OR_RETURN(auto entry, Reads().producer(id));
  if (entry) state_.producers().Restore(id, std::move(*entry));
  return {};
}

void SteppedLog::ResumeStore() {
  {
    const MutexLock lock(mutex_);
    CHECK(Resume().has_value());
  }
  PublishOffsets();
  store_->Resume();
  if (step_after_resume_) Then(std::exchange(step_after_resume_, nullptr));
}

void SteppedLog::Close() {
  {
    const MutexLock lock(mutex_);
    if (CheckOpen()) EnqueueUnawaited({CheckpointFact()});
    is_closed_ = true;
  }
  EndWaits(Fail(Errc::kShuttingDown, "closed"));
  while (store_->has_commits()) store_->Complete();
  store_->Sync();
}

Result<engine::ReadView> SteppedLog::Read(Offset from, const engine::ReadLimits& limits) const {
  Offset end;
  {
    const MutexLock lock(mutex_);
    end = limits.is_for_follower ? std::max(log_end_, unsynced_end_) : log_end_;
    if (from < state_.log_start() || from > end) return Fail(Errc::kOutOfRange, "out of range");
    end = std::min(limits.upper_bound, end);
  }
  GNEISS_RETURN_IF_ERROR(read_hook_(from));
  engine::ReadView view;
  for (Offset next = from; next < end;) {
    const auto batch = store_->Seek(next);
    if (!batch || batch->header.base_offset >= end) break;
    const bool is_first = view.batches.empty() && limits.at_least_one_batch;
    if (!is_first && view.bytes + batch->bytes.size() > limits.bytes_max) break;
    view.bytes += batch->bytes.size();
    view.batches.push_back(batch->bytes);
    next = batch->header.next_offset();
  }
  GNEISS_RETURN_IF_ERROR(read_hook_(from));
  return view;
}

// ---- Truncation ----

void SteppedLog::StartTruncation(const engine::TruncationAim& aim, FetchedDone done) {
  truncations_.emplace_back(aim, std::move(done));
  if (truncations_.size() == 1) Then([this] { return Hold(); });
}

void SteppedLog::Then(std::function<Status()> step) {
  next_step_ = [this, step = std::move(step)] {
    if (const Status status = step(); !status) FinishTruncation(status);
  };
}

Status SteppedLog::Hold() {
  Completion drained = [this](const Status& status) {
    Then([this, status] { return status ? WriteTruncation() : status; });
  };
  const MutexLock lock(mutex_);
  return HoldForTruncation(truncations_.front().first, drained);
}

Status SteppedLog::WriteTruncation() {
  const engine::TruncationAim& aim = truncations_.front().first;
  const TruncationScope scope = ScopeOf(aim);
  if (scope == TruncationScope::kNothing) {
    FinishTruncation({});
    return {};
  }
  engine::TruncatedTail tail{.begin = aim.offset};
  for (const MemoryStore::Batch& batch :
       store_->batches(scope == TruncationScope::kTail ? aim.offset : kEndless))
    tail.Add(batch.header, {});
  GNEISS_ASSIGN_OR_RETURN(const auto producers, ProducersBefore(tail, Reads()));
  const MutexLock lock(mutex_);
  GNEISS_ASSIGN_OR_RETURN(engine::Commit commit, scope == TruncationScope::kTail
                                                     ? BeginTailWrite(aim, tail, producers)
                                                     : BeginResetWrite(aim, aim.offset, {}));
  Completion written = [this, scope, end = tail.begin](const Status& status) {
    OnTruncationWritten(status, scope, end);
  };
  if (const Status queued = EnqueueAwaited(std::move(commit), written); !queued) written(queued);
  return {};
}

void SteppedLog::OnTruncationWritten(const Status& written, TruncationScope scope, Offset end) {
  const auto complete = [this, written, scope, end] {
    FinishTruncation(written || IsTruncationStored() ? CompleteTruncation(scope, end) : written);
    return Status();
  };
  if (written) return Then(complete);
  step_after_resume_ = complete;
}

void SteppedLog::FinishTruncation(const Status& status) {
  NoteFilesAreCut();
  EndTruncation();
  FetchedDone done = std::move(truncations_.front().second);
  truncations_.pop_front();
  if (!truncations_.empty()) Then([this] { return Hold(); });
  done(status);
}

// There are none.
void SteppedLog::NoteFilesAreCut() {
  const MutexLock lock(mutex_);
  if (!state_.has_cut_files()) return;
  state_.EndCut();
  store_->Apply({.facts = {{format::CutKey(ref_), format::EncodeCut(*state_.cut())}}});
}

engine::TruncationReads SteppedLog::Reads() const {
  const auto batches = [this](Offset from, Offset to, const auto& visit) -> Status {
    for (const MemoryStore::Batch& batch : store_->batches(from)) {
      if (batch.header.base_offset >= to) break;
      GNEISS_RETURN_IF_ERROR(visit(records::RecordBatchView::Parse(batch.bytes.view()).value()));
    }
    return {};
  };
  const auto snapshot = [this](Offset at) -> Result<format::Producers> {
    const auto fact = store_->facts().extract(format::ProducersAtKey(ref_, at));
    if (!fact) return Fail(Errc::kNotFound, "no producer snapshot");
    return format::DecodeProducers(fact.mapped());
  };
  const auto producer = [this](ProducerId id) -> Result<std::optional<format::ProducerFact>> {
    const auto fact = store_->facts().extract(format::ProducerKey(ref_, id));
    if (!fact) return std::nullopt;
    return format::DecodeProducer(fact.mapped()).value();
  };
  return {batches, snapshot, producer};
}

}  // namespace gneiss::server::testing

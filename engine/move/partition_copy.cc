// SPDX-License-Identifier: Apache-2.0
#include "engine/move/partition_copy.h"

#include <algorithm>
#include <future>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/database/flush.h"
#include "engine/database/partition_reader.h"
#include "engine/housekeeping/file_rewrite.h"
#include "engine/rocks/rocks_options.h"
#include "engine/store/pending_clones.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

// What is read and written at a time: other writers of the target wait for no more than this.
constexpr std::size_t kCopiedBytes = std::size_t{1} << 20;
// Flushed before the memtable of the copy is full: with several full ones RocksDB would stop all
// writers of the store.
constexpr std::int64_t kFlushBytes = std::int64_t{8} << 20;
// Copied in milliseconds, so that is what may be left for the time in which writes are held.
constexpr std::int64_t kRestBytesMax = std::int64_t{1} << 20;
constexpr std::size_t kFactsPerCommit = 4096;
constexpr std::chrono::milliseconds kBusyPause{50};

// Hands changes over in their order and waits until the last one is written. The first failure.
Status CommitAll(Committer& committer, std::vector<Commit> commits) {
  if (commits.empty()) return {};
  for (std::size_t i = 0; i < commits.size(); ++i) {
    const std::size_t bytes =
        commits[i].batch ? records::kHeaderBytes + commits[i].batch->records.size() : 0;
    Result<Admission> admission = committer.Admit(bytes);
    if (!admission) {
      for (std::size_t k = 0; k < i; ++k) committer.Withdraw(commits[k].admission);
      return std::unexpected(std::move(admission.error()));
    }
    commits[i].admission = *admission;
  }
  // Completions run one after the other, on one thread.
  struct Answers {
    std::size_t missing;
    Status first_failure;
    std::promise<Status> all;
  };
  const auto answers = std::make_shared<Answers>(commits.size());
  std::future<Status> all = answers->all.get_future();
  for (Commit& commit : commits) {
    commit.done = [answers](const Status& status) {
      if (!status && answers->first_failure) answers->first_failure = status;
      if (--answers->missing == 0) answers->all.set_value(answers->first_failure);
    };
    committer.Enqueue(std::move(commit));
  }
  return all.get();
}

}  // namespace

Status PartitionCopy::CheckWanted() const {
  if (throttle_.stopped()) return Fail(Errc::kShuttingDown, "the engine is closing");
  if (progress_.cancelled) return Fail(Errc::kShuttingDown, "the move was cancelled");
  return {};
}

Status PartitionCopy::TakeSource() {
  GNEISS_ASSIGN_OR_RETURN(source_, log_move_.PauseCleaning());
  const std::shared_ptr<Store> store = log_->store().lock();
  if (source_ == nullptr || store == nullptr) return {};
  GNEISS_ASSIGN_OR_RETURN(whole_, store->TakeSegmentsOver(source_));
  if (LogFiles source; source.Refresh(source_)) {  // otherwise reading it reports the damage
    for (const LogFile& file : source.files()) {
      if (file.is_compressed) compressed_end_ = file.max_offset + 1;
    }
  }
  return {};
}

Status PartitionCopy::Begin() {
  if (source_ == nullptr) return {};
  std::promise<Result<std::shared_ptr<Family>>> promise;
  auto made = promise.get_future();
  target_.store->MakeFamily(log_->topic_partition(), log_->topic_id(),
                            [promise = std::move(promise)](auto family) mutable {
                              promise.set_value(std::move(family));
                            });
  GNEISS_ASSIGN_OR_RETURN(family_, made.get());
  GNEISS_FAULT_POINT("move.family_made");
  // Durable before anything is in it: a family without an owner would stay for ever.
  GNEISS_RETURN_IF_ERROR(Write({}, /*sync=*/true));
  GNEISS_FAULT_POINT("move.family_bound");
  return {};
}

Result<bool> PartitionCopy::CatchUp() {
  if (source_ == nullptr) return true;
  const Offset to = log_->offsets().log_end;
  std::int64_t copied = 0;
  while (progress_.end.load() < to) {
    GNEISS_RETURN_IF_ERROR(CheckWanted());
    const Result<std::int64_t> bytes = CopyPiece(to);
    if (!bytes && bytes.error().code == Errc::kResourceExhausted) {  // producers keep it busy
      throttle_.Pause(kBusyPause);
      continue;
    }
    if (!bytes) return std::unexpected(bytes.error());
    copied += *bytes;
    throttle_.Spend(static_cast<std::size_t>(*bytes), progress_.cancelled);
    if (unflushed_ < kFlushBytes) continue;
    GNEISS_RETURN_IF_ERROR(Flush());
    GNEISS_RETURN_IF_ERROR(CompressAsSource());
    GNEISS_RETURN_IF_ERROR(check_.ReadBack(family_));
  }
  GNEISS_RETURN_IF_ERROR(check_.ReadBack(family_));
  GNEISS_FAULT_POINT("move.caught_up");
  return copied <= kRestBytesMax;
}

// The next batches, up to `to` at most.
Result<std::int64_t> PartitionCopy::CopyPiece(Offset to) {
  const Offset from = std::max(progress_.end.load(), log_->offsets().local_start);
  if (from >= to) {  // it was deleted before it was copied
    progress_.end = to;
    return 0;
  }
  GNEISS_ASSIGN_OR_RETURN(
      const FoundBatches found,  // what follows on them and cannot be read is the next piece's
      ReadBatches(source_, from, {.bytes_max = kCopiedBytes, .upper_bound = to}));
  const ReadView& view = found.view;
  std::vector<Commit> commits;
  commits.reserve(view.batches.size());
  for (const SharedBytes& batch : view.batches) {
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
    Commit& commit = commits.emplace_back();
    commit.batch = Commit::Batch{
        .family = family_,
        .key = format::EncodeBatchKey(header.last_offset()),
        .header = records::StampedHeader(batch.view()),
        .records = batch.Slice(records::kHeaderBytes, batch.size() - records::kHeaderBytes)};
  }
  GNEISS_RETURN_IF_ERROR(CommitAll(target_.store->committer(), std::move(commits)));
  check_.Add(found);
  progress_.end = view.batches.empty() ? to : found.end;  // log compaction may have left nothing
  progress_.bytes += static_cast<std::int64_t>(view.bytes);
  unflushed_ += static_cast<std::int64_t>(view.bytes);
  return static_cast<std::int64_t>(view.bytes);
}

Status PartitionCopy::Flush() {
  unflushed_ = 0;
  return FromRocks(FlushFamily(*family_), "flush " + family_->name());
}

// So that the copy fits where the source would. A file that RocksDB is moving has its turn next
// time.
Status PartitionCopy::CompressAsSource() {
  if (compressed_end_ == Offset(0)) return {};
  GNEISS_RETURN_IF_ERROR(files_.Refresh(family_));
  for (const LogFile& file : files_.files()) {
    if (file.is_compressed || file.min_offset >= compressed_end_) continue;
    GNEISS_RETURN_IF_ERROR(RewriteFiles(family_, {&file, 1}, INT64_MAX, {.compresses = true}));
  }
  return {};
}

// The facts as they are now; those that change from now on are noted by the log.
Status PartitionCopy::CopyFacts() {
  log_move_.NoteFacts();
  if (source_ == nullptr) return {};
  const std::shared_ptr<Store> store = log_->store().lock();
  GNEISS_RETURN_IF_ERROR(CommitAndWait(store->committer(), Commit()));  // what was on its way
  const std::string prefix = format::PartitionPrefix(log_->ref());
  // There may be some of an earlier try, or of a copy whose family has gone before a power cut.
  Commit erase;
  erase.erase_prefix = prefix;
  GNEISS_RETURN_IF_ERROR(CommitAndWait(target_.store->committer(), std::move(erase)));
  const std::unique_ptr<rocksdb::Iterator> it(
      store->db().NewIterator(rocksdb::ReadOptions(), store->state().handle()));
  StateFacts facts;
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    facts.push_back({it->key().ToString(), it->value().ToString()});
    if (facts.size() < kFactsPerCommit) continue;
    GNEISS_RETURN_IF_ERROR(Write(std::exchange(facts, {}), /*sync=*/false));
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "read the partition state of " + source_->name()));
  // With the fsync of all that was copied, or it would have to be made while writes are held.
  return Write(std::move(facts), /*sync=*/true);
}

Status PartitionCopy::Write(StateFacts facts, bool sync) {
  Commit commit;
  commit.facts = std::move(facts);
  commit.facts.push_back(Store::BindingFact(*family_, log_->ref()));  // an fsync needs a write
  commit.sync = sync;
  return CommitAndWait(target_.store->committer(), std::move(commit));
}

// Writes what has come since, durably.
Status PartitionCopy::Complete(const LogMove::Held& held) {
  if (source_ == nullptr) return {};
  while (progress_.end.load() < held.log_end) {
    if (const auto copied = CopyPiece(held.log_end); !copied) {
      return std::unexpected(copied.error());
    }
  }
  GNEISS_RETURN_IF_ERROR(check_.ReadBack(family_));
  return Write(held.facts, /*sync=*/true);
}

Result<std::chrono::microseconds> PartitionCopy::HandOver(
    const std::function<Switched()>& relocate) {
  if (source_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(
        CopyCheck::FindEachFile(*source_, family_, log_->offsets().local_start, progress_.end));
  }
  GNEISS_RETURN_IF_ERROR(CopyFacts());
  GNEISS_FAULT_POINT("move.facts_copied");
  GNEISS_RETURN_IF_ERROR(CheckWanted());
  const auto began = std::chrono::steady_clock::now();
  GNEISS_ASSIGN_OR_RETURN(const LogMove::Held held, log_move_.HoldWrites(target_.store, source_));
  GNEISS_FAULT_POINT("move.held");
  if (Status completed = Complete(held); !completed) {
    log_move_.GoOnAsBefore();
    return std::unexpected(std::move(completed.error()));
  }
  GNEISS_FAULT_POINT("move.before_switch");
  switch (relocate()) {
    case Switched::kNo:
      log_move_.GoOnAsBefore();
      return Fail(Errc::kStorage, "the placement could not be recorded");
    case Switched::kUnknown:
      log_move_.GoOffline();
      return Fail(Errc::kStorage, "it is unknown whether the placement was recorded");
    case Switched::kYes:
      break;
  }
  GNEISS_FAULT_POINT("move.switched");
  log_move_.GoOn(target_, family_);
  return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() -
                                                               began);
}

}  // namespace gneiss::engine

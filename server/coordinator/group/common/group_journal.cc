// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_journal.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "protocol/records/record_batch.h"
#include "protocol/records/validate.h"
#include "server/coordinator/runtime/coordinator_log.h"

namespace gneiss::server {
namespace {

// Below this a topic's max.message.bytes leaves no room for anything; appends fail then.
constexpr std::size_t kSmallestBatchBytes = 256;

records::BatchOptions OptionsOf(const std::optional<CommitTransaction>& transaction) {
  if (!transaction) return {};
  return {.producer_id = transaction->producer_id,
          .producer_epoch = transaction->producer_epoch,
          .is_transactional = true};
}

}  // namespace

// Answered once, by the log or without it.
class GroupJournal::Wait {
 public:
  Wait(Done done, TimePoint until) : until_(until), done_(std::move(done)) {}

  TimePoint until() const { return until_; }
  bool has_ended() const { return has_ended_; }
  void End(Result<Offset> result) {
    if (has_ended_.exchange(true)) return;
    std::exchange(done_, nullptr)(std::move(result));  // it may own the journal
  }

 private:
  const TimePoint until_;
  std::atomic<bool> has_ended_ = false;
  Done done_;
};

void GroupJournal::Enqueue(std::vector<CoordinatorRecord> records, Done done,
                           const JournalOptions& options) {
  const MutexLock lock(mutex_);
  queue_.push_back({std::move(records), std::move(done), options});
}

std::size_t GroupJournal::batch_bytes_max() const {
  static const TopicConfig defaults;
  const PartitionPtr partition = find_partition_();
  const TopicConfig& config = partition != nullptr ? *partition->config : defaults;
  const auto bytes =
      static_cast<std::size_t>(std::min(config.max_message_bytes, config.segment_bytes));
  return std::max(bytes, kSmallestBatchBytes) - records::kHeaderBytes;
}

void GroupJournal::Drain() {
  while (true) {
    Entry entry;
    {
      const MutexLock lock(mutex_);
      if (draining_ || queue_.empty()) return;
      draining_ = true;
      entry = std::move(queue_.front());
      queue_.pop_front();
    }
    Append(std::move(entry));
    const MutexLock lock(mutex_);
    draining_ = false;
  }
}

void GroupJournal::Append(Entry entry) {
  if (entry.records.empty()) {
    entry.done(kNoOffset);
    return;
  }
  const PartitionPtr partition = find_partition_();
  if (partition == nullptr) {
    entry.done(Fail(Errc::kNotFound, "not the partition leader"));
    return;
  }
  if (LacksReplicas(partition->replicas)) {
    entry.done(Fail(Errc::kResourceExhausted, "ISR is smaller than min.insync.replicas"));
    return;
  }
  Result<records::ValidatedBatch> batch = MakeCoordinatorBatch(
      entry.records, *partition->config, clock_.WallMs(), OptionsOf(entry.options.transaction));
  if (!batch.has_value()) {
    entry.done(std::unexpected(batch.error()));
    return;
  }
  engine::AppendTerms terms = CoordinatorTerms(partition->leader_epoch);
  if (entry.options.transaction) terms.ticket = entry.options.transaction->ticket;
  terms.sync = entry.options.sync;
  if (partition->replicas != nullptr) entry.done = MayBeGivenUp(std::move(entry.done));
  partition->log->Append(
      std::move(*batch), terms,
      [done = std::move(entry.done)](Result<engine::AppendResult> result) mutable {
        if (result.has_value()) {
          done(result->base_offset);
        } else {
          done(std::unexpected(std::move(result.error())));
        }
      });
}

GroupJournal::Done GroupJournal::MayBeGivenUp(Done done) {
  const MutexLock lock(mutex_);
  auto wait = std::make_shared<Wait>(std::move(done), clock_.Now() + timeout_);
  while (!waits_.empty() && waits_.front()->has_ended()) waits_.pop_front();
  waits_.push_back(wait);
  if (!std::exchange(alarm_is_set_, true)) alarm_->WakeAt(waits_.front()->until());
  return [wait = std::move(wait)](Result<Offset> result) { wait->End(std::move(result)); };
}

void GroupJournal::GiveUpLate() {
  std::vector<std::shared_ptr<Wait>> late;
  {
    const MutexLock lock(mutex_);
    const TimePoint now = clock_.Now();
    while (!waits_.empty() && (waits_.front()->has_ended() || waits_.front()->until() <= now)) {
      late.push_back(std::move(waits_.front()));
      waits_.pop_front();
    }
    alarm_is_set_ = !waits_.empty();
    if (alarm_is_set_) alarm_->WakeAt(waits_.front()->until());
  }
  for (const std::shared_ptr<Wait>& wait : late) {
    wait->End(Fail(Errc::kTimedOut, "timed out waiting for replication"));
  }
}

std::deque<std::vector<CoordinatorRecord>> CutIntoBatches(std::vector<CoordinatorRecord> records,
                                                          std::size_t batch_bytes_max) {
  std::deque<std::vector<CoordinatorRecord>> batches(1);
  std::size_t bytes = 0;
  for (CoordinatorRecord& record : records) {
    const std::size_t size = record.size() + kRecordFrameBytesMax;
    if (bytes + size > batch_bytes_max && !batches.back().empty()) {
      batches.emplace_back();
      bytes = 0;
    }
    bytes += size;
    batches.back().push_back(std::move(record));
  }
  return batches;
}

bool FitsOneBatch(const std::vector<CoordinatorRecord>& records, std::size_t batch_bytes_max) {
  std::size_t bytes = 0;
  for (const CoordinatorRecord& record : records) bytes += record.size() + kRecordFrameBytesMax;
  return bytes <= batch_bytes_max;
}

ErrorCode OffsetWriteError(Errc code) {
  const bool is_too_large = code == Errc::kMessageTooLarge || code == Errc::kRecordListTooLarge;
  return is_too_large ? ErrorCode::kInvalidCommitOffsetSize : CoordinatorWriteError(code);
}

}  // namespace gneiss::server

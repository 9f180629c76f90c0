// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/mutex.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/error_codes.h"
#include "protocol/messages/produce.h"
#include "protocol/records/record_batch.h"
#include "server/replica/partitions/partition_table.h"
#include "server/upstream/proxy/promotion_gate.h"
#include "server/upstream/proxy/sequence_gate.h"

namespace gneiss::server {

using PassedResult = protocol::ProduceResponse::PartitionProduceResponse;

// Producers retry after both. Only the first tells them that the batch is not stored.
PassedResult NotPassed(std::string message);
PassedResult NotConfirmed(std::string message);

// A validated batch for a cache or a mirror.
struct PassedBatch {
  PartitionPtr partition;
  records::BatchHeader header;
  std::int16_t acks = -1;
  std::size_t connection = 0;                   // identifies the client's
  std::shared_ptr<PromotionGate::Pass> pass{};  // for a mirror
};

// What a sender tells the writes that wait for it.
struct SenderProgress {
  std::atomic<TimePoint> resumed_at{};  // its last response, plus the throttle time in that
  std::atomic<bool> is_throttled = false;
  std::atomic<bool> is_backlogged = false;  // the pool's queues were long at its last write
};

// PassedWrite is one batch on its way to upstream and, for a mirror, back into the local log.
// Threads: Poll and GiveUp its request's, the rest any.
class PassedWrite {
 public:
  // `wake` runs on any thread when Poll may have news, and must not block.
  PassedWrite(PassedBatch batch, SharedBytes records, SequenceGate& gate,
              std::optional<SequenceGate::Ticket> ticket, std::function<void()> wake);

  const PassedBatch& batch() const { return batch_; }
  std::int16_t upstream_acks() const;

  // Empty if the batch must not be sent any more; it is then complete.
  SharedBytes TakeRecords() EXCLUDES(mutex_);
  // With upstream's response, or the reason that there is none. Only the first call counts.
  void Complete(PassedResult result, std::chrono::milliseconds throttle = {}) EXCLUDES(mutex_);
  void WaitFor(std::shared_ptr<const SenderProgress> sender) EXCLUDES(mutex_);

  // A request's timeout counts from here. As on a direct connection, it excludes the time behind
  // earlier requests and under a quota.
  TimePoint waits_since() const EXCLUDES(mutex_);
  bool is_throttled() const EXCLUDES(mutex_);                   // by a quota or a backlog
  std::chrono::milliseconds throttle() const EXCLUDES(mutex_);  // of upstream's response

  // The result for the client, once there is one. Also to be called when the partition has changed.
  std::optional<PassedResult> Poll(const PartitionTable& partitions) EXCLUDES(mutex_);
  // Required unless Poll has returned a result.
  PassedResult GiveUp(std::string message) EXCLUDES(mutex_);

 private:
  std::optional<PassedResult> upstream_result() const EXCLUDES(mutex_);
  bool IsStillCopied(const PartitionTable& partitions) const;
  bool IsKnownRetry() const;
  PassedResult Finish(PassedResult result);
  void TellGate(const PassedResult& result) const;
  void StopWatching();

  const PassedBatch batch_;
  const Offset copied_before_;  // the local high watermark before the batch was sent
  SequenceGate& gate_;
  const std::optional<SequenceGate::Ticket> ticket_;
  const std::function<void()> wake_;
  engine::PartitionLog::WatchId watch_ = 0;

  mutable Mutex mutex_;
  SharedBytes records_ GUARDED_BY(mutex_);
  std::optional<PassedResult> upstream_result_ GUARDED_BY(mutex_);
  std::shared_ptr<const SenderProgress> sender_ GUARDED_BY(mutex_);  // until it is complete
  TimePoint changed_at_ GUARDED_BY(mutex_) = Clock::System().Now();
  std::chrono::milliseconds throttle_ GUARDED_BY(mutex_){0};
};
using PassedWritePtr = std::shared_ptr<PassedWrite>;

}  // namespace gneiss::server

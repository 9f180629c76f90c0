// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "server/net/client/metadata_cache.h"
#include "server/tools/producer/produce_errors.h"
#include "server/tools/producer/producer_batch.h"
#include "server/tools/producer/producer_config.h"

namespace gneiss::tools::producer {

inline constexpr std::int32_t kNoLeader = -1;

// Reports each record exactly once. `failure` is null for acknowledged records.
using Callback = std::function<void(std::span<const SentRecord> sent, const Failure* failure)>;

struct ProducerTotals {
  std::size_t requests = 0;
  std::size_t batches = 0;  // acknowledged, as are the records and bytes
  std::size_t records = 0;
  std::size_t bytes = 0;
  std::size_t uncompressed_bytes = 0;
  std::size_t retried_records = 0;
  std::size_t failed_records = 0;
  std::size_t splits = 0;
};

// RecordAccumulator is the producer's state machine for one topic: batching, sequences, retries and
// expiry. It does no I/O and reads no clock. Threads: under the producer's mutex.
class RecordAccumulator {
 public:
  RecordAccumulator(const ProducerConfig& config, std::string topic, Callback callback)
      : config_(config), topic_(std::move(topic)), callback_(std::move(callback)) {}

  // A topic with an error has no partitions.
  void SetMetadata(client::TopicPtr metadata);
  // Keeps retries away from this broker until metadata names a leader again.
  void OnNotLeader(std::size_t partition, std::int32_t broker);
  std::size_t partition_count() const { return metadata_->leaders.size(); }
  std::int32_t LeaderOf(std::size_t partition) const { return LeaderOf(partitions_[partition]); }
  std::size_t QueueSize(std::size_t partition) const { return partitions_[partition].queue.size(); }
  bool HasOpenBatch(std::size_t partition) const;
  bool HasBatchesFor(std::int32_t leader) const;

  bool NeedsProducerId() const { return config_.idempotent && !initial_ && !fatal_error_; }
  void SetProducerId(Sequence initial) { initial_ = initial; }

  bool empty() const { return memory_ == 0; }
  bool HasMemoryFor(std::size_t size) const {
    return empty() || memory_ + size <= config_.buffer_memory;
  }

  struct Appended {
    std::size_t bytes;  // estimated, after compression
    bool wake_sender;   // a batch was opened or closed
  };
  Appended Append(std::size_t partition, const records::NewRecord& record, const SentRecord& sent,
                  TimePoint now);
  // Reports a record that was never appended.
  void Reject(const SentRecord& sent, const Failure& failure);

  // While set, linger.ms does not apply.
  void set_flushing(bool flushing) { flushing_ = flushing; }

  // When a request to this broker is due; TimePoint::max() if there is nothing to send.
  TimePoint ReadyAt(std::int32_t broker) const;
  // The batches of one request. Each stays valid until it is passed to OnSuccess or OnFailure.
  std::vector<ProducerBatch*> Drain(std::int32_t broker, TimePoint now);
  void OnSuccess(ProducerBatch& batch);
  void OnFailure(ProducerBatch& batch, const Failure& failure, TimePoint now);

  // Fails the waiting batches that are older than delivery.timeout.ms; after a fatal error, all.
  void Expire(TimePoint now);
  void SetFatalError(const Failure& failure);
  const std::optional<Failure>& fatal_error() const { return fatal_error_; }
  const ProducerTotals& totals() const { return totals_; }

 private:
  using Queue = std::deque<std::unique_ptr<ProducerBatch>>;

  // Brokers keep producer state per partition, so each partition bumps the epoch on its own.
  struct Partition {
    Queue queue;  // oldest first, including the batches in flight
    std::size_t index = 0;
    bool awaits_metadata = false;  // the current one lacks it, or names the wrong leader
    std::int32_t in_flight_to = kNoLeader;
    std::size_t in_flight = 0;
    std::optional<Sequence> next;
    bool acknowledged = false;  // some batch of this epoch
    bool has_gap = false;       // a batch has failed: the next new sequence needs a new epoch
    bool resequence = false;    // the leader has none of the queued batches, and rejects them
  };

  std::int32_t LeaderOf(const Partition& partition) const {
    return partition.awaits_metadata ? kNoLeader : metadata_->leaders[partition.index].id.value();
  }
  ProducerBatch* NextToSend(const Partition& partition, std::int32_t broker) const;
  bool AssignSequence(Partition& partition, ProducerBatch& batch);
  bool SplitInPlace(ProducerBatch& batch);
  void Retry(ProducerBatch& batch, const Failure& failure, TimePoint now);
  void FailBatch(ProducerBatch& batch, const Failure& failure);
  Queue::iterator Remove(ProducerBatch& batch);
  std::size_t Compressed(std::size_t size) const;
  std::string NameOf(const ProducerBatch& batch) const;

  const ProducerConfig& config_;
  const std::string topic_;
  const Callback callback_;
  std::deque<Partition> partitions_;  // never shrinks: a recreated topic may have fewer
  // What a MetadataCache has for a topic. There is only one, so no record pays for a lookup.
  client::TopicPtr metadata_ = std::make_shared<client::TopicMetadata>();
  std::map<std::int32_t, std::size_t> drain_start_;  // by broker, so that no partition starves
  std::size_t memory_ = 0;
  double compression_ratio_ = 1;
  bool flushing_ = false;
  std::optional<Sequence> initial_;
  std::optional<Failure> fatal_error_;
  ProducerTotals totals_;
};

}  // namespace gneiss::tools::producer

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/net/client/metadata_cache.h"
#include "server/tools/metadata_client.h"
#include "server/tools/producer/partitioner.h"
#include "server/tools/producer/producer_state.h"
#include "server/tools/producer/sender.h"
#include "server/tools/producer/transaction_client.h"

namespace gneiss::tools::producer {

// Producer writes to one topic as Kafka's Java producer does. Errors of single records go to the
// callback; errors after which it cannot go on are thrown as Failure.
//
// Threads: one caller. It runs a metadata thread, and a Sender per leader. The callback runs on any
// of them, under the mutex, which also serializes their log lines.
class Producer {
 public:
  Producer(const ClientConfig& config, std::string topic, Callback callback);
  ~Producer();  // drops what has not been flushed

  // Sets the timestamp. Waits up to max.block.ms for metadata and for buffer memory.
  void Send(records::NewRecord record);
  // Returns when the callback has reported every record.
  void Flush();

  // After this, Send begins a transaction if none is open. REQUIRES: transactional.id is set.
  void InitTransactions(const ClientConfig& config);
  void CommitTransaction();

  ProducerTotals totals();

 private:
  // The record's partition; none if it was rejected.
  std::optional<std::size_t> Admit(const records::NewRecord& record, const SentRecord& sent);
  std::optional<Failure> AwaitMetadata(TimePoint since) REQUIRES(state_.mutex);
  std::optional<Failure> AwaitMemory(std::size_t size, TimePoint since) REQUIRES(state_.mutex);
  bool Block(TimePoint since) REQUIRES(state_.mutex);  // false: max.block.ms has passed
  void AwaitProgress(Milliseconds timeout) REQUIRES(state_.mutex);
  void ThrowIfFailed() REQUIRES(state_.mutex);
  void WakeSenders() REQUIRES(state_.mutex);

  // The metadata thread.
  void RunMetadataUpdates();
  bool AwaitUpdate(Milliseconds backoff);  // false: the producer is closing
  bool Update(MetadataClient& client);     // false: it has to be repeated
  bool NeedsProducerId() const REQUIRES(state_.mutex);
  Status UpdateMetadata(MetadataClient& client);
  Status UpdateProducerId(MetadataClient& client);
  void UpdateLeaders(const client::TopicPtr& topic) REQUIRES(state_.mutex);

  Partitioner partitioner_;
  ProducerState state_;
  std::optional<TransactionClient> transactions_;
  std::int64_t next_index_ = 0;
  // Asking for the topic may create it, so that waits for the first record.
  bool topic_wanted_ GUARDED_BY(state_.mutex) = false;
  bool topic_requested_ = false;  // metadata thread only
  std::optional<Failure> metadata_error_ GUARDED_BY(state_.mutex);
  std::map<std::int32_t, Sender> senders_ GUARDED_BY(state_.mutex);
};

}  // namespace gneiss::tools::producer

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
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include "protocol/base/mutex.h"
#include "server/base/internal_topic_names.h"
#include "server/config/broker_config.h"
#include "server/coordinator/transaction/connection_fences.h"
#include "server/coordinator/transaction/transaction_admission.h"
#include "server/coordinator/transaction/transaction_shard.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

template <class Shard>
class CoordinatorRuntime;
class LiveTasks;
class MetadataSource;
class PartitionTable;
class ProducerIdAllocator;
class WorkQueues;
class TransactionCalls;

// TransactionCoordinator serves the transactions of producers, by both client protocols.
//
// A transactional id belongs to a partition of __transaction_state, by the hash of its name, and is
// served by whoever leads that partition. Each one that is led here is a shard of its own, which
// is loaded when the partition comes here and closed when it goes to another broker.
// Threads: any, except Start and Stop.
class TransactionCoordinator {
 public:
  // What it stands on; all of it outlives the coordinator.
  struct Parts {
    const BrokerConfig& config;
    Clock& clock;
    MetadataSource& metadata;
    PartitionTable& partitions;  // follows the metadata before the coordinator does
    TransactionMarkers& markers;
    ProducerIdAllocator& producer_ids;
    WorkQueues& queues;
    LiveTasks& tasks;
    boost::asio::any_io_executor loop;   // for its timers and background tasks
    TransactionCalls* others = nullptr;  // coordinators at other brokers; null: there are none
    std::function<void()> shed_load{};   // see CoordinatorRuntime
  };
  explicit TransactionCoordinator(const Parts& parts);
  ~TransactionCoordinator();

  // Follows the metadata from here on. Before the first change of the metadata.
  void Start();
  // Until what was decided before the start is known to all partitions, so that nobody sees a
  // transaction that has ended in some of them. False when the time ran out first. The loop runs.
  bool WaitUntilSettled(std::chrono::milliseconds timeout) const EXCLUDES(mutex_);
  // Answers every call that waits; later ones are refused. Before the storage pool is joined.
  void Stop();

  // The partition that the id belongs to; none while there is no topic.
  std::optional<PartitionId> PartitionOf(const std::string& transactional_id) const;

  ConnectionFences& fences() { return fences_; }

  // The calls are answered with kInvalidRequest for an empty id, with kNotCoordinator for one that
  // is not served here, and with kCoordinatorLoadInProgress while its shard is loading.

  // InitProducerId. `caller`: what the producer had, if it says so.
  boost::asio::awaitable<ProducerAnswer> Init(std::string transactional_id,
                                              std::chrono::milliseconds timeout,
                                              std::optional<ProducerIdentity> caller);
  // `version`: kTransactionV0 or kTransactionV2, by which the client goes.
  boost::asio::awaitable<ErrorCode> AddPartitions(std::string transactional_id,
                                                  ProducerIdentity caller,
                                                  std::vector<TopicPartition> partitions,
                                                  std::int16_t version);
  // The same by kTransactionV2 for another broker, which asks for many producers at once: one whose
  // transaction before is still being ended is not waited for.
  void AddForBroker(std::string transactional_id, const ProducerIdentity& caller,
                    std::vector<TopicPartition> partitions,
                    TransactionShard::Answer<ErrorCode> answer);
  boost::asio::awaitable<ProducerAnswer> End(std::string transactional_id, ProducerIdentity caller,
                                             TransactionResult result, std::int16_t version);
  // Whether each partition is part of the producer's transaction.
  std::vector<ErrorCode> Verify(const std::string& transactional_id, const ProducerIdentity& caller,
                                const std::vector<TopicPartition>& partitions) const;

  // Whether a power cut may have taken partitions from the producer's transaction. kVerify then
  // adds them again, so it must not be skipped.
  bool MayLackPartitions(const std::string& transactional_id) const;

  // For partitions, before they take what belongs to a transaction; one code for each. kNone: it
  // is part of the open transaction, and will be told how that ends. Another broker is asked if the
  // id is served there.
  //
  //   kInvalidProducerIdMapping  the id is unknown, or has another producer
  //   kInvalidProducerEpoch      the producer was fenced
  //   kTransactionAbortable      kVerify: the client has not added the partition
  //   kConcurrentTransactions    the transaction before is still being ended
  //   others                     nobody can say; the client is to try again
  boost::asio::awaitable<std::vector<ErrorCode>> AddOrVerifyPartitions(
      std::string transactional_id, ProducerIdentity caller, std::vector<TopicPartition> partitions,
      Admission admission);

  TransactionDescription Describe(const std::string& transactional_id) const;
  // Goes through all ids, as the next two do.
  TransactionList List() const;
  std::size_t Count() const;
  TransactionMetrics Metrics() const;
  bool IsLoading() const;

 private:
  using Runtime = CoordinatorRuntime<TransactionShard>;
  using ShardPtr = std::shared_ptr<TransactionShard>;
  struct Route {
    ErrorCode error = ErrorCode::kNone;
    ShardPtr shard;  // set if there is no error
  };

  Route RouteTo(const std::string& transactional_id) const;
  // The other broker that serves the id; none: this one does, or nobody.
  std::optional<BrokerId> FindElsewhere(const std::string& transactional_id) const;
  void FollowVersion(const MetadataImage& image);
  ShardPtr MakeShard(std::function<PartitionPtr()> find_partition);
  TransactionShard::Parts PartsOfShard(std::function<PartitionPtr()> find_partition);
  // The shard counts as unsettled from this call on.
  std::function<bool(const engine::PartitionLog&)> MakeLoader(const ShardPtr& shard)
      EXCLUDES(mutex_);
  void EndSettling() EXCLUDES(mutex_);

  const Parts parts_;
  ConnectionFences fences_;
  std::atomic<std::int16_t> cluster_version_ = kTransactionV0;  // transaction.version
  const std::unique_ptr<Runtime> runtime_;
  mutable Mutex mutex_;
  std::size_t unsettled_ GUARDED_BY(mutex_) = 0;  // shards
  mutable CondVar all_settled_;
};

}  // namespace gneiss::server

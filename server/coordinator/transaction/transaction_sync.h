// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "protocol/base/mutex.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// TransactionSync decides which transactions have to survive a power cut: those that write to a
// durable topic, even if the internal topics have opted out of fsync. Threads: any.
class TransactionSync {
 public:
  // All three outlive it.
  TransactionSync(const BrokerConfig& config, MetadataSource& metadata, const PartitionTable& table)
      : config_(config), metadata_(metadata), table_(table) {}

  bool IsNeeded(const std::set<TopicPartition>& partitions) EXCLUDES(mutex_);
  // Whether each batch for these partitions fsyncs the WAL that `state` is written to.
  bool SharesWal(const Partition& state, const std::set<TopicPartition>& partitions) const;
  // Fsyncs those that this broker leads and that are not durable, such as the partition with
  // the transaction's offsets. `done` runs once, on any thread.
  void Sync(const std::set<TopicPartition>& partitions,
            std::move_only_function<void(Status)> done) const;

 private:
  const BrokerConfig& config_;
  MetadataSource& metadata_;
  const PartitionTable& table_;

  Mutex mutex_;
  // Resolving a topic's config is too slow for each transaction.
  std::weak_ptr<const MetadataImage> cached_image_ GUARDED_BY(mutex_);
  std::map<std::string, bool> is_synced_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server

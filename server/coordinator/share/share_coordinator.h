// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "protocol/base/clock.h"
#include "server/base/internal_topic_names.h"
#include "server/base/loops/work_queues.h"
#include "server/config/broker_config.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

template <class Shard>
class CoordinatorRuntime;
class ShareStateShard;

bool HasTopicPartition(const MetadataImage& image, const SharePartitionKey& key);

// ShareCoordinator stores the state of the share partitions whose partition of __share_group_state
// this broker leads. Submit also fails with kNotCoordinator and kCoordinatorLoadInProgress.
// Threads: any, except Start and Stop.
class ShareCoordinator final : public SharePersister {
 public:
  // The references outlive the coordinator.
  struct Parts {
    const BrokerConfig& config;
    Clock& clock;
    MetadataSource& metadata;
    PartitionTable& partitions;
    WorkQueues& queues;
    boost::asio::any_io_executor timers;
    std::function<void()> shed_load{};  // see CoordinatorRuntime
  };
  explicit ShareCoordinator(const Parts& parts);
  ~ShareCoordinator() override;

  void Start();
  void Stop();

  // `key` is a SharePartitionKey as text. None while the topic does not exist.
  std::optional<PartitionId> PartitionOf(const std::string& key) const;
  void Submit(ShareStateRequest request, Done done) override;

 private:
  using Runtime = CoordinatorRuntime<ShareStateShard>;

  std::shared_ptr<ShareStateShard> MakeShard(std::function<PartitionPtr()> find_partition) const;

  const Parts parts_;
  const std::unique_ptr<Runtime> runtime_;
};

}  // namespace gneiss::server

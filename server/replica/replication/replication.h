// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "server/config/broker_config.h"
#include "server/config/replication_limits.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/active_controller.h"
#include "server/net/client/peer_connection.h"
#include "server/quota/replication_throttle.h"
#include "server/replica/partitions/replica_roles.h"
#include "server/replica/replication/followed_partitions.h"
#include "server/replica/replication/isr_updates.h"
#include "server/replica/replication/led_partitions.h"

namespace gneiss::server {

// Replication is this broker's part in keeping several copies of partitions: it leads some, and
// follows other brokers in the rest.
// Threads: as ReplicaRoles; SetLimits and the figures any.
class Replication final : public ReplicaRoles {
 public:
  // What it stands on; all of it outlives it.
  struct Parts {
    const BrokerConfig& config;
    MetadataSource& metadata;
    ActiveController& quorum;
    std::function<std::int64_t()> broker_epoch;  // of our registration
    ReplicaFetcher::DistrustsLeader distrusts_leader{};
    ReplicaFetcher::PostRead read_producers{};
    PeerOptions to_controllers{};
    PeerOptions to_brokers{};
  };
  explicit Replication(const Parts& parts);
  ~Replication() override { Stop(); }

  std::shared_ptr<ReplicaSet> BecomeLeader(const Partition& partition,
                                           const PartitionImage& image) override;
  void BecomeFollower(const PartitionPtr& partition, const PartitionImage& image) override;
  void Forget(const TopicPartition& tp, const Uuid& topic_id) override;

  void SetLimits(const ReplicationLimits& limits);

  // Nothing is fetched from then on, and no in-sync replicas are proposed.
  void Stop();

  const LedPartitions& led() const { return led_; }
  const FollowedPartitions& followed() const { return followed_; }
  const IsrUpdates& updates() const { return updates_; }

 private:
  ReplicationThrottle sent_;     // as a leader
  ReplicationThrottle fetched_;  // as a follower
  IsrUpdates updates_;
  LedPartitions led_;
  FollowedPartitions followed_;
};

}  // namespace gneiss::server

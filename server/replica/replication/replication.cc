// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/replication.h"

#include <utility>

#include "server/metadata/broker_address.h"

namespace gneiss::server {

namespace {

QuotaWindow WindowOf(const BrokerConfig& config) {
  return {.samples = config.replication_quota_window_num,
          .sample = config.replication_quota_window_size};
}

}  // namespace

Replication::Replication(const Parts& parts)
    : sent_(WindowOf(parts.config)),
      fetched_(WindowOf(parts.config)),
      updates_(parts.quorum, parts.to_controllers,
               {.id = parts.config.node_id, .broker_epoch = parts.broker_epoch}),
      led_({.terms = {.self = parts.config.node_id, .lag_max = parts.config.replica_lag_time_max},
            .propose = [this](std::shared_ptr<ReplicaSet> set) { updates_.Add(std::move(set)); },
            .throttle = &sent_}),
      followed_(
          {.own_id = parts.config.node_id,
           .broker_epoch = parts.broker_epoch,
           .address =
               [&metadata = parts.metadata, listener = parts.config.inter_broker_listener](
                   BrokerId id) { return FindBrokerAddress(*metadata.image(), id, listener); },
           .settings = parts.config.replica_fetch,
           .peer = parts.to_brokers,
           .throttle = &fetched_,
           .distrusts_leader = parts.distrusts_leader,
           .read_producers = parts.read_producers}) {}

std::shared_ptr<ReplicaSet> Replication::BecomeLeader(const Partition& partition,
                                                      const PartitionImage& image) {
  followed_.Forget(partition.topic_id, partition.tp.partition);
  return led_.BecomeLeader(partition, image);
}

void Replication::BecomeFollower(const PartitionPtr& partition, const PartitionImage& image) {
  led_.Forget(partition->tp, partition->topic_id);
  followed_.BecomeFollower(partition, image);
}

void Replication::Forget(const TopicPartition& tp, const Uuid& topic_id) {
  led_.Forget(tp, topic_id);
  followed_.Forget(topic_id, tp.partition);
}

void Replication::SetLimits(const ReplicationLimits& limits) {
  sent_.SetRate(limits.leader_rate);
  fetched_.SetRate(limits.follower_rate);
  followed_.SetLinksPerLeader(limits.links_per_leader);
}

void Replication::Stop() {
  followed_.Stop();
  led_.Stop();
  updates_.Stop();
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "server/metadata/topic_config.h"
#include "server/net/counters/topic_traffic.h"

namespace gneiss::engine {
class Engine;
}

namespace gneiss::server {

struct BrokerConfig;
class MetadataSource;
class ReplicaRoles;
class ReplicaSet;

// One partition that this broker has: its log and what its topic says. Immutable; a change of
// config or epoch replaces it in the table.
struct Partition {
  TopicPartition tp;
  Uuid topic_id;
  LeaderEpoch leader_epoch;
  std::shared_ptr<engine::PartitionLog> log;
  std::shared_ptr<const TopicConfig> config;
  std::shared_ptr<TopicTraffic> traffic = nullptr;  // of the topic
  bool leads = true;                                // else it follows another broker
  std::shared_ptr<ReplicaSet> replicas = nullptr;   // where it leads others; null: there are none

  bool is_replicated() const { return replicas != nullptr || !leads; }
};
using PartitionPtr = std::shared_ptr<const Partition>;

struct ServedTopic {
  std::string name;
  std::shared_ptr<const TopicTraffic> traffic;
};
// The topics with partitions here, the first by name.
struct ServedTopics {
  std::size_t topics = 0;  // all
  std::vector<ServedTopic> shown;
};

// PartitionTable holds the partitions that this broker has. It follows the metadata: opens logs for
// new partitions, drops those that were deleted or went to other brokers, hands changes on.
// Threads: any.
class PartitionTable {
 public:
  virtual ~PartitionTable() = default;

  // Opens the logs of all partitions that the metadata has, and follows the metadata from then on.
  // `engine` and `config` outlive the last change of the metadata, and so does `roles`, which a
  // broker that is alone does not need. A log that does not open is reported and left out, which
  // clients see as KAFKA_STORAGE_ERROR: the others are served.
  static std::unique_ptr<PartitionTable> Open(engine::Engine& engine, MetadataSource& metadata,
                                              const BrokerConfig& config,
                                              ReplicaRoles* roles = nullptr);

  // A partition that this broker leads, or null.
  virtual PartitionPtr Find(std::string_view topic, PartitionId partition) const = 0;
  // One that it leads or follows, or null.
  virtual PartitionPtr FindReplica(std::string_view topic, PartitionId partition) const = 0;

  // What a series of lookups remembers, so that only the first takes the table's mutex.
  struct Cursor {
    struct Topic;
    struct Snapshot;
    std::uint64_t version = 0;
    std::weak_ptr<const Snapshot> snapshot;  // a parked fetch must not keep deleted logs alive
    std::shared_ptr<const Topic> topic;
  };
  // As Find or FindReplica, and as current as they are.
  virtual PartitionPtr FindNext(Cursor& /*cursor*/, std::string_view topic, PartitionId partition,
                                bool must_lead) const {
    return must_lead ? Find(topic, partition) : FindReplica(topic, partition);
  }

  // Rises whenever a lookup may have another result.
  virtual std::uint64_t version() const { return 0; }

  // Of a partition that this broker leads: true when its log did not open, false as long as the
  // table has not come to it (the metadata are known to all a moment earlier).
  virtual bool IsOffline(std::string_view topic, PartitionId partition) const = 0;

  // A replica that is assigned again while the earlier one is still being erased is opened later:
  // at a change of the metadata, or by this call on the thread that applies them. The result rises
  // whenever such a replica has stopped waiting. The same holds for a leader that TierGate or a
  // truncation holds back.
  virtual std::uint64_t OpenDeferred() { return 0; }
  // `listener` runs on that thread after such a wait has ended, which no change of metadata shows.
  virtual void SubscribeToDeferred(const std::function<void()>& /*listener*/) const {}

  // Goes through all names: not for event loops.
  virtual ServedTopics Topics(std::size_t shown_max) const = 0;
};

}  // namespace gneiss::server

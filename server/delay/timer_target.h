// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "engine/api/key_index.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/calls/produce.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// What has become of the timers of one round. Those in neither list may or may not have arrived.
struct Delivery {
  std::vector<engine::Timer> delivered{};
  std::vector<engine::Timer> refused{};  // by the target's rules
  std::string refusal{};                 // the last reason for that
  // The target's partitions that have not taken the others, and why.
  std::map<PartitionId, std::string> unavailable{};
  TimestampMs oldest_waiting = INT64_MAX;  // of those
  Status status{};                         // nothing was delivered; kNotFound: there is no target
};

// TimerTarget produces timers to the target of their delay topic. It sends a Produce with acks=all
// even to this broker, so that the target's rules apply. Threads: any; it blocks.
class TimerTarget {
 public:
  struct Parts {
    MetadataSource& metadata;
    Clock& clock;
    std::function<Result<client::Produce::Reply>(BrokerId, const client::Produce&)> produce;
    // Fsyncs this broker's replicas of these partitions, if it has any.
    std::function<Status(std::span<const TopicPartition>)> sync;
  };
  explicit TimerTarget(Parts parts) : parts_(std::move(parts)) {}

  Delivery Deliver(const Partition& source, std::vector<engine::Timer> timers) const;
  // Selects the timers for these partitions of the target. `partitions` must outlive it.
  engine::TimerFilter FilterFor(const Partition& source,
                                const std::map<PartitionId, std::string>& partitions) const;

 private:
  std::shared_ptr<const TopicImage> TargetOf(const Partition& source) const;

  const Parts parts_;
};

}  // namespace gneiss::server

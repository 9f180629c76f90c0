// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <map>
#include <optional>
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/error_codes.h"
#include "protocol/messages/metadata.h"
#include "server/net/client/calls/find_coordinator.h"

namespace gneiss::client {

struct Leader {
  BrokerId id{-1};  // -1: none
  LeaderEpoch epoch = kNoLeaderEpoch;

  bool operator==(const Leader&) const = default;
};

// One topic of a Metadata response. Immutable.
struct TopicMetadata {
  std::string name{};
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::string cluster_id{};
  Uuid id{};  // zero before Kafka 2.8
  bool is_internal = false;
  std::vector<Leader> leaders{};  // by partition; empty exactly if there is an error
  TimePoint requested_at{};

  Leader LeaderOf(PartitionId partition) const;  // none if there is no such partition
};
using TopicPtr = std::shared_ptr<const TopicMetadata>;

// A topic whose partitions are not numbered from 0 without gaps gets LEADER_NOT_AVAILABLE.
std::vector<TopicPtr> ReadTopics(const protocol::MetadataResponse& response,
                                 TimePoint requested_at = {});

// MetadataCache has the leaders and coordinators of a cluster that this process is not part of. It
// does no I/O: its owner fills it, and refreshes it after a retriable error. Threads: one at a
// time.
class MetadataCache {
 public:
  TopicPtr FindTopic(const std::string& name) const;  // null: not known
  // True if it replaces other leaders. A response that a later request has overtaken is ignored.
  bool Update(const TopicPtr& topic);
  // Marks a topic as wanted before it is known. True if it was neither.
  bool Track(const std::string& name) { return topics_.try_emplace(name).second; }
  bool IsTracked(const std::string& name) const { return topics_.contains(name); }

  std::optional<BrokerId> CoordinatorOf(const FindCoordinator& call) const;
  void Update(const FindCoordinator& call, BrokerId coordinator);

 private:
  std::map<std::string, TopicPtr> topics_;
  std::map<std::pair<CoordinatorType, std::string>, BrokerId> coordinators_;
};

}  // namespace gneiss::client

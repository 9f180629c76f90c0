// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/error_codes.h"
#include "protocol/messages/metadata.h"

namespace gneiss::server {

struct UpstreamLeader {
  BrokerId id{-1};  // -1: none
  LeaderEpoch epoch = kNoLeaderEpoch;

  bool operator==(const UpstreamLeader&) const = default;
};

// One topic of a Metadata response of the upstream cluster. Immutable.
struct UpstreamTopic {
  std::string name{};
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::string cluster_id{};
  Uuid id{};  // zero before Kafka 2.8
  bool is_internal = false;
  std::vector<UpstreamLeader> leaders{};  // by partition; empty exactly if there is an error
  TimePoint requested_at{};

  UpstreamLeader LeaderOf(PartitionId partition) const;  // none if there is no such partition
};
using UpstreamTopicPtr = std::shared_ptr<const UpstreamTopic>;

// A topic whose partitions are not numbered from 0 without gaps gets LEADER_NOT_AVAILABLE.
std::vector<UpstreamTopicPtr> ReadUpstreamTopics(const protocol::MetadataResponse& response,
                                                 TimePoint requested_at);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/tools/cluster.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {

// What the tools ask of a cluster about consumer groups, of either protocol.

struct Group {
  std::string id;
  std::string protocol_type;  // "consumer", or empty
  std::string state;          // "Stable"
  std::string type;           // "Classic" or "Consumer"
};

// Groups of all kinds, by id.
std::vector<Group> ListGroups(Cluster& cluster);

struct GroupMember {
  std::string id;
  std::string instance_id;  // of static members
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assignment;
  // Members of KIP-848 only.
  std::vector<TopicPartition> target;
  std::optional<std::int32_t> epoch;
  std::optional<bool> upgraded;  // false: a member of the classic protocol in a newer group
};

struct GroupDescription {
  std::string id;
  std::string state;
  std::string assignor;
  Node coordinator;
  std::vector<GroupMember> members;
  std::optional<std::int32_t> epoch;
  std::optional<std::int32_t> target_epoch;
};

// Throws GroupIdNotFoundException for one that does not exist.
GroupDescription DescribeGroup(Cluster& cluster, const std::string& id);

struct Committed {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string metadata{};
};
std::map<TopicPartition, Committed> CommittedOffsets(Cluster& cluster, const std::string& group);

void CommitOffsets(Cluster& cluster, const std::string& group,
                   const std::map<TopicPartition, std::int64_t>& offsets);

// The error code of each partition; throws if the whole request fails.
std::map<TopicPartition, std::int16_t> DeleteOffsets(Cluster& cluster, const std::string& group,
                                                     const std::vector<TopicPartition>& partitions);

// They join again when they notice.
void RemoveMembers(Cluster& cluster, const std::string& group,
                   const std::vector<GroupMember>& members);
void DeleteGroup(Cluster& cluster, const std::string& group);

}  // namespace gneiss::tools

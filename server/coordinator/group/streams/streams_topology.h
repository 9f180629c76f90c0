// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/messages/group/streams_group_topology.h"
#include "protocol/messages/streams_group_heartbeat.h"
#include "server/coordinator/group/protocol/group_topics.h"
#include "server/coordinator/group/streams/streams_tasks.h"

namespace gneiss::server {

using StreamsTopology = protocol::StreamsGroupTopologyValue;

// Bounds the input partitions of a topology, and so its tasks: all of them fit into one record of
// the default size.
inline constexpr std::size_t kStreamsTasksMax = 100'000;
inline constexpr std::size_t kSubtopologyIdBytesMax = 255;

// The status codes of StreamsGroupHeartbeat.
enum class StreamsStatusCode : std::int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kIncorrectlyPartitionedTopics = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
  kMissingClientTags = 6,
};
using StreamsStatus = protocol::StreamsGroupHeartbeatResponse::Status;
StreamsStatus MakeStreamsStatus(StreamsStatusCode code, std::string detail);

// "a, b, c" for a status detail. A long list is cut.
std::string ListForStatus(const std::set<std::string>& names);

struct SubtopologyTasks {
  std::int32_t count = 0;
  bool is_stateful = false;
  std::set<std::string> input_topics{};  // source and repartition source topics
};
using TopologyTasks = std::map<std::string, SubtopologyTasks>;  // by subtopology id
bool IsTaskOf(const TopologyTasks& topology, const TaskId& task);

// A topology applied to the topics that exist.
struct ConfiguredTopology {
  std::optional<StreamsStatus> problem;            // none: tasks can be assigned
  std::map<std::string, std::int32_t> partitions;  // by topic; empty if they cannot be derived
  TopologyTasks tasks;                             // empty if there is a problem
  std::vector<StreamsTopology::TopicInfo> missing_topics;  // internal, with partition counts
};

// Converts between the TopicInfo types of messages and records.
template <class To, class From>
std::vector<To> ConvertTopicInfos(const std::vector<From>& topics) {
  std::vector<To> converted;
  for (const From& from : topics) {
    To& to = converted.emplace_back();
    to.name = from.name;
    to.partitions = from.partitions;
    to.replication_factor = from.replication_factor;
    for (const auto& [key, value] : from.topic_configs) to.topic_configs.push_back({key, value});
  }
  return converted;
}

StreamsTopology ToStreamsTopology(const protocol::StreamsGroupHeartbeatRequest::Topology& sent);

// Ignores the order of the subtopologies.
bool IsSameTopology(StreamsTopology left, StreamsTopology right);

// All source, repartition and changelog topics.
std::set<std::string> TopologyTopics(const StreamsTopology& topology);

// The ids of the subtopologies that read each topic.
using TopicReaders = std::map<std::string, std::vector<std::string>, std::less<>>;
TopicReaders ReadersByTopic(const StreamsTopology& topology);

// Why no set of topics could make the topology run. Topic names are not checked.
std::optional<std::string> WhyInvalidTopology(const StreamsTopology& topology);

// REQUIRES: the topology is valid.
ConfiguredTopology ConfigureTopology(const StreamsTopology& topology, const GroupTopics& topics);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "protocol/messages/streams_group_describe.h"
#include "server/tools/typed_groups.h"

// The parts of kafka-streams-groups.
namespace gneiss::tools {

using DescribedStreamsGroup = protocol::StreamsGroupDescribeResponse::DescribedGroup;

DescribedStreamsGroup DescribeStreamsGroup(Cluster& cluster, const std::string& group);
bool IsStreamsInternalName(const std::string& topic, const std::string& group);
// A topic that does not exist is no error.
void DeleteInternalTopics(Cluster& cluster, const std::vector<std::string>& topics);

struct StreamsTopics {
  std::set<std::string> input;
  std::set<std::string> repartition;
  // Repartition and changelog topics with the names that Kafka Streams gives them. A source topic
  // that serves as a changelog is not among them.
  std::set<std::string> internal;
};
StreamsTopics TopicsOfStreamsGroup(const DescribedStreamsGroup& group);

bool DescribeStreamsGroups(Cluster& cluster, const Options& options,
                           const std::vector<std::string>& groups);

}  // namespace gneiss::tools

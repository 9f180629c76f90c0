// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/tools/cluster.h"
#include "server/tools/options.h"

namespace gneiss::tools {

// The parts of kafka-consumer-groups.

// Those of --group, or all for --all-groups.
std::vector<std::string> ChosenGroups(Cluster& cluster, const Options& options);

// "\nError: ..." on stdout, which is how this tool tells of groups that it can do nothing with.
void PrintGroupError(std::string_view message);

void DescribeGroups(Cluster& cluster, const Options& options);
// Both return false if they did nothing of what was asked.
bool ResetOffsets(Cluster& cluster, const Options& options);
bool DeleteOffsetsOfGroup(Cluster& cluster, const Options& options);

// "topic" or "topic:0,1,2" as partitions; a topic alone stands for all of its partitions.
struct TopicArgument {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
};
TopicArgument ParseTopicArgument(const std::string& text);

}  // namespace gneiss::tools

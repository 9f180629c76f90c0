// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/tools/cluster.h"
#include "server/tools/group_calls.h"
#include "server/tools/group_command.h"
#include "server/tools/options.h"
#include "server/tools/reset_plan.h"

namespace gneiss::tools {

// The parts of kafka-consumer-groups.

// Those of --group, or all for --all-groups.
std::vector<std::string> ChosenGroups(Cluster& cluster, const Options& options);

void DescribeGroups(Cluster& cluster, const Options& options);
// Both return false unless they did all that was asked.
bool ResetOffsets(Cluster& cluster, const Options& options);
bool DeleteOffsetsOfGroup(Cluster& cluster, const std::string& group,
                          const std::vector<std::string>& topics);

// The steps of --reset-offsets, which share and streams groups have too.
using CurrentOffsets = std::map<TopicPartition, Committed> (*)(Cluster&, const std::string& group);
struct ResetScope {
  std::string group;
  std::vector<TopicPartition> partitions;
  CurrentOffsets current;
};
// The partitions of "topic" and "topic:0,1,2" arguments. Throws if one does not exist.
std::vector<TopicPartition> PartitionsNamed(Cluster& cluster,
                                            const std::vector<std::string>& topics);
// What --topic or --all-topics select; nothing with --from-file alone.
ResetScope ChosenScope(Cluster& cluster, const Options& options, const std::string& group,
                       CurrentOffsets current);
std::int64_t TimeAskedFor(const Options& options);  // by --to-datetime or --by-duration
std::optional<std::int64_t> OffsetAskedFor(const Options& options);  // by --to-offset
ResetPlan PlanInFile(const Options& options);
std::map<TopicPartition, std::int64_t> NewOffsets(Cluster& cluster, const Options& options,
                                                  const ResetPlan& plan, const ResetScope& scope);
// Of --all-groups, some may have nothing to reset.
bool HasOffsetsForAll(const Options& options, const ResetPlan& groups);
void PrintNewOffsets(const Options& options, const ResetPlan& groups);  // as CSV with --export

// "topic" or "topic:0,1,2" as partitions; a topic alone stands for all of its partitions.
struct TopicArgument {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
};
TopicArgument ParseTopicArgument(const std::string& text);

}  // namespace gneiss::tools

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>

#include "protocol/messages/elect_leaders.h"
#include "server/cluster/controller/plan.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

inline constexpr std::int8_t kPreferredElectionType = 0;
inline constexpr std::int8_t kUncleanElectionType = 1;

inline bool IsImbalanced(const PartitionImage& partition) {
  return !partition.replicas.empty() && partition.leader != partition.replicas.front();
}

using ElectOne = std::function<Checked<void>(const TopicImage&, PartitionId)>;

// Checks an ElectLeaders request and calls `elect` for each partition that needs the election.
// Without `elect` none does: a single node leads each partition that there is. Asked about all
// topics (null), the response leaves out the partitions that need none, as Kafka's does.
// Threads: any.
protocol::ElectLeadersResponse AnswerElectLeaders(const MetadataImage& image,
                                                  const protocol::ElectLeadersRequest& request,
                                                  const ElectOne& elect = nullptr);

}  // namespace gneiss::server

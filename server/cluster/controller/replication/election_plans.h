// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/messages/elect_leaders.h"
#include "server/cluster/controller/plan.h"
#include "server/cluster/controller/replication/partition_change.h"

// Leader elections. Their records are independent, and may be split over batches.
//
// Unclean recovery (KIP-966): when neither the ISR nor the ELR can provide a leader, and the
// brokers of all replicas register kUncleanRecoveryFeature, the longest log is elected instead of
// the last known leader. The caller collects the log ends.
// Threads: any.

namespace gneiss::server {

// By topic id and partition.
using ReportedLogEnds = std::map<std::pair<Uuid, PartitionId>, std::vector<ReportedLogEnd>>;

struct OfflinePartition {
  std::string topic;
  Uuid topic_id;
  PartitionId partition{0};
  LeaderEpoch leader_epoch{0};
  std::vector<BrokerId> replicas;  // those that are active and not lost; not empty
};
// The partitions without a leader whose log ends an election would use. Scans all partitions.
std::vector<OfflinePartition> PartitionsNeedingLogEnds(const MetadataImage& image);

// Elects the longest log of each partition in `log_ends` whose replicas have reported, if one of
// them had all committed records. Of the `absent` brokers it waits only for the last known ELR.
std::vector<MetadataRecord> PlanUncleanRecovery(const MetadataImage& image,
                                                const PlanContext& context,
                                                const ReportedLogEnds& log_ends,
                                                std::span<const BrokerId> absent = {});

// An unclean election takes the longest log if all replicas that may lead have reported theirs.
Plan<protocol::ElectLeadersResponse> PlanElectLeaders(const MetadataImage& image,
                                                      const PlanContext& context,
                                                      const ReportedLogEnds& log_ends,
                                                      const protocol::ElectLeadersRequest& request);

// The periodic elections. If one returns this many records, it should run again at once.
inline constexpr std::size_t kPeriodicElectionsMax = 1000;
std::vector<MetadataRecord> PlanPreferredElections(const MetadataImage& image,
                                                   const PlanContext& context);
// Of offline partitions whose topics have unclean.leader.election.enable.
std::vector<MetadataRecord> PlanUncleanElections(const MetadataImage& image,
                                                 const PlanContext& context,
                                                 const ReportedLogEnds& log_ends);

}  // namespace gneiss::server

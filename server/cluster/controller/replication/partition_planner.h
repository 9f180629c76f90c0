// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/controller/plan.h"
#include "server/cluster/controller/replication/partition_change.h"

namespace gneiss::server {

// The broker, if it is registered with this epoch; otherwise null.
const BrokerImage* FindBrokerInEpoch(const MetadataImage& image, std::int32_t id,
                                     std::int64_t epoch);

inline bool IsLeaderless(const PartitionImage& partition) {
  return partition.leader == kNoBrokerId;
}

// PartitionPlanner appends the partition changes of one plan to its records. A request may name a
// partition twice; the second change then builds on the first.
// Threads: one at a time. The arguments of the constructor outlive it.
class PartitionPlanner {
 public:
  PartitionPlanner(const MetadataImage& image, const BrokerConfig& config,
                   std::vector<MetadataRecord>& records);

  // With the changes that were added. Null: there is no such partition.
  const PartitionImage* Find(const TopicImage& topic, PartitionId id) const;

  // A change to the current state, with the min.insync.replicas and the election that the topic is
  // configured with. REQUIRES: the partition exists.
  PartitionChange Begin(const TopicImage& topic, PartitionId id);

  // Whether it has changed anything.
  bool Add(PartitionChange change);

  // Changes each partition that `select(const PartitionImage&)` accepts as `edit(PartitionChange&)`
  // says, until the plan has `records_max` records. Later calls do not see these changes.
  template <class Select, class Edit>
  void ChangeAll(Select select, Edit edit,
                 std::size_t records_max = std::numeric_limits<std::size_t>::max()) {
    for (const auto& [name, topic] : image_.topics()) {
      for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
        if (!select(topic->partitions[i])) continue;
        if (records_.size() >= records_max) return;
        PartitionChange change = Begin(*topic, PartitionId(static_cast<std::int32_t>(i)));
        edit(change);
        if (auto record = BuildPartitionChange(std::move(change))) {
          records_.emplace_back(std::move(*record));
        }
      }
    }
  }

 private:
  void ReadConfigs(const TopicImage& topic);

  const MetadataImage& image_;
  std::vector<MetadataRecord>& records_;
  const bool elr_enabled_;
  const std::string default_min_isr_;
  const std::string default_unclean_;
  std::map<std::pair<Uuid, PartitionId>, PartitionImage> changed_;
  // The topic of the last change, and its configs.
  const TopicImage* topic_ = nullptr;
  std::int32_t min_isr_ = 1;
  bool has_default_min_isr_ = false;
  ElectionKind election_ = ElectionKind::kOnline;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/messages/metadata/partition_change_record.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

inline constexpr BrokerId kNoBrokerId{-1};

inline bool HasBroker(const std::vector<BrokerId>& brokers, BrokerId id) {
  return std::ranges::find(brokers, id) != brokers.end();
}
// `brokers` in their order, without `others`.
std::vector<BrokerId> BrokersExcept(std::vector<BrokerId> brokers,
                                    const std::vector<BrokerId>& others);

// What a replica is worth in an election from outside the ISR and the ELR.
enum class ReplicaLogState : std::uint8_t {
  kStored,   // the log as the broker has stored it
  kBlank,    // created empty where the metadata say that one existed, and not in the ISR since
  kMissing,  // its log directory is gone
};

// What a broker has reported about its replica while the partition had no leader.
struct ReportedLogEnd {
  BrokerId replica{-1};
  std::int64_t broker_epoch = -1;        // a report of an earlier registration is ignored
  LeaderEpoch current_leader_epoch{-1};  // of the partition; a report for another is ignored
  LeaderEpoch last_epoch{-1};            // of the last batch; -1 for an empty log
  Offset end{0};
  ReplicaLogState state = ReplicaLogState::kStored;
};

enum class ElectionKind : std::uint8_t {
  kOnline,     // the leader stays if it can
  kPreferred,  // the first replica leads if it can
  kUnclean,    // as kOnline, but any replica is better than none
};

// One change of a partition. The caller edits `target`: the ISR, the replicas, the reassignment or
// the recovery state. The leader, the ELR and the directories follow from that.
struct PartitionChange {
  struct ReplicaDirectory {
    BrokerId replica;
    Uuid directory;
  };

  const MetadataImage& image;
  const PartitionImage& current;
  PartitionImage target;
  Uuid topic_id;
  PartitionId id;
  std::size_t min_isr = 1;
  bool elr_enabled = false;
  ElectionKind election = ElectionKind::kOnline;
  BrokerId leaving = kNoBrokerId;           // must not lead, though the image may have it as active
  BrokerId unfencing = kNoBrokerId;         // may lead, though the image has it as fenced
  BrokerId unclean_shutdown = kNoBrokerId;  // may have lost records, so it is not eligible
  std::optional<ReplicaDirectory> assigned{};
  std::span<const ReportedLogEnd> log_ends{};
  std::span<const BrokerId> absent{};  // brokers that are neither running nor starting
  bool bumps_partition_epoch = false;  // even if nothing changes

  void RemoveFromIsr(BrokerId broker) {
    leaving = broker;
    std::erase(target.isr, broker);
  }
};

// Completes a reassignment if possible, derives the ELR, elects, and returns what differs from the
// current state; none if nothing does. Threads: any.
std::optional<protocol::PartitionChangeRecord> BuildPartitionChange(PartitionChange change);

}  // namespace gneiss::server

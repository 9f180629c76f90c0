// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <set>
#include <utility>

#include "engine/api/producer_list.h"
#include "engine/api/replica_health.h"
#include "server/metadata/metadata_image.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// TierGate holds back a new leader that may lack tiered records, until it has checked the bucket
// and adopted them. It would otherwise assign their offsets again. Likewise, a leader first
// fills the log of a topic that an undo has created. All others lead at once, so that
// they do not depend on the store. Threads: one at a time.
class TierGate {
 public:
  enum class Origin : std::uint8_t {
    kOwn,      // of a standalone broker, or assigned just now
    kStart,    // a broker of a cluster opens it at its start, so a log directory may be new
    kUnknown,  // the same in a data directory that is new or from a snapshot
  };
  void NoteOpened(const Partition& partition, const PartitionImage& image, Origin origin) {
    if (!partition.config->remote_storage) return;
    const engine::LogOffsets log = partition.log->offsets();
    // The only replica has fsynced all that it has uploaded, but its adoption may have been
    // interrupted.
    const auto is_unfinished = [&log](const engine::ActiveProducer& producer) {
      const Offset first = producer.current_txn_start_offset;
      return first != kNoOffset && std::max(first, log.log_start) < log.tiered_end;
    };
    const bool may_lack =
        image.replicas.size() == 1 && log.tiered_end != kNoOffset
            ? std::ranges::any_of(engine::CachedProducers(*partition.log), is_unfinished)
            : partition.log->health().records_lost_at_end > 0 ||
                  (origin == Origin::kStart && log.log_end == Offset(0));
    if (may_lack || origin == Origin::kUnknown) doubted_.insert(KeyOf(partition));
  }

  void Forget(const Uuid& topic_id, PartitionId partition) {
    doubted_.erase({topic_id, partition});
  }

  // `before`: its previous entry in the table, if that led.
  bool HoldsBack(const Partition& partition, const PartitionImage& image, const Partition* before,
                 BrokerId self) {
    const Key key = KeyOf(partition);
    if (!partition.leads) {
      if (image.leader < BrokerId(0)) return false;
      // A reassignment elects a replica in the very change that adds it to the ISR.
      const bool is_behind = !image.IsInSync(self) &&
                             std::ranges::count(image.adding_replicas, self) == 0 &&
                             std::ranges::count(image.eligible_leader_replicas, self) == 0;
      if (image.IsInSync(self)) doubted_.erase(key);
      if (is_behind && partition.config->remote_storage) doubted_.insert(key);
      return false;
    }
    const bool goes_on = before != nullptr && image.leader_epoch <= before->leader_epoch + 1;
    // The only replica never reports the end of a recovery.
    const bool is_unclean = image.is_recovering && image.replicas.size() > 1;
    if (!goes_on && is_unclean) doubted_.insert(key);
    const bool may_lack = (partition.config->remote_storage && doubted_.contains(key)) ||
                          (partition.config->has_remote_source && !goes_on);
    if (may_lack && !partition.log->CheckAgainstTier(image.leader_epoch)) {
      return true;
    }
    doubted_.erase(key);
    return false;
  }

 private:
  using Key = std::pair<Uuid, PartitionId>;
  static Key KeyOf(const Partition& one) { return {one.topic_id, one.tp.partition}; }

  std::set<Key> doubted_;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// PromotionGate holds new writes to a mirror partition back during the last step of a promotion,
// until those in flight are copied. They would otherwise fail, and be overtaken by local appends.
// Threads: any.
class PromotionGate {
 public:
  // A write that is in flight for as long as this lives.
  class Pass {
   public:
    Pass(PromotionGate& gate, const Partition& mirror);
    ~Pass();
    Pass(const Pass&) = delete;
    Pass& operator=(const Pass&) = delete;

    void OnStored(Offset end);  // by upstream

   private:
    PromotionGate& gate_;
    const std::pair<Uuid, PartitionId> key_;
  };

  // Null while writes are held.
  std::shared_ptr<Pass> Enter(const Partition& mirror, TimePoint now) EXCLUDES(mutex_);
  // True if the local log has all writes that were passed through.
  bool Hold(const Partition& mirror, TimePoint until) EXCLUDES(mutex_);
  // Forgets the partitions that are not among these mirrors.
  void SetLedPartitions(const std::vector<PartitionPtr>& led) EXCLUDES(mutex_);

 private:
  struct State {
    std::size_t in_flight = 0;
    Offset stored_end{0};  // also of writes whose clients do not wait for the copy
    TimePoint held_until;
  };

  Mutex mutex_;
  std::map<std::pair<Uuid, PartitionId>, State> partitions_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server

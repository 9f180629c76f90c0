// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/testing/replication/broker.h"

namespace gneiss::server::replication_simulation {

// Faults strikes until the world is ending. Each seed leaves out some kinds, so that the others
// meet more often than in an even mix.
class Faults {
 public:
  explicit Faults(World& world);

 private:
  enum class Kind {
    kElection,
    kFencing,
    kDiskStall,
    kFullDisk,
    kPause,
    kCutLink,
    kShutdown,
    kKill,
    kPowerCut,
    kHole,
    kBadBlock,
    kFoundWrong,
    kDeleteRecords,
  };

  void ScheduleNext();
  void Strike(Kind kind, Broker& broker);
  bool MayCrash(bool loses_records);
  void Crash(Broker& broker, Shutdown how);
  void DeleteRecords(Broker& broker);

  World& world_;
  const int interval_ms_;
  std::vector<Kind> kinds_{Kind::kElection};
  // Since all replicas were last intact and in the ISR.
  bool has_crashed_ = false, has_lost_records_ = false;
  bool has_wrong_replica_ = false;
};

}  // namespace gneiss::server::replication_simulation

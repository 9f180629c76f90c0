// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication/faults.h"

#include <algorithm>
#include <utility>

namespace gneiss::server::replication_simulation {

Faults::Faults(World& world) : world_(world), interval_ms_(world.time.Pick(150, 800)) {
  Scheduler& time = world_.time;
  const auto odds = [&time](int least) { return time.OneIn(2) ? 0 : time.Pick(least, 4 * least); };
  world_.odds = {.write = odds(20),
                 .sync = odds(2),
                 .read = odds(15),
                 .thread = odds(50),
                 .message = odds(40),
                 .metadata = odds(8),
                 .lost_message = odds(80),
                 .full_disk = odds(40)};
  for (int i = 0; i <= std::to_underlying(Kind::kDeleteRecords); ++i) {
    const Kind kind{i};
    const bool is_damage = kind >= Kind::kHole && kind <= Kind::kFoundWrong;
    if (time.OneIn(2) && (!is_damage || world_.controller.has_lost_replicas()))
      kinds_.push_back(kind);
  }
  ScheduleNext();
}

void Faults::ScheduleNext() {
  world_.time.After(world_.time.UpTo(interval_ms_), [this] {
    if (world_.is_ending) return;
    ScheduleNext();
    Broker& broker = world_.LikelyLeader(2);
    if (!broker.is_up()) return;
    Strike(kinds_[world_.time.Pick(0UZ, kinds_.size() - 1)], broker);
    broker.process().after_task();
  });
}

void Faults::Strike(Kind kind, Broker& broker) {
  Scheduler& time = world_.time;
  world_.Trace("fault", std::to_underlying(kind), "at broker", broker.id());
  switch (kind) {
    case Kind::kElection:
      return world_.controller.Elect(time.Pick(0, kBrokers - 1));
    case Kind::kFencing:
      return world_.controller.Fence(broker.id());
    case Kind::kDiskStall:
      return broker.disk().Stall(world_.Stall());
    case Kind::kFullDisk:
      return broker.disk().Fill();
    case Kind::kPause:
      broker.process().paused_until = time.Now() + world_.Stall();
      return;
    case Kind::kCutLink: {
      const int peer = time.Pick(0, kClients);
      world_.CutUntil(broker.id(), peer) = time.Now() + world_.Stall();
      return;
    }
    case Kind::kShutdown:
      return broker.Stop(Shutdown::kControlled);
    case Kind::kKill:
      return Crash(broker, Shutdown::kKill);
    case Kind::kPowerCut:
      return Crash(broker, Shutdown::kPowerCut);
    case Kind::kHole:
      return Crash(broker, Shutdown::kDamage);
    case Kind::kBadBlock:
      if (MayCrash(true)) broker.disk().DamageAt(broker.log().offsets().high_watermark);
      return;
    case Kind::kFoundWrong:
      if (!std::exchange(has_wrong_replica_, true)) broker.MarkWrong();
      return;
    case Kind::kDeleteRecords:
      return DeleteRecords(broker);
  }
}

// The controllers cannot tell a kill from a power cut. So any number may be killed, but one that
// loses records has to be the only one without a clean shutdown until all are in the ISR again.
bool Faults::MayCrash(bool loses_records) {
  const auto is_intact = [](const Broker* one) {
    return one->is_up() && !one->plan().needs_repair();
  };
  if (world_.controller.now().partition.isr.size() == kBrokers &&
      std::ranges::all_of(world_.brokers, is_intact))
    has_crashed_ = has_lost_records_ = false;
  if (has_lost_records_ || (loses_records && (has_crashed_ || world_.controller.min_isr() == 1)))
    return false;
  has_crashed_ = true;
  has_lost_records_ = loses_records;
  return true;
}

void Faults::Crash(Broker& broker, Shutdown how) {
  if (!MayCrash(how == Shutdown::kDamage ||
                (how == Shutdown::kPowerCut && !world_.syncs_each_batch)))
    return;
  broker.Stop(how);
  // Controllers that elect the longest log survive the end of all others along with it.
  if ((has_lost_records_ && !world_.controller.elects_longest_log()) || !world_.time.OneIn(3))
    return;
  for (Broker* const other : world_.brokers) {
    if (other->is_up()) other->Stop(has_lost_records_ ? Shutdown::kKill : how);
  }
}

void Faults::DeleteRecords(Broker& broker) {
  if (broker.led() == nullptr) return;
  const engine::LogOffsets own = broker.log().offsets();
  const Offset to =
      world_.time.OneIn(3)
          ? own.high_watermark
          : Offset(world_.time.Pick(own.log_start.value(), own.high_watermark.value()));
  world_.Trace("records are deleted below", to);
  world_.oracle.NoteDeleted(to);
  broker.log().AdvanceLogStart(to, [](const Result<Offset>&) {});
}

}  // namespace gneiss::server::replication_simulation

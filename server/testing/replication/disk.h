// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>

#include "server/testing/replication/world.h"

namespace gneiss::server::replication_simulation {

enum class Shutdown { kControlled, kKill, kPowerCut, kDamage };

// Disk is a broker's store, and the threads that wait for it. It outlives the process.
class Disk {
 public:
  Disk(World& world, Process& process) : world_(world), process_(process) {}
  ~Disk() { store_->Crash(0); }  // the commits own their log

  const std::shared_ptr<testing::SteppedLog>& log() const { return log_; }  // null: closed
  void Open();
  void Close(Shutdown how);
  void Replace();  // by an empty log

  // Schedules what the log has left to do.
  void Wake();
  // Completes a commit now, as if by another thread, unless that is the caller.
  void Overtake();
  bool is_idle() const {
    return store_->is_writable() && !store_->has_commits() && !log_->is_truncating();
  }
  // As LogEndWriter, whose store is fsynced on its own.
  void SaveOffsets() { saved_ = log_->offsets(); }

  void Stall(milliseconds time) { stalled_until_ = world_.time.Now() + time; }
  void Fill();
  // Reads from there on fail until Patch.
  void DamageAt(Offset offset);
  void Patch();

 private:
  void Schedule(int stall_odds, Task step);
  void Write();
  void Complete();
  Status Read(Offset from);
  void MakeHole();

  World& world_;
  Process& process_;
  std::shared_ptr<testing::MemoryStore> store_ = std::make_shared<testing::MemoryStore>();
  std::shared_ptr<testing::SteppedLog> log_;
  engine::LogOffsets saved_{};
  TimePoint stalled_until_{};
  std::optional<Offset> unreadable_from_;
  bool is_writing_ahead_ = false;
  bool is_writing_ = false, is_completing_ = false, is_truncating_ = false, is_reading_ = false;
};

}  // namespace gneiss::server::replication_simulation

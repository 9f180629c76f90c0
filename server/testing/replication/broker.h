// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>

#include "server/replica/fetch/fetch_pass.h"
#include "server/replica/health/replica_plan.h"
#include "server/testing/replication/disk.h"
#include "server/testing/replication/fetcher.h"
#include "server/testing/replication/world.h"

namespace gneiss::server::replication_simulation {

// Broker connects the real parts of a replica, as the partition table, the handlers and the
// background threads do.
class Broker {
 public:
  Broker(World& world, int id);

  int id() const { return id_; }
  std::int64_t epoch() const { return epoch_; }  // of its registration
  bool is_up() const { return disk_.log() != nullptr; }
  Process& process() { return process_; }
  Disk& disk() { return disk_; }
  testing::SteppedLog& log() const { return *disk_.log(); }
  const testing::SimulatedImage& image() const { return image_; }
  const PartitionPtr& partition() const { return partition_; }  // null: it has no role
  PartitionPtr led() const {
    return partition_ != nullptr && partition_->leads ? partition_ : nullptr;
  }
  ReplicaPlan plan() const;
  TimePoint last_heartbeat() const { return last_heartbeat_; }
  Offset loaded_end() const { return loaded_end_; }
  // All is written, committed and responded to, and nothing is damaged.
  bool is_settled() const;

  // Runs `task` on another thread of this process.
  void Post(Task task) {
    world_.time.After(world_.Delay(world_.odds.thread), std::move(task), &process_);
  }
  void FetchMetadata();
  void Stop(Shutdown how);  // it starts again by itself
  void MarkWrong();

  // The oracle checks each response.
  void Append(const records::ValidatedBatch& batch, const engine::AppendTerms& terms,
              engine::AppendDone done);
  // Nothing: the process has ended during the read.
  std::optional<FetchedPartition> Read(const PartitionPtr& partition, const FetchTarget& target,
                                       FetchLimits limits);

 private:
  void Start();
  void BeginIncarnation();
  void Tick();
  void Repair();
  void ApplyImage();
  void TakeRole(bool leads);
  void Propose(const std::shared_ptr<ReplicaSet>& replicas);
  void Observe();
  void CheckResponse(Oracle::BatchId id, engine::Acks acks, const engine::AppendResult& result);

  World& world_;
  const int id_;
  const std::shared_ptr<TopicConfig> config_ = std::make_shared<TopicConfig>();
  const std::shared_ptr<bool> exists_ = std::make_shared<bool>();  // a controller may outlive it
  Process process_;
  Disk disk_{world_, process_};
  Fetcher fetcher_{world_, *this};
  std::int64_t epoch_;
  std::optional<std::int64_t> clean_shutdown_epoch_;
  TimePoint last_heartbeat_ = world_.time.Now();
  bool is_wrong_on_disk_ = false;

  std::size_t applied_images_ = 0;
  bool is_applying_ = false;
  testing::SimulatedImage image_;
  PartitionPtr partition_;
  bool does_log_lead_ = false;
  int failed_repairs_ = 0;

  // For the oracle.
  engine::LogOffsets observed_{};
  Offset loaded_end_;
  Offset last_acknowledged_;
  int pending_appends_ = 0;
};

}  // namespace gneiss::server::replication_simulation

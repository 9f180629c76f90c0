// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/cluster/quorum/controller_term.h"
#include "server/cluster/raft/raft_listener.h"

namespace gneiss::server {

// ControllerCore is the state machine of a voter: it replays the log into metadata images, and has
// a ControllerTerm while the voter leads. It has no thread, timer or socket.
// Threads: the voter's, except stats().
class ControllerCore : public RaftListener {
 public:
  // The references outlive the core.
  struct Parts {
    const BrokerConfig& config;  // has `quorum` and `controller`
    RaftVoter& voter;
    const Clock& clock;
    Prober prober;
    // Runs a task soon. The batches that commit until then share one image.
    std::function<void(std::move_only_function<void()>)> defer;
    // Gets each image before any response that depends on it.
    std::function<void(const MetadataImagePtr&)> publish;
    std::uint64_t seed = 0;                                 // for replica placement
    std::size_t batch_records_max = kRecordsPerRequestMax;  // of a change that may be split
  };
  explicit ControllerCore(Parts parts);

  // As Controller::Serve. `done` is called when all records that the plan has seen or made are
  // committed, or after an error. It must not call the core.
  void Serve(ControllerCall call, Resume done);
  // The same with a given plan, which fills in the response.
  using Planner = std::function<std::vector<MetadataRecord>(ControllerTerm&)>;
  void Execute(ControllerCall call, const Planner& plan, Batching batching, Resume done);

  const MetadataImagePtr& image() const { return image_; }  // the last one published
  ControllerStats stats() const EXCLUDES(mutex_);           // as of the last tick

  Status OnSnapshot(const RaftSnapshot& snapshot) override;
  Status OnCommit(const RaftBatch& batch) override;
  void OnLeaderChange(const RaftLeader& leader) override;
  Status WriteSnapshot(SnapshotBuilder& snapshot) override;
  void OnTick() override;

 private:
  static Refusal RefusalOf(const Error& error);
  Status Prepare();
  void PublishSoon();
  void Publish();
  void PublishStats() EXCLUDES(mutex_);

  const Parts parts_;
  MetadataFold committed_;
  MetadataImagePtr image_;
  bool has_unpublished_ = false;
  TickTime now_{0};
  BrokerId last_leader_{-1};
  BrokerProbes probes_;
  ControllerStats stats_;
  std::unique_ptr<ControllerTerm> term_;  // null on a standby controller

  mutable Mutex mutex_;
  ControllerStats published_stats_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server

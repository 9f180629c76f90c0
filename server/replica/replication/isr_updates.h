// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "protocol/messages/alter_partition.h"
#include "server/net/client/controller_channel.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

// IsrUpdates asks the controller for new sets of in-sync replicas (AlterPartition), for all
// partitions that have one to propose at once. What gets no answer is asked for again.
// Threads: any; the calls are made on a thread of its own.
class IsrUpdates {
 public:
  struct Self {
    BrokerId id{-1};
    std::function<std::int64_t()> broker_epoch;  // of our registration, as it is by then
  };

  // `quorum` outlives it.
  IsrUpdates(ActiveController& quorum, PeerOptions peer, Self self);
  ~IsrUpdates();
  IsrUpdates(const IsrUpdates&) = delete;
  IsrUpdates& operator=(const IsrUpdates&) = delete;

  // Takes what the set proposes to the controller. Does not wait.
  void Add(std::shared_ptr<ReplicaSet> set) EXCLUDES(mutex_);
  // Ends the call under way; nothing is asked from then on.
  void Stop() EXCLUDES(mutex_);

  struct Figures {
    std::uint64_t expands = 0;
    std::uint64_t shrinks = 0;
    std::uint64_t refused = 0;
  };
  Figures figures() const;

 private:
  using Request = protocol::AlterPartitionRequest;
  using Response = protocol::AlterPartitionResponse;
  struct Asked {
    std::shared_ptr<ReplicaSet> set;
    IsrProposal proposal;
  };

  void Run();
  // Waits for sets with proposals; none when it is to stop.
  std::vector<std::shared_ptr<ReplicaSet>> Take() EXCLUDES(mutex_);
  Request MakeRequest(const std::vector<Asked>& asked) const;
  // False: some have to be asked for again.
  bool Ask(const std::vector<Asked>& asked);
  void TakeAnswers(const std::vector<Asked>& asked, const Response& response);
  void Count(const IsrAnswer& answer, int growth);

  const Self self_;
  ControllerChannel channel_;
  std::atomic<std::uint64_t> expands_ = 0;
  std::atomic<std::uint64_t> shrinks_ = 0;
  std::atomic<std::uint64_t> refused_ = 0;
  Mutex mutex_;
  std::vector<std::shared_ptr<ReplicaSet>> waiting_ GUARDED_BY(mutex_);
  Worker worker_{"isr-updates"};
};

}  // namespace gneiss::server

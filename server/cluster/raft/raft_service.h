// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/api/quorum_store.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"
#include "server/cluster/raft/raft_voter.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

class RaftLinks;

// RaftService runs a RaftVoter: it owns the thread, the timers and the connections to the other
// controllers, and logs what the voter waits for.
// Threads: any, except where stated.
class RaftService {
 public:
  using Task = std::move_only_function<void()>;
  // Called once, on the voter's thread, with a sentence for an operator. The process should exit.
  using FailureHandler = std::function<void(const Error&)>;

  RaftService(RaftOptions options, std::unique_ptr<engine::QuorumStore> store,
              PeerOptions peer_options, FailureHandler on_failure);
  ~RaftService();

  // Use it only in tasks and in the listener's functions.
  RaftVoter& voter() { return voter_; }

  // Replays the store into `listener` on the calling thread, then starts the voter's thread. Does
  // not wait for other nodes. `listener` must live until Stop.
  Status Start(RaftListener& listener) EXCLUDES(mutex_);
  // Transfers leadership, for which it waits up to a second, and joins the threads. Call it while
  // the controller listener still serves, and not from a task. Idempotent.
  void Stop() EXCLUDES(mutex_);

  // Tasks run one at a time and in order; the appends of a group of tasks share one fsync. Every
  // task runs: after Stop on a posting thread, where it finds a voter that does not lead.
  void Post(Task task) EXCLUDES(mutex_);

  // Any request that RaftVoter::Handle takes.
  template <class Request, class Responder>
  void Handle(Request request, Responder respond) {
    Post([this, posted = std::move(request), responder = std::move(respond)]() mutable {
      voter_.Handle(std::move(posted), std::move(responder));
    });
  }

  // As of the last group of tasks; not ready if the voter's thread has been blocked since.
  RaftStatus status() const EXCLUDES(mutex_);

 private:
  enum class Phase { kNew, kRunning, kStopping, kStopped };

  void Run() EXCLUDES(mutex_);
  Phase RunTasks(TimePoint wait_until) EXCLUDES(mutex_);
  void RunLateTasks() EXCLUDES(mutex_);
  void PublishStatus() EXCLUDES(mutex_);

  mutable Mutex mutex_;
  CondVar posted_;  // not the worker's Wait: leadership is transferred during the stop
  std::vector<Task> tasks_ GUARDED_BY(mutex_);
  Phase phase_ GUARDED_BY(mutex_) = Phase::kNew;
  bool runs_late_tasks_ GUARDED_BY(mutex_) = false;
  RaftStatus status_ GUARDED_BY(mutex_);
  TimePoint status_time_ GUARDED_BY(mutex_);

  FailureHandler on_failure_;
  TimePoint next_waiting_log_;
  std::unique_ptr<engine::QuorumStore> store_;
  const std::unique_ptr<RaftLinks> links_;
  RaftVoter voter_;
  Worker worker_{"raft"};
};

}  // namespace gneiss::server

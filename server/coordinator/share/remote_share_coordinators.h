// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "protocol/base/mutex.h"
#include "server/cluster/member/peer_calls.h"
#include "server/coordinator/share/state/share_persister.h"

namespace gneiss::server {

// RemoteShareCoordinators sends APIs 83 to 87 to other brokers, one request at a time to each. A
// request takes along all that is queued for the same API and group; BatchedCalls does not fit,
// since these APIs name one group. Threads: any.
class RemoteShareCoordinators {
 public:
  // `peers` is stopped before this is destroyed.
  explicit RemoteShareCoordinators(PeerCalls& peers) : peers_(peers) {}

  // Does not retry. A network error is reported as kCoordinatorNotAvailable.
  void Submit(BrokerId coordinator, ShareStateRequest request, SharePersister::Done done)
      EXCLUDES(mutex_);

 private:
  struct Call {
    ShareStateRequest request;
    SharePersister::Done done;
  };
  using Batch = std::map<SharePartitionKey, Call>;

  Batch TakeBatch(BrokerId coordinator) EXCLUDES(mutex_);
  void SendNext(BrokerId coordinator) EXCLUDES(mutex_);
  template <class Request, class Response>
  void Send(BrokerId coordinator, Batch batch);
  // Completes the calls that the response names, and removes them from the batch.
  template <class Response>
  static void Complete(const Response& response, Batch& batch);
  void FailQueued(BrokerId coordinator, const Error& error) EXCLUDES(mutex_);

  PeerCalls& peers_;
  Mutex mutex_;
  // A broker has an entry while a request to it is in flight.
  std::map<BrokerId, std::deque<Call>> queues_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server

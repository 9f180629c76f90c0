// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "protocol/base/mutex.h"
#include "server/cluster/member/peer_calls.h"
#include "server/coordinator/share/state/share_persister.h"

namespace gneiss::server {

// RemoteShareCoordinators sends APIs 83 to 87 to other brokers, one request at a time to each. A
// request takes along all that is queued for the same API, so that it shares an fsync. Kafka's
// APIs name one group: the others go into a tagged field, and are sent again if the response lacks
// it. Threads: any.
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
    std::uint64_t number;  // in the order of Submit
  };
  using Batch = std::map<SharePartitionKey, Call>;

  Batch TakeBatch(BrokerId coordinator) EXCLUDES(mutex_);
  void SendNext(BrokerId coordinator) EXCLUDES(mutex_);
  template <class Request, class Response>
  void Send(BrokerId coordinator, Batch batch);
  // Completes the calls that the results name, and removes them from the batch.
  template <class Results>
  static void Complete(const std::string& group_id, const Results& results, Batch& batch);
  // Moves the calls of all other groups back to their places in the queue.
  void KeepOnly(const std::string& group_id, Batch& batch, BrokerId coordinator) EXCLUDES(mutex_);
  void FailQueued(BrokerId coordinator, const Error& error) EXCLUDES(mutex_);

  PeerCalls& peers_;
  Mutex mutex_;
  std::uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  // A broker has an entry while a request to it is in flight.
  std::map<BrokerId, std::deque<Call>> queues_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server

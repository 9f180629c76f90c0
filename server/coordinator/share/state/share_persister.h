// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <vector>

#include "server/coordinator/share/state/share_state.h"

namespace gneiss::server {

// SharePersister reads and changes the durable state of share partitions. Threads: any.
class SharePersister {
 public:
  using Done = std::move_only_function<void(ShareStateResult)>;
  using AllDone = std::move_only_function<void(std::vector<ShareStateResult>)>;

  virtual ~SharePersister() = default;

  // `done` runs once, on any thread, possibly before Submit returns: call this without locks, and
  // do not block in `done`. Success means committed. Concurrent requests have no defined order.
  // Errors:
  //   kCoordinatorNotAvailable                the change may or may not have been stored
  //   kFencedStateEpoch, kFencedLeaderEpoch   a higher epoch is stored
  //   kInvalidRequest                         a read or write of an uninitialized share partition
  //   kUnknownTopicOrPartition                the coordinator's metadata lacks the partition
  virtual void Submit(ShareStateRequest request, Done done) = 0;

  // The results are in the order of the requests.
  void SubmitAll(std::vector<ShareStateRequest> requests, AllDone done);
};

// Fills in those start offsets of one group's kInitialize requests that are not to wait for the
// first fetch. The callback gets all requests, in order, on any thread.
using ShareStartsResolved = std::move_only_function<void(std::vector<ShareStateRequest>)>;
using ResolveShareStarts = std::function<void(std::vector<ShareStateRequest>, ShareStartsResolved)>;

}  // namespace gneiss::server

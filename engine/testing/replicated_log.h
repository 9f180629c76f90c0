// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <future>
#include <limits>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"

// Logs that follow each other without brokers around them.
namespace gneiss::engine::testing {

// Calls `begin` with a callback, and waits for that.
template <class Begin>
Status WaitFor(Begin begin) {
  std::promise<Status> promise;
  std::future<Status> done = promise.get_future();
  begin([promise = std::move(promise)](Status status) mutable {
    promise.set_value(std::move(status));
  });
  return done.get();
}

// `as`: the epoch in which the log follows.
inline Status TruncateAndWait(PartitionLog& log, LeaderEpoch as, Offset to) {
  return WaitFor([&](PartitionLog::FetchedDone done) { log.Truncate(as, to, std::move(done)); });
}

inline Status RestartAndWait(PartitionLog& log, LeaderEpoch as, Offset log_start) {
  return WaitFor([&](PartitionLog::FetchedDone done) {
    log.TruncateFullyAndStartAt(as, log_start, std::move(done));
  });
}

// Whole batches of `leader` with offsets in [from, to), as they are stored.
inline std::vector<SharedBytes> Fetch(const PartitionLog& leader, Offset from, Offset to) {
  if (from >= to) return {};
  auto view =
      leader.Read(from, {.bytes_max = std::numeric_limits<std::size_t>::max(), .upper_bound = to});
  return view ? view->batches.ToVector() : std::vector<SharedBytes>();
}

// `follower` gets what `leader` has from its end on, up to `to`.
inline Status CatchUp(PartitionLog& follower, const PartitionLog& leader, LeaderEpoch epoch,
                      Offset to) {
  return WaitFor([&](PartitionLog::FetchedDone done) {
    follower.AppendFetched(epoch, Fetch(leader, follower.offsets().log_end, to), std::move(done));
  });
}

}  // namespace gneiss::engine::testing

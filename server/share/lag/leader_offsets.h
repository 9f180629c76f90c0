// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <future>
#include <memory>
#include <vector>

#include "protocol/base/clock.h"
#include "server/share/lag/share_lag.h"

namespace gneiss::server {

struct LeaderOffsetQuery {
  static constexpr TimestampMs kLatest = -1;
  static constexpr TimestampMs kEarliest = -2;
  static constexpr TimestampMs kLastStable = -100;  // kLatest with read_committed

  Uuid topic_id;
  PartitionId partition;
  TimestampMs timestamp = kLatest;  // looking up a real one may block
  // Instead of the timestamp: where this leader epoch ends. -1 if it has not ended.
  LeaderEpoch end_of = kNoLeaderEpoch;
};

// -1: the partition does not exist, or no record is that recent.
using LeaderOffset = std::expected<std::int64_t, protocol::ErrorCode>;
using LeaderOffsetsDone = std::move_only_function<void(std::vector<LeaderOffset>)>;

// ListOffsets at each partition's leader, which may be this broker. `done` gets the results in the
// order of `queries`, on any thread, possibly before this returns.
void ListLeaderOffsets(const ShareLagSources& sources,
                       const std::vector<LeaderOffsetQuery>& queries, LeaderOffsetsDone done);

// Blocks for the results that `start` passes to its callback. Empty at the deadline.
template <class Item, class Start>
std::vector<Item> AwaitResults(TimePoint deadline, Start start) {
  const auto promise = std::make_shared<std::promise<std::vector<Item>>>();
  auto future = promise->get_future();
  start([promise](std::vector<Item> items) { promise->set_value(std::move(items)); });
  if (future.wait_for(deadline - Clock::System().Now()) != std::future_status::ready) return {};
  return future.get();
}

}  // namespace gneiss::server

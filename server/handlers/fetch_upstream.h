// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/net/dispatch/request_context.h"
#include "server/replica/fetch/fetch_pass.h"
#include "server/replica/partitions/copy_source.h"

namespace gneiss::server {

// CopyFetch adapts a consumer's fetch to caches and mirrors, whose logs may hold only a part of
// upstream's. All calls get the same partitions in the same order. Threads: the request's loop.
class CopyFetch {
 public:
  static bool IsCopy(const FetchItem& item) {
    return item.partition != nullptr && item.partition->config->link.IsCopy();
  }

  CopyFetch(RequestContext& ctx, const FetchLimits& limits);

  // Before each pass. The items that the local log must not answer get an error.
  boost::asio::awaitable<void> Prepare(std::span<FetchItem> items);
  // After each pass: answers cache misses from upstream. True if the response should not wait.
  boost::asio::awaitable<bool> ReadMisses(std::span<const FetchItem> items,
                                          std::span<FetchedPartition> answers);
  // When to look again: no log wakes a fetch for what only upstream has.
  TimePoint NextPoll() const;
  // Before the response: replaces the local log's offsets with upstream's, so that a consumer does
  // not take the end of the copy for the end of the partition.
  void Finish(std::span<const FetchItem> items, std::span<FetchedPartition> answers) const;

 private:
  struct State {
    bool is_linked = false;  // else the local log answers alone
    bool is_miss = false;
    Offset listed_end = kNoOffset;  // upstream's high watermark during this request
  };

  void Route(FetchItem& item, State& state) const;
  boost::asio::awaitable<void> ListUnknownEnds(std::span<const FetchItem> items);
  FetchedPartition AnswerFrom(const UpstreamRecords& read, const FetchTarget& target,
                              std::size_t response_bytes) const;
  void FinishOne(const FetchItem& item, const State& state, FetchedPartition& answer) const;

  RequestContext& ctx_;
  const FetchLimits limits_;
  const std::int8_t isolation_level_;
  CopySource* const copies_;   // null: upstream is not asked
  std::vector<State> states_;  // one for each item
};

}  // namespace gneiss::server

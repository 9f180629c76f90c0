// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "server/coordinator/group/group_coordinator.h"
#include "server/net/dispatch/request_context.h"
#include "server/upstream/proxy/offset_lookups.h"
#include "server/upstream/topics/topic_lookup.h"

namespace gneiss::server {

struct UpstreamConfig;

// UpstreamOverlay gives a group its upstream positions in the caches and mirrors that it has not
// committed here. Before Fetch, the Apply functions only note the groups that need them.
// An offset that neither side can tell is an error, or auto.offset.reset would skip records.
// Threads: the request's loop.
class UpstreamOverlay {
 public:
  UpstreamOverlay(RequestContext& ctx, const MetadataImage& image, TopicErrors missing_copies);

  void ApplyToTopic(const std::string& group, FetchedOffsets& fetched);  // partitions of one topic
  void ApplyToAll(const std::string& group, FetchedOffsets& fetched);    // adds partitions, too

  bool is_needed() const { return !needed_.empty(); }
  boost::asio::awaitable<void> Fetch(PositionStability stability);

 private:
  bool Covers(const std::string& group, const FetchedOffsets& fetched) const;
  bool IsCommittedHere(const FetchedOffset& fetched) const;
  bool IsKnownEmpty(const TopicPartition& tp) const;
  bool IsConnected() const;
  std::optional<UpstreamPositions> LastPositions(const std::string& group) const;
  // Null: `fetched` is final. `is_stored`: it may stand if upstream does not answer.
  const UpstreamPositions* Find(const std::string& group, bool is_stored, FetchedOffsets& fetched);
  void Apply(const UpstreamPositions& positions, FetchedOffsets& fetched) const;

  RequestContext& ctx_;
  const MetadataImage& image_;
  const UpstreamConfig* const config_;  // null: upstream is not asked
  const TopicErrors missing_copies_;
  std::chrono::seconds wait_ = kUpstreamLookupWait;
  std::set<std::string> needed_;
  UpstreamGroups groups_;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/error_codes.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "server/cluster/raft/raft_driver.h"

namespace gneiss::server {

// MetadataFeed serves the log to brokers by KRaft's Fetch and FetchSnapshot. It sends committed
// batches only, so a broker never has to truncate.
// Threads: the voter's.
class MetadataFeed {
 public:
  using Observer = protocol::DescribeQuorumResponse::ReplicaState;

  explicit MetadataFeed(const RaftDriver& driver) : driver_(driver) {}

  // The response comes from CompleteFetches, unless the request is invalid.
  void Fetch(protocol::FetchRequest request, RaftResponder<protocol::FetchResponse> respond);
  void CompleteFetches();
  protocol::FetchSnapshotResponse FetchSnapshot(
      const protocol::FetchSnapshotRequest& request) const;
  void Tick();

  // The brokers that have fetched from this leader lately.
  const std::map<std::int32_t, Observer>& observers() const { return observers_; }

 private:
  struct WaitingFetch {
    protocol::FetchRequest request;
    std::int64_t ticks_left;
    RaftResponder<protocol::FetchResponse> respond;
    std::optional<std::uint64_t> awaited_index{};
  };

  protocol::ErrorCode CheckLeader(std::int32_t epoch) const;
  bool AwaitsConfirmation(WaitingFetch& fetch) const;
  // Nothing if it has to wait.
  std::optional<protocol::FetchResponse::PartitionData> Read(const WaitingFetch& fetch) const;
  void NoteObserver(const protocol::FetchRequest& request);

  const RaftDriver& driver_;
  std::vector<WaitingFetch> waiting_;
  std::map<std::int32_t, Observer> observers_;
};

}  // namespace gneiss::server

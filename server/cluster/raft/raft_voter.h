// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "engine/api/quorum_store.h"
#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "protocol/messages/gneiss/raft_exchange.h"
#include "protocol/messages/remove_raft_voter.h"
#include "server/cluster/raft/raft_listener.h"
#include "server/cluster/raft/raft_transport.h"
#include "server/cluster/raft/raft_types.h"

namespace gneiss::server {

// RaftVoter is one controller's part in the quorum, presented as a KRaft log. It is deterministic:
// it has no thread, timer or socket. RaftService drives it in a server, RaftTestCluster in tests.
// Threads: one.
class RaftVoter {
 public:
  // The references outlive the voter. `clock` supplies timestamps and reveals pauses.
  RaftVoter(RaftOptions options, engine::QuorumStore& store, RaftTransport& transport,
            const Clock& clock);
  ~RaftVoter();

  // For the state machine.

  // Queues the records as one atomic batch at log_end_offset() and returns the new log end offset.
  // Never calls the listener. Errors, with nothing appended: kNotLeader; kMessageTooLarge above
  // kRaftBatchBytesMax; kResourceExhausted above kRaftUncommittedBytesMax.
  // REQUIRES: at least one record.
  Result<Offset> Append(std::span<const std::string> records);
  Offset log_end_offset() const;  // on the leader, includes uncommitted appends
  Offset high_watermark() const;
  std::size_t uncommitted_bytes() const;
  RaftLeader leader() const;
  const std::string& cluster_id() const;  // set before the first batch or leader is announced
  RaftStatus status() const;

  // Requests, which the caller has authorized. The response may come at once or later.

  void Handle(protocol::FetchRequest request, RaftResponder<protocol::FetchResponse> respond);
  void Handle(const protocol::FetchSnapshotRequest& request,
              RaftResponder<protocol::FetchSnapshotResponse> respond);
  void Handle(const protocol::DescribeQuorumRequest& request,
              RaftResponder<protocol::DescribeQuorumResponse> respond);
  void Handle(const protocol::AddRaftVoterRequest& request,
              RaftResponder<protocol::AddRaftVoterResponse> respond);
  void Handle(const protocol::RemoveRaftVoterRequest& request,
              RaftResponder<protocol::RemoveRaftVoterResponse> respond);
  void Handle(const protocol::RaftExchangeRequest& request,
              RaftResponder<protocol::RaftExchangeResponse> respond);

  // For the driver.

  // Loads the Raft library and the store, and replays the committed log into `listener`, which
  // must live until Stop. Errors are sentences for an operator.
  Status Start(RaftListener& listener);
  void Tick();      // every kRaftTick
  void FastTick();  // every kRaftFastTick while wants_fast_ticks()
  bool wants_fast_ticks() const;
  void OnResponse(const HostPort& address, const SharedBytes& packet);
  void OnLinkEvent(const HostPort& address, RaftLinkEvent event, std::string detail);
  // Writes, sends and applies. Call it after each group of other calls.
  void Flush();
  // Transfers leadership if another voter can take it, and stands for no further election.
  void BeginShutdown();
  bool is_transferring_leadership() const;
  // Resigns and completes all waiting requests. Later requests get errors at once.
  void Stop();
  // Why the voter has stopped by itself.
  const std::optional<Error>& failure() const;

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gneiss::server

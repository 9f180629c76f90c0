// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/error_codes.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/remove_raft_voter.h"
#include "server/cluster/raft/raft_driver.h"

namespace gneiss::server {

// VoterChanges is the leader's care of the membership, one member at a time. Every controller that
// it can reach becomes a learner. One that should vote is promoted when it has caught up, after its
// node's previous directory was removed.
// Threads: the voter's.
class VoterChanges {
 public:
  struct Outcome {
    protocol::ErrorCode code = protocol::ErrorCode::kNone;
    std::optional<std::string> message{};
  };

  explicit VoterChanges(RaftDriver& driver) : driver_(driver) {}

  void Add(const protocol::AddRaftVoterRequest& request, RaftResponder<Outcome> respond);
  void Remove(const protocol::RemoveRaftVoterRequest& request, RaftResponder<Outcome> respond);
  void Tick();
  // Completes the open request if it can. Returns whether a change was queued.
  bool Advance();

  // When the member last had all committed entries; kNoTimestamp if not under this leader.
  TimestampMs CaughtUpTimestampOf(RaftId id) const;

 private:
  struct Request {
    bool adds;
    std::int32_t node_id;
    Uuid directory_id;  // zero: any
    std::int64_t ticks_left;
    RaftResponder<Outcome> respond;
  };

  const RaftMembership& membership() const { return driver_.replica()->membership(); }
  std::optional<Outcome> CheckRequest(const std::optional<std::string>& cluster_id,
                                      std::int32_t node_id) const;
  std::optional<Outcome> OutcomeOfRequest() const;
  bool HasMajorityWithout(std::int32_t node_id) const;
  void NoteAutoJoins(const RaftMembership& next);
  bool IsCaughtUp(RaftId id) const;
  bool IsAbandoned(const RaftMember& learner) const;
  std::optional<RaftMembership> NextMembership() const;
  std::optional<RaftMembership> NextStepFor(const RaftSender& peer) const;

  RaftDriver& driver_;
  std::optional<Request> request_;
  std::set<std::int32_t> auto_joined_;  // node ids, until a request names them
  std::int64_t ticks_as_leader_ = 0;
  std::uint64_t index_at_last_tick_ = 0;
  std::map<RaftId, TimestampMs> caught_up_;
};

}  // namespace gneiss::server

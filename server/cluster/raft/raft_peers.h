// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/messages/gneiss/raft_packet.h"
#include "server/cluster/raft/membership.h"
#include "server/cluster/raft/raft_transport.h"
#include "server/cluster/raft/raft_types.h"

namespace gneiss::server {

using protocol::RaftPacket;
using RaftSender = RaftPacket::Sender;

// The connection to one address.
struct RaftLinkState {
  HostPort address{};
  bool is_connected = false;
  bool is_refusing = false;
  bool has_failed = false;                  // the latest connection, or attempt
  std::optional<std::int64_t> closed_at{};  // the tick; until the peer shows that it is alive
  std::string problem = "not connected yet";
  std::optional<RaftSender> responder{};       // of the latest response, while that is recent
  std::int64_t responded_at = 0;               // at first, when the link was added
  std::optional<RaftSender> last_responder{};  // however old
  std::int64_t suspect_ticks = 0;              // for how long it may have led to the wrong node
};

// A controller of this quorum that was heard from, in a request or a response.
struct RaftPeer {
  RaftSender sender{};
  std::int64_t heard_at = 0;
  TimestampMs heard_timestamp = kNoTimestamp;
};

// RaftPeers knows where the other controllers are and what they said last. Time is in ticks.
// Threads: the voter's.
class RaftPeers {
 public:
  explicit RaftPeers(const RaftOptions& options) : options_(options) {}

  void Tick();
  void NoteLinkEvent(const HostPort& address, RaftLinkEvent event, std::string detail);
  void NoteResponse(const HostPort& address, const RaftSender& sender);
  void NoteHeard(const RaftSender& sender, TimestampMs timestamp);
  // Returns the addresses to stay connected to, if they have changed.
  std::optional<std::vector<HostPort>> UpdateLinks(const RaftMembership& membership);

  // The connections that are due to be replaced, because a stale name may have led them to another
  // node or quorum. Call it once a tick.
  std::vector<HostPort> TakeSuspectLinks(const Uuid& quorum_id);
  // The other voters that have not responded at their addresses for so long.
  std::vector<std::int32_t> UnreachableVoters(std::int64_t ticks) const;

  // From the settings, else as the node has advertised it, else from the log. Port 0: unknown.
  HostPort AddressOf(RaftId id) const;
  HostPort own_address() const;
  // Null if there is none.
  const RaftLinkState* FindLink(const HostPort& address) const;
  const RaftLinkState* LinkTo(RaftId id) const { return FindLink(AddressOf(id)); }
  const RaftPeer* Find(RaftId id) const;
  std::optional<std::int64_t> SilenceOf(RaftId id) const;
  bool IsRecent(const RaftPeer& peer) const;
  // This very directory has recently responded at its address.
  bool IsReachable(RaftId id) const;

  const std::vector<RaftLinkState>& links() const { return links_; }
  const std::map<RaftId, RaftPeer>& heard() const { return heard_; }

 private:
  RaftLinkState* FindMutableLink(const HostPort& address);
  std::vector<HostPort> WantedAddresses() const;
  bool IsSuspect(const RaftLinkState& link, const Uuid& quorum_id) const;
  bool UsesOtherListener(const RaftSender& sender) const;
  HostPort AddressOfSender(const RaftSender& sender) const;

  const RaftOptions& options_;
  std::int64_t now_ = 0;
  RaftMembership membership_;
  std::vector<RaftLinkState> links_;
  std::map<RaftId, RaftPeer> heard_;
  std::optional<HostPort> own_bootstrap_address_;
};

}  // namespace gneiss::server

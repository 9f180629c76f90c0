// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/quorum_probe.h"

#include "protocol/error_codes.h"
#include "protocol/messages/gneiss/raft_exchange.h"
#include "protocol/messages/gneiss/raft_packet.h"
#include "server/cluster/raft/raft_codec.h"

namespace gneiss::server {

Result<QuorumProbe> ProbeQuorum(const HostPort& address, const PeerOptions& options) {
  GNEISS_ASSIGN_OR_RETURN(const auto connection, PeerConnection::Open(address, options));
  const protocol::RaftExchangeRequest request{.packets = {}, .wants_checkpoint = true};
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          connection->Call<protocol::RaftExchangeResponse>(request));
  if (response.error_code != 0) {
    return Fail(Errc::kInvalidArgument,
                std::string(ToString(protocol::ErrorCodeFromWire(response.error_code))));
  }
  GNEISS_ASSIGN_OR_RETURN(const auto packet, DecodeRaftData<protocol::RaftPacket>(response.packet));
  return QuorumProbe{.node_id = BrokerId(packet.sender.node_id),
                     .has_quorum = packet.sender.is_attached,
                     .cluster_id = packet.sender.cluster_id,
                     .leader = BrokerId(packet.sender.leader_id),
                     .checkpoint = {Offset(response.checkpoint_offset), response.checkpoint}};
}

}  // namespace gneiss::server

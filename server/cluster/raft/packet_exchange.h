// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "server/cluster/raft/raft_peers.h"
#include "server/cluster/raft/raft_replica.h"

namespace gneiss::server {

// PacketExchange translates between a replica and packets. It sends a snapshot in chunks, each
// after the previous one was acknowledged, and gives the library only a complete, verified one.
// Threads: the voter's.
class PacketExchange {
 public:
  PacketExchange(RaftReplica& replica, std::size_t chunk_bytes)
      : replica_(replica), chunk_bytes_(chunk_bytes) {}

  // Errors: the replica's. REQUIRES: the sender belongs to this quorum.
  Status Receive(const RaftPacket& packet);
  void Tick();
  void OnUnreachable(RaftId id);
  // By recipient, without a sender yet. REQUIRES: the replica was just flushed.
  std::map<RaftId, RaftPacket> TakePackets();

 private:
  struct Upload {
    engine::QuorumSnapshot snapshot{};
    std::uint64_t term = 0;
    std::size_t sent_bytes = 0;
    int idle_ticks = 0;
  };
  struct Download {
    RaftId from = 0;
    SharedBytes metadata{};
    std::string data{};
    int idle_ticks = 0;
  };

  void SendChunk(RaftId to, Upload& upload);
  void OnAcknowledged(RaftId from, std::int64_t position);
  void EndUpload(RaftId to, SnapshotOutcome outcome);
  Status ReceiveChunk(RaftId from, const RaftPacket::SnapshotChunk& chunk);

  RaftReplica& replica_;
  const std::size_t chunk_bytes_;
  std::map<RaftId, RaftPacket> packets_;
  std::map<RaftId, Upload> uploads_;
  std::optional<Download> download_;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/base/uuid.h"
#include "server/base/host_port.h"

namespace gneiss::server {

inline constexpr std::chrono::milliseconds kRaftTick{100};
inline constexpr std::chrono::milliseconds kRaftFastTick{20};
// As in KRaft: Java brokers read no larger batch.
inline constexpr std::size_t kRaftBatchBytesMax = 8 << 20;
inline constexpr std::size_t kRaftUncommittedBytesMax = 64 << 20;

// Called exactly once.
template <class Response>
using RaftResponder = std::move_only_function<void(Response)>;

struct RaftOptions {
  BrokerId node_id{-1};
  // This node's advertised controller listener. Its entry in `voters` takes precedence.
  HostPort address{};
  std::string listener_name = "CONTROLLER";
  // controller.quorum.voters, or the initial controllers: the initial voter set. These addresses
  // override those in the log. A leader also adds a node that is listed here as a voter, unless
  // RemoveRaftVoter has removed it. Other controllers follow as observers.
  std::map<BrokerId, HostPort> voters{};
  // The directory ids of the initial controllers. A voter draws its own, so that it is another one
  // after the loss of its disk. Voter changes take these as names for the node's present one.
  std::map<BrokerId, Uuid> initial_directory_ids{};
  // controller.quorum.bootstrap.servers. If `voters` is empty, the nodes at these addresses are the
  // initial voter set, and count as listed there unless `joins_as_observer`.
  std::vector<HostPort> bootstrap_servers{};
  bool joins_as_observer = false;  // gneiss.initial.controllers=none
  bool auto_join = false;          // controller.quorum.auto.join.enable
  std::string cluster_id{};        // the expected one; empty: any
  // False if this node has data of a cluster: with an empty store it only joins an existing quorum.
  bool may_bootstrap = true;
  std::chrono::milliseconds election_timeout{1000};  // randomized, up to twice as much
  std::size_t snapshot_interval_bytes = 4 << 20;
  std::size_t snapshot_chunk_bytes = 1 << 20;
  std::function<Uuid()> new_directory_id = Uuid::Random;
};

// Record batches in the format of Kafka's END-EPOCH.checkpoint files.
struct RaftSnapshot {
  Offset end_offset{0};
  LeaderEpoch epoch{0};  // of the last record that it covers
  SharedBytes data{};    // empty if end_offset is 0
};

// One committed record batch.
struct RaftBatch {
  Offset base_offset{0};
  Offset end_offset{0};  // exclusive
  LeaderEpoch epoch{0};
  SharedBytes data{};
};

struct RaftEpochEnd {
  LeaderEpoch epoch{0};
  Offset end_offset{0};
};

struct RaftLeader {
  BrokerId id{-1};  // -1: unknown. This node's own id only while is_self.
  LeaderEpoch epoch{0};
  bool is_self = false;  // this node leads, and has applied all that earlier leaders committed
  bool operator==(const RaftLeader&) const = default;
};

// A controller as this node sees it.
struct RaftNodeStatus {
  BrokerId id{-1};
  Uuid directory_id{};
  HostPort address{};
  bool is_voter = false;
  // Since its last message, counted in ticks. Followers hear regularly only from the leader.
  std::optional<std::chrono::milliseconds> silence{};
  // The latest connection attempt was refused, and nothing was heard from it since.
  bool is_refusing = false;
  // It closed or reset an established connection; no new one was made and nothing heard since.
  bool has_closed = false;
};

enum class RaftRole : std::uint8_t {
  kUnattached,  // bootstrapping, or looking for the quorum
  kObserver,    // replicates without a vote
  kFollower,
  kCandidate,
  kLeader,
  kOffline,  // cannot write, has failed, or is stopped
};

struct RaftStatus {
  RaftRole role = RaftRole::kUnattached;
  std::string cluster_id{};  // empty while unattached
  Uuid directory_id{};
  RaftLeader leader{};
  Offset high_watermark{0};
  Offset log_end_offset{0};
  Offset snapshot_end_offset{0};
  std::size_t snapshot_bytes = 0;
  std::uint64_t leader_changes = 0;
  std::vector<RaftNodeStatus> nodes{};  // the members, this node included, one for each id
  bool is_caught_up = false;            // a leader is known, and a batch of its epoch is applied
  bool is_ready = false;      // also, this node votes if the log or its settings say that it should
  std::string waiting_for{};  // unless ready: one sentence for an operator
};

}  // namespace gneiss::server

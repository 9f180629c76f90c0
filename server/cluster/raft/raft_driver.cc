// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_driver.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

namespace gneiss::server {
namespace {

constexpr std::int64_t kStoreReloadTicks = 10;
// A conflict may rest on outdated responses, and the other nodes should get to see it too.
constexpr std::int64_t kBootstrapConflictTicks = 20;

// The quorum that this node began to join has lost its leader before sending the log.
bool IsJoinStalled(const RaftDriver& driver) {
  const RaftReplica* const replica = driver.replica();
  if (replica == nullptr || replica->log().applied().index > 0) return false;
  return driver.leader().id < BrokerId(0) &&
         std::ranges::none_of(
             driver.peers().links(),
             [&](const RaftLinkState& link) {
               return link.responder && link.responder->leader_id >= 0 &&
                      link.responder->quorum_id == driver.identity().quorum_id;
             });
}

}  // namespace

RaftDriver::RaftDriver(RaftOptions options, engine::QuorumStore& store, RaftTransport& transport,
                       const Clock& clock)
    : options_(std::move(options)),
      store_(store),
      transport_(transport),
      clock_(clock),
      peers_(options_) {}

Status RaftDriver::Start(RaftListener& listener) {
  listener_ = &listener;
  Check(LoadRaftLibrary());
  if (!is_stopped()) Check(Load());
  return failure_ ? Status(std::unexpected(*failure_)) : Status();
}

void RaftDriver::Stop() {
  state_ = State::kStopped;
  obstacle_ = failure_ ? failure_->detail : "the controller has stopped";
  CloseReplica();
}

Status RaftDriver::Load() {
  GNEISS_ASSIGN_OR_RETURN(StoredRaftState stored, LoadStoredState(store_));
  if (stored.identity) {
    identity_ = *stored.identity;
    GNEISS_RETURN_IF_ERROR(CheckIdentity());
    // Without a log it was never a voter, and must be free to join a recovered quorum.
    if (identity_.is_attached && stored.log.applied().index == 0) {
      identity_.is_attached = false;
      identity_.quorum_id = {};
      identity_.cluster_id.clear();
    }
  } else {
    identity_ = {};
    identity_.node_id = options_.node_id.value();
    identity_.directory_id = options_.new_directory_id();
  }
  // For an existing store, this shows that it can be written, and syncs what was just read.
  GNEISS_RETURN_IF_ERROR(store_.Write({.identity = EncodeRaftData(identity_)}, {}));
  may_bootstrap_ = options_.may_bootstrap && !store_.WasSetAside();
  state_ = State::kOnline;
  obstacle_ = "looking for the other controllers";
  last_tick_without_conflict_ = ticks_;
  election_.Arm();
  return identity_.is_attached ? StartReplica(std::move(stored)) : Status();
}

Status RaftDriver::CheckIdentity() const {
  if (BrokerId(identity_.node_id) != options_.node_id) {
    return Fail(Errc::kInvalidArgument, "node.id is " + std::to_string(options_.node_id.value()) +
                                            ", but quorum/ in the data directory belongs to node " +
                                            std::to_string(identity_.node_id));
  }
  if (!options_.cluster_id.empty() && !identity_.cluster_id.empty() &&
      options_.cluster_id != identity_.cluster_id) {
    return Fail(Errc::kInvalidArgument,
                "the cluster id is " + options_.cluster_id +
                    ", but quorum/ in the data directory belongs to the cluster " +
                    identity_.cluster_id);
  }
  return {};
}

Status RaftDriver::Bootstrap() {
  using enum BootstrapStep::Action;
  UpdateLinks();
  BootstrapStep step = NextBootstrapStep(options_, self(), peers_);
  if (step.action == kPromise) {
    identity_.quorum_id = step.quorum_id;
    identity_.cluster_id = step.cluster_id;
    identity_.initial_membership = EncodeRaftData(step.membership);
    GNEISS_RETURN_IF_ERROR(store_.Write({.identity = EncodeRaftData(identity_)}, {}));
    SendHellos();
    step = NextBootstrapStep(options_, self(), peers_);
  }
  if (step.action == kBootstrap || step.action == kJoin) return Attach(step);
  obstacle_ = step.reason;
  if (step.action != kConflict) last_tick_without_conflict_ = ticks_;
  if (ticks_ - last_tick_without_conflict_ < kBootstrapConflictTicks) return {};
  return Fail(Errc::kInvalidArgument, step.reason);
}

Status RaftDriver::Attach(const BootstrapStep& step) {
  const SharedBytes promised = std::exchange(identity_.initial_membership, {});
  identity_.is_attached = true;
  engine::QuorumState state;
  if (step.action == BootstrapStep::Action::kJoin) {
    identity_.quorum_id = step.quorum_id;
    identity_.cluster_id = step.cluster_id;
    state.identity = EncodeRaftData(identity_);
  } else {
    GNEISS_ASSIGN_OR_RETURN(const RaftMembership membership, DecodeMembership(promised));
    state = InitialQuorumState(identity_, {.index = 1, .term = 1, .membership = membership}, {});
  }
  GNEISS_RETURN_IF_ERROR(store_.Write(state, {}));
  LOG(INFO) << "quorum: " << (state.snapshot ? "bootstrapped" : "joining")
            << " cluster_id=" << identity_.cluster_id << " directory_id=" << identity_.directory_id;
  GNEISS_ASSIGN_OR_RETURN(StoredRaftState stored, DecodeStoredState(state));
  election_.Arm();
  return StartReplica(std::move(stored));
}

Status RaftDriver::StartReplica(StoredRaftState stored) {
  if (IsOtherCluster(identity_.cluster_id)) {
    return Fail(Errc::kInvalidArgument, "the other controllers now have the cluster id " +
                                            identity_.cluster_id + ", not " + cluster_id_);
  }
  cluster_id_ = identity_.cluster_id;
  const Status written = store_.WriteProperties(
      "version=1\nnode.id=" + std::to_string(identity_.node_id) +
      "\ndirectory.id=" + identity_.directory_id.ToString() + "\ncluster.id=" + cluster_id_ + "\n");
  LOG_IF(WARNING, !written) << "quorum: " << written.error().detail;
  replica_ = std::make_unique<RaftReplica>(options_, store_, *listener_, clock_, std::move(stored));
  exchange_ = std::make_unique<PacketExchange>(*replica_, options_.snapshot_chunk_bytes);
  return replica_->Replay();
}

void RaftDriver::CloseReplica() {
  if (replica_ != nullptr) replica_->Close();
  exchange_.reset();
  replica_.reset();
}

// After any error, memory may be ahead of the store. It is dropped, as in a crash.
void RaftDriver::Check(const Status& status) {
  if (status) return;
  CloseReplica();
  state_ = State::kOffline;
  const Error& error = status.error();
  obstacle_ = "the controller is offline: " + error.detail;
  if (error.code == Errc::kDiskFull || error.code == Errc::kInternal) {
    LOG_EVERY_T(ERROR, 10) << "quorum: reloading the store after an error: " << error.detail;
    return;
  }
  const Status remedied = error.code == Errc::kCorrupt ? SetStoreAside(error) : status;
  if (remedied) return;
  failure_ = remedied.error();
  Stop();
}

// A store that may have forgotten a vote or an entry must not vote again under its Raft id.
Status RaftDriver::SetStoreAside(const Error& damage) {
  UpdateLinks();
  if (peers_.links().empty()) {
    return Fail(Errc::kCorrupt, damage.detail +
                                    "; no other voter is configured to copy the metadata from, so "
                                    "recover with --found");
  }
  LOG(ERROR) << "quorum: " << damage.detail << "; rejoining with an empty store";
  return store_.SetAside();
}

void RaftDriver::Tick() {
  if (is_stopped()) return;
  ++ticks_;
  peers_.Tick();
  for (const HostPort& address : peers_.TakeSuspectLinks(identity_.quorum_id))
    transport_.Reconnect(address);
  reachability_.Tick(replica(), peers_);
  greeted_by_.clear();
  if (IsJoinStalled(*this)) {
    CloseReplica();
    state_ = State::kOffline;
  }
  if (!is_online() && ticks_ >= next_load_tick_) {
    next_load_tick_ = ticks_ + kStoreReloadTicks;
    Check(Load());
  }
  if (replica_ != nullptr) {
    RaftNode& node = replica_->node();
    if (is_shutting_down_ && !node.is_leader()) {
      node.ExpireLease();
    } else {
      node.Tick();
    }
    exchange_->Tick();
  }
  SendHellos();
  if (!is_stopped()) listener_->OnTick();
}

void RaftDriver::FastTick() {
  if (!wants_fast_ticks()) return;
  election_.FastTick(is_shutting_down_ ? nullptr : replica(), peers_);
  if (replica_ == nullptr || !replica_->is_voter()) SendHellos();
}

void RaftDriver::Advance() {
  if (is_online() && replica_ == nullptr) Check(Bootstrap());
  if (replica_ != nullptr) Check(replica_->Flush(peers_));
}

std::optional<RaftId> RaftDriver::FindSuccessor() const {
  if (replica_ == nullptr || !replica_->node().is_leader()) return std::nullopt;
  if (const auto better = reachability_.successor()) return better;
  if (!is_shutting_down_ && replica_->is_voter() && !replica_->has_resigned()) return std::nullopt;
  const RaftNode& node = replica_->node();
  std::optional<RaftId> best;
  for (const RaftMember& member : replica_->membership().members) {
    const RaftId id = RaftIdOf(member);
    if (!member.is_voter || id == node.id() || !peers_.IsReachable(id)) continue;
    if (!best || node.MatchIndexOf(id) > node.MatchIndexOf(*best)) best = id;
  }
  return best;
}

bool RaftDriver::TransferLeadership() {
  const std::optional<RaftId> successor = FindSuccessor();
  if (!successor || ticks_ < next_transfer_tick_) return false;
  next_transfer_tick_ = ticks_ + 1;
  replica_->TransferLeadership(*successor);
  return true;
}

RaftLeader RaftDriver::leader() const {
  if (replica_ == nullptr) return {};
  const RaftLeader& known = replica_->leader();
  const std::optional<std::int64_t> silence = peers_.SilenceOf(replica_->node().leader());
  const bool is_heard = silence && *silence / 2 <= ElectionTicks(options_);
  return known.is_self || is_heard ? known : RaftLeader{.epoch = known.epoch};
}

HostPort RaftDriver::leader_address() const { return peers_.AddressOf(replica_->node().leader()); }

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_voter.h"

#include <utility>

#include "server/cluster/raft/metadata_feed.h"
#include "server/cluster/raft/raft_driver.h"
#include "server/cluster/raft/raft_reports.h"
#include "server/cluster/raft/voter_changes.h"

namespace gneiss::server {
namespace {

template <class Response>
RaftResponder<VoterChanges::Outcome> RespondWithOutcome(RaftResponder<Response> respond) {
  return [responder = std::move(respond)](VoterChanges::Outcome outcome) mutable {
    Response response;
    response.error_code = ToWire(outcome.code);
    response.error_message = std::move(outcome.message);
    responder(std::move(response));
  };
}

}  // namespace

struct RaftVoter::Parts {
  RaftDriver driver;
  VoterChanges changes{driver};
  MetadataFeed feed{driver};
  LeaderEpoch last_leader_epoch{0};
  std::uint64_t leader_changes = 0;
};

RaftVoter::RaftVoter(RaftOptions options, engine::QuorumStore& store, RaftTransport& transport,
                     const Clock& clock)
    : parts_(new Parts{.driver = RaftDriver(std::move(options), store, transport, clock)}) {}

RaftVoter::~RaftVoter() = default;

Result<Offset> RaftVoter::Append(std::span<const std::string> records) {
  RaftReplica* const replica = parts_->driver.replica();
  if (replica == nullptr) return Fail(Errc::kNotLeader, parts_->driver.obstacle());
  return replica->Append(records);
}

Offset RaftVoter::log_end_offset() const {
  const RaftReplica* const replica = parts_->driver.replica();
  return replica == nullptr ? Offset(0) : replica->log_end_offset();
}

Offset RaftVoter::high_watermark() const {
  const RaftReplica* const replica = parts_->driver.replica();
  return replica == nullptr ? Offset(0) : replica->log().end_offset();
}

std::size_t RaftVoter::uncommitted_bytes() const {
  const RaftReplica* const replica = parts_->driver.replica();
  return replica == nullptr ? 0 : replica->uncommitted_bytes();
}

RaftLeader RaftVoter::leader() const { return parts_->driver.leader(); }

const std::string& RaftVoter::cluster_id() const { return parts_->driver.cluster_id(); }

RaftStatus RaftVoter::status() const {
  RaftStatus report = ReportRaftStatus(parts_->driver);
  report.leader_changes = parts_->leader_changes;
  return report;
}

void RaftVoter::Handle(protocol::FetchRequest request,
                       RaftResponder<protocol::FetchResponse> respond) {
  parts_->feed.Fetch(std::move(request), std::move(respond));
  if (parts_->driver.is_stopped()) Flush();
}

void RaftVoter::Handle(const protocol::FetchSnapshotRequest& request,
                       RaftResponder<protocol::FetchSnapshotResponse> respond) {
  respond(parts_->feed.FetchSnapshot(request));
}

void RaftVoter::Handle(const protocol::DescribeQuorumRequest& request,
                       RaftResponder<protocol::DescribeQuorumResponse> respond) {
  respond(DescribeRaftQuorum(request, parts_->driver, parts_->changes, parts_->feed));
}

void RaftVoter::Handle(const protocol::AddRaftVoterRequest& request,
                       RaftResponder<protocol::AddRaftVoterResponse> respond) {
  parts_->changes.Add(request, RespondWithOutcome(std::move(respond)));
}

void RaftVoter::Handle(const protocol::RemoveRaftVoterRequest& request,
                       RaftResponder<protocol::RemoveRaftVoterResponse> respond) {
  parts_->changes.Remove(request, RespondWithOutcome(std::move(respond)));
}

void RaftVoter::Handle(const protocol::RaftExchangeRequest& request,
                       RaftResponder<protocol::RaftExchangeResponse> respond) {
  parts_->driver.OnRequest(request, std::move(respond));
  if (parts_->driver.is_stopped()) Flush();
}

Status RaftVoter::Start(RaftListener& listener) { return parts_->driver.Start(listener); }

void RaftVoter::Tick() {
  parts_->driver.Tick();
  parts_->changes.Tick();
  parts_->feed.Tick();
}

void RaftVoter::FastTick() { parts_->driver.FastTick(); }

bool RaftVoter::wants_fast_ticks() const { return parts_->driver.wants_fast_ticks(); }

void RaftVoter::OnResponse(const HostPort& address, const SharedBytes& packet) {
  parts_->driver.OnResponse(address, packet);
}

void RaftVoter::OnLinkEvent(const HostPort& address, RaftLinkEvent event, std::string detail) {
  parts_->driver.OnLinkEvent(address, event, std::move(detail));
}

void RaftVoter::Flush() {
  RaftDriver& driver = parts_->driver;
  do {
    driver.Advance();
  } while (parts_->changes.Advance() || driver.TransferLeadership());
  driver.SendPackets();
  parts_->feed.CompleteFetches();
  if (const RaftLeader now = leader(); now.id >= BrokerId(0)) {
    if (std::exchange(parts_->last_leader_epoch, now.epoch) != now.epoch) ++parts_->leader_changes;
  }
}

void RaftVoter::BeginShutdown() { parts_->driver.BeginShutdown(); }

bool RaftVoter::is_transferring_leadership() const {
  return parts_->driver.FindSuccessor().has_value();
}

void RaftVoter::Stop() {
  parts_->driver.Stop();
  Flush();
}

const std::optional<Error>& RaftVoter::failure() const { return parts_->driver.failure(); }

}  // namespace gneiss::server

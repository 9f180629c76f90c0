// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/controller_core.h"

#include <limits>
#include <string>
#include <variant>

#include <glog/logging.h>

#include "server/cluster/controller/api_list.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/refused_answers.h"
#include "server/cluster/controller/snapshot_records.h"
#include "server/cluster/member/metadata_batches.h"
#include "server/cluster/quorum/term_plans.h"

namespace gneiss::server {
namespace {

Status ReplayAll(const SharedBytes& batches, MetadataFold& fold, std::optional<Offset> all_at) {
  constexpr Offset kNoBound(std::numeric_limits<std::int64_t>::max());
  GNEISS_ASSIGN_OR_RETURN(const ReadBatches read,
                          ApplyBatches(batches.view(), kNoBound, fold, nullptr, all_at));
  if (read.bytes != batches.size()) return Fail(Errc::kCorrupt, "a metadata batch is truncated");
  fold.TakeRemovedTopics();
  return {};
}

// These concern Raft itself, not the metadata.
using VoterApis = ControllerApiList<
    ControllerApi<protocol::DescribeQuorumRequest, protocol::DescribeQuorumResponse>,
    ControllerApi<protocol::AddRaftVoterRequest, protocol::AddRaftVoterResponse>,
    ControllerApi<protocol::RemoveRaftVoterRequest, protocol::RemoveRaftVoterResponse>>;

std::vector<MetadataRecord> PlanCall(ControllerTerm& term, const ControllerCall& call) {
  std::vector<MetadataRecord> records;
  VisitControllerCall(call, [&]<class Request>(const Request& request, auto& response) {
    if constexpr (!VoterApis::Has(static_cast<ApiKey>(Request::kApiKey))) {
      auto plan = PlanRequest(term, call.who(), request);
      records = std::move(plan.records);
      response = std::move(plan.response);
    }
  });
  return records;
}

}  // namespace

ControllerCore::ControllerCore(Parts parts)
    : parts_(std::move(parts)),
      image_(committed_.Publish()),
      probes_(parts_.prober, parts_.config.inter_broker_listener) {}

void ControllerCore::Serve(ControllerCall call, Resume done) {
  CHECK(AdminApis::Has(call.key()) || NodeApis::Has(call.key()));
  if (!VoterApis::Has(call.key())) {
    const auto plan = [call](ControllerTerm& term) { return PlanCall(term, call); };
    return Execute(call, plan, BatchingOf(call.key()), std::move(done));
  }
  VoterApis::Visit(call, [&]<class Response>(const auto& request, Response& response) {
    parts_.voter.Handle(request, [&response, resume = std::move(done)](Response result) mutable {
      response = std::move(result);
      resume();
    });
  });
}

void ControllerCore::Execute(ControllerCall call, const Planner& plan, Batching batching,
                             Resume done) {
  auto respond = [call, done = std::move(done)](const Status& status) mutable {
    if (!status) RefuseCall(call, RefusalOf(status.error()));
    done();
  };
  Status appended = Prepare();
  if (appended) appended = term_->Append(plan(*term_), batching);
  if (!appended) return respond(appended);
  term_->writer().AfterCommit(std::move(respond));
}

Status ControllerCore::OnSnapshot(const RaftSnapshot& snapshot) {
  MetadataFold fold;
  GNEISS_RETURN_IF_ERROR(ReplayAll(snapshot.data, fold, snapshot.end_offset - 1));
  GNEISS_RETURN_IF_ERROR(fold.CheckComplete());
  committed_ = std::move(fold);
  PublishSoon();
  return {};
}

Status ControllerCore::OnCommit(const RaftBatch& batch) {
  Status replayed = ReplayAll(batch.data, committed_, std::nullopt);
  if (replayed) {
    PublishSoon();
  } else {
    has_unpublished_ = false;  // the fold has a part of the batch
  }
  return replayed;
}

Status ControllerCore::WriteSnapshot(SnapshotBuilder& snapshot) {
  const MetadataImage& state = committed_.image();
  const std::int16_t version = state.metadata_version();
  return VisitSnapshotRecords(state, [&](const MetadataRecord& record) -> Status {
    const auto* const feature = std::get_if<protocol::FeatureLevelRecord>(&record);
    if (feature != nullptr && feature->name == kKraftVersionFeature) return {};  // in the header
    GNEISS_ASSIGN_OR_RETURN(const std::string encoded, EncodeMetadataRecord(record, version));
    snapshot.Add(encoded);
    return {};
  });
}

void ControllerCore::OnLeaderChange(const RaftLeader& leader) {
  Publish();
  LOG_IF(INFO, term_ != nullptr) << "controller: no longer active epoch=" << leader.epoch;
  term_.reset();
  if (leader.is_self) {
    LOG(INFO) << "controller: active epoch=" << leader.epoch << " offset=" << image_->offset();
    ++stats_.activations;
    const ControllerTerm::Parts parts{
        .config = parts_.config,
        .voter = parts_.voter,
        .clock = parts_.clock,
        .probes = probes_,
        .stats = stats_,
        .seed = parts_.seed + static_cast<std::uint64_t>(leader.epoch.value()),
        .batch_records_max = parts_.batch_records_max};
    term_ = std::make_unique<ControllerTerm>(parts, image_,
                                             std::exchange(last_leader_, BrokerId(-1)), now_);
    term_->Tick(now_);
  } else if (leader.id >= BrokerId(0)) {
    last_leader_ = leader.id;
  }
  PublishStats();
}

void ControllerCore::OnTick() {
  now_ += kRaftTick;
  if (term_ == nullptr) return probes_.Tick(*image_, {}, now_);
  term_->Tick(now_);
  PublishStats();
}

Status ControllerCore::Prepare() {
  return term_ == nullptr ? Fail(Errc::kNotLeader, "standby") : term_->Prepare();
}

Refusal ControllerCore::RefusalOf(const Error& error) {
  switch (error.code) {
    case Errc::kNotLeader:
      return {ErrorCode::kNotController, "This node is not the active controller."};
    case Errc::kResourceExhausted:
      return {ErrorCode::kRequestTimedOut, "Too many metadata records are waiting for a commit."};
    case Errc::kMessageTooLarge:
      return {ErrorCode::kPolicyViolation, "The change does not fit into one metadata batch."};
    default:
      return {ErrorCode::kUnknownServerError, "The change could not be written."};
  }
}

void ControllerCore::PublishSoon() {
  if (!std::exchange(has_unpublished_, true)) parts_.defer([this] { Publish(); });
}

void ControllerCore::Publish() {
  if (!std::exchange(has_unpublished_, false)) return;
  image_ = committed_.Publish();
  PublishStats();
  parts_.publish(image_);
  if (term_ != nullptr) term_->writer().OnCommit(image_);
}

void ControllerCore::PublishStats() {
  stats_.is_active = term_ != nullptr;
  stats_.pending_requests =
      term_ == nullptr ? 0 : static_cast<std::int64_t>(term_->writer().pending());
  const MutexLock lock(mutex_);
  published_stats_ = stats_;
}

ControllerStats ControllerCore::stats() const {
  const MutexLock lock(mutex_);
  return published_stats_;
}

}  // namespace gneiss::server

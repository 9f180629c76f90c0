// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/controller_term.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>
#include <variant>

#include <glog/logging.h>

#include "server/base/burst_log.h"
#include "server/cluster/controller/delegation_tokens_plan.h"
#include "server/cluster/controller/min_isr_plan.h"
#include "server/cluster/controller/replication/controller_plans.h"
#include "server/cluster/controller/replication/partition_planner.h"
#include "server/cluster/controller/replication/replica_growth.h"
#include "server/cluster/controller/retention_plan.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {

ControllerTerm::ControllerTerm(const Parts& parts, const MetadataImagePtr& committed,
                               BrokerId previous_leader, TickTime now)
    : parts_(parts),
      writer_(parts.voter, committed, parts.batch_records_max),
      sessions_(*committed, parts.config.quorum->session_timeout, now),
      random_(parts.seed),
      last_ran_at_(parts.clock.SinceBoot()),
      preferred_elections_at_(now),
      unclean_elections_at_(now),
      token_expiry_at_(now),
      growth_at_(now) {
  const RaftStatus status = parts.voter.status();
  for (const RaftNodeStatus& node : status.nodes) {
    if (node.id == previous_leader && node.silence) sessions_.Backdate(node.id, *node.silence);
  }
}

Status ControllerTerm::Prepare() {
  GNEISS_RETURN_IF_ERROR(Activate());
  DetectPause();
  if (!was_paused_) return {};
  // Another voter may have been elected meanwhile. All later responses wait for this record.
  GNEISS_RETURN_IF_ERROR(
      Append(std::array{MetadataRecord(protocol::NoOpRecord())}, Batching::kAtomic));
  was_paused_ = false;
  return {};
}

Status ControllerTerm::Activate() {
  if (is_activated_) return {};
  const Batching batching = image().FeatureLevel(kMetadataVersionFeature) == 0
                                ? Batching::kAtomic
                                : Batching::kSplittable;
  GNEISS_RETURN_IF_ERROR(Append(PlanActivation(image(), config()), batching));
  is_activated_ = true;
  return {};
}

void ControllerTerm::DetectPause() {
  const TimePoint now = clock().SinceBoot();
  if (now - last_ran_at_ > kRaftTick + config().controller->election_timeout / 2)
    was_paused_ = true;
  last_ran_at_ = now;
}

Status ControllerTerm::Append(std::span<const MetadataRecord> records, Batching batching) {
  Status appended = writer_.Append(records, batching);
  if (appended) {
    NoteUncleanElections(records);
  } else if (appended.error().code == Errc::kCorrupt) {
    ++parts_.stats.metadata_errors;
    LOG_EVERY_T(ERROR, 10) << "controller: invalid metadata records were not appended error="
                           << appended.error().detail;
  }
  return appended;
}

void ControllerTerm::NoteUncleanElections(std::span<const MetadataRecord> records) {
  constexpr std::int8_t kLeaderIsRecovering = 1;
  for (const MetadataRecord& record : records) {
    const auto* const change = std::get_if<protocol::PartitionChangeRecord>(&record);
    if (change == nullptr || change->leader_recovery_state != kLeaderIsRecovering) continue;
    ++parts_.stats.unclean_elections;
    LOG_BURST(WARNING, "controller: elected a leader from outside the ISR and the ELR")
        << " partition=" << image().FindTopic(change->topic_id)->name << "-" << change->partition_id
        << " leader=" << change->leader;
  }
}

PlanContext ControllerTerm::ContextOf(const ControllerRequest& who) {
  PlanContext context{
      .config = config(), .directory_id = {}, .quota = who.quota, .seed = random_()};
  const RaftStatus status = parts_.voter.status();
  for (const RaftNodeStatus& node : status.nodes) {
    if (node.is_voter || node.id == config().node_id) context.voters.push_back(node.id);
  }
  return context;
}

Plan<protocol::BrokerRegistrationResponse> ControllerTerm::PlanRegistration(
    const protocol::BrokerRegistrationRequest& request) {
  return PlanBrokerRegistration(image(), ContextOf(),
                                {.cluster_id = parts_.voter.cluster_id(),
                                 .next_offset = parts_.voter.log_end_offset(),
                                 .has_session = sessions_.BlocksRegistration(image(), request)},
                                request);
}

// The session is renewed now, however long the response waits for a commit.
Plan<protocol::BrokerHeartbeatResponse> ControllerTerm::PlanHeartbeat(
    const ReceivedHeartbeat& heartbeat) {
  const HeartbeatFacts facts = sessions_.FactsFor(image(), BrokerId(heartbeat.request.broker_id));
  HeartbeatPlan planned = PlanBrokerHeartbeat(image(), ContextOf(), facts, heartbeat.request);
  if (planned.state) {
    const Offset end = parts_.voter.log_end_offset() + std::ssize(planned.plan.records);
    sessions_.OnHeartbeat(heartbeat, *planned.state, end - 1);
  }
  return std::move(planned.plan);
}

Plan<protocol::ReportLogEndsResponse> ControllerTerm::PlanLogEndReport(
    const protocol::ReportLogEndsRequest& request) {
  Plan<protocol::ReportLogEndsResponse> plan;
  if (FindBrokerInEpoch(image(), request.broker_id, request.broker_epoch) == nullptr) {
    plan.response.error_code = ToWire(ErrorCode::kStaleBrokerEpoch);
    return plan;
  }
  log_ends_.Add(image(), request);
  plan.records = PlanUncleanRecovery(image(), ContextOf(), log_ends_.all(),
                                     log_ends_.Absent(image(), sessions_));
  return plan;
}

void ControllerTerm::Tick(TickTime now) {
  writer_.ReleaseCopies();
  DetectPause();
  if (!Activate()) return;
  EndSessions(now);
  ApplyReplicationDefaults(now);
  RunPeriodicTasks(now);
  log_ends_.Tick(image(), now);
}

void ControllerTerm::EndSessions(TickTime now) {
  parts_.probes.Tick(image(), sessions_.Tick(image(), parts_.voter.status().nodes, now), now);
  for (const auto& [broker, cause] : sessions_.FindEnded(image(), parts_.probes)) {
    const std::vector<MetadataRecord> records = PlanFenceBroker(image(), ContextOf(), broker);
    if (!Append(records, Batching::kSplittable)) return;  // retried at the next tick
    sessions_.Remove(broker);
    if (records.empty()) continue;
    const bool timed_out = cause == BrokerSessions::Cause::kTimedOut;
    ++(timed_out ? parts_.stats.expired_sessions : parts_.stats.dead_brokers);
    LOG(INFO) << "controller: fencing a broker whose "
              << (timed_out ? "session has timed out" : "process has ended")
              << " broker=" << broker;
  }
}

void ControllerTerm::ApplyReplicationDefaults(TickTime now) {
  constexpr std::chrono::milliseconds kGrowthInterval{500};  // a check visits every partition
  if (image().offset() == replication_checked_at_) return;
  const PlanContext context = ContextOf();
  if (!Append(PlanKeptRetention(image()), Batching::kAtomic) ||
      !Append(PlanClusterMinIsr(image(), context), Batching::kAtomic) ||
      now - growth_at_ < kGrowthInterval)
    return;
  growth_at_ = now;
  const std::vector<MetadataRecord> growth = PlanReplicaGrowth(image(), context);
  if (!Append(growth, Batching::kSplittable)) return;
  replication_checked_at_ = image().offset();
  if (!growth.empty())
    LOG_BURST(INFO, "controller: adding replicas to topics without a stated factor")
        << " partitions=" << growth.size();
}

void ControllerTerm::RunPeriodicTasks(TickTime now) {
  const ControllerConfig& controller = *config().controller;
  if (controller.auto_leader_rebalance &&
      std::chrono::floor<std::chrono::seconds>(now - preferred_elections_at_) >=
          controller.leader_imbalance_check_interval &&
      AppendElections(PlanPreferredElections(image(), ContextOf()))) {
    preferred_elections_at_ = now;
  }
  if (now - unclean_elections_at_ >= controller.unclean_leader_election_interval &&
      AppendElections(PlanUncleanElections(image(), ContextOf(), log_ends_.all()))) {
    unclean_elections_at_ = now;
  }
  if (now - token_expiry_at_ >= config().delegation_tokens.expiry_check_interval &&
      Append(PlanTokenExpiry(image(), clock().SettledMs()), Batching::kSplittable)) {
    token_expiry_at_ = now;
  }
}

bool ControllerTerm::AppendElections(const std::vector<MetadataRecord>& records) {
  return Append(records, Batching::kSplittable) && records.size() < kPeriodicElectionsMax;
}

}  // namespace gneiss::server

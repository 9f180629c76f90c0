// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <random>
#include <span>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/messages/gneiss/report_log_ends.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/replication/election_plans.h"
#include "server/cluster/quorum/broker_sessions.h"
#include "server/cluster/quorum/controller_stats.h"
#include "server/cluster/quorum/log_end_reports.h"
#include "server/cluster/quorum/metadata_writer.h"

namespace gneiss::server {

// ControllerTerm is the active controller during one leader epoch. It holds everything that is not
// in the committed log, and is discarded when leadership ends.
// Threads: the voter's.
class ControllerTerm {
 public:
  // The references outlive the term.
  struct Parts {
    const BrokerConfig& config;
    RaftVoter& voter;
    const Clock& clock;
    BrokerProbes& probes;
    ControllerStats& stats;
    std::uint64_t seed = 0;
    std::size_t batch_records_max = 0;
  };
  ControllerTerm(const Parts& parts, const MetadataImagePtr& committed, BrokerId previous_leader,
                 TickTime now);

  // Before each plan. Appends the bootstrap records if they are due, and a NoOpRecord after a
  // pause.
  Status Prepare();
  Status Append(std::span<const MetadataRecord> records, Batching batching);
  MetadataWriter& writer() { return writer_; }
  void Tick(TickTime now);

  // For plans.
  const MetadataImage& image() const { return writer_.image(); }
  const BrokerConfig& config() const { return parts_.config; }
  const Clock& clock() const { return parts_.clock; }
  const ReportedLogEnds& log_ends() const { return log_ends_.all(); }
  PlanContext ContextOf(const ControllerRequest& who = {});

  Plan<protocol::BrokerRegistrationResponse> PlanRegistration(
      const protocol::BrokerRegistrationRequest& request);
  Plan<protocol::BrokerHeartbeatResponse> PlanHeartbeat(const ReceivedHeartbeat& heartbeat);
  Plan<protocol::ReportLogEndsResponse> PlanLogEndReport(
      const protocol::ReportLogEndsRequest& request);

 private:
  Status Activate();
  void DetectPause();
  void EndSessions(TickTime now);
  void ApplyReplicationDefaults(TickTime now);
  void RunPeriodicTasks(TickTime now);
  // Returns whether there are no further elections of this kind to be made.
  bool AppendElections(const std::vector<MetadataRecord>& records);
  void NoteUncleanElections(std::span<const MetadataRecord> records);

  const Parts parts_;
  MetadataWriter writer_;
  BrokerSessions sessions_;
  LogEndReports log_ends_;
  std::mt19937_64 random_;
  bool is_activated_ = false;
  bool was_paused_ = false;
  TimePoint last_ran_at_;
  TickTime preferred_elections_at_;  // when each periodic task last ran
  TickTime unclean_elections_at_;
  TickTime token_expiry_at_;
  TickTime growth_at_;
  Offset replication_checked_at_ = kNoOffset;  // of the image
};

}  // namespace gneiss::server

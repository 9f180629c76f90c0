// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <vector>
#include "protocol/messages/gneiss/report_log_ends.h"
#include "server/cluster/controller/replication/election_plans.h"
#include "server/cluster/quorum/broker_sessions.h"

namespace gneiss::server {

// LogEndReports holds what brokers have told the active controller about their replicas of offline
// partitions, and tells the operator why these stay offline. Threads: the voter's.
class LogEndReports {
 public:
  const ReportedLogEnds& all() const { return reports_; }

  void Add(const MetadataImage& image, const protocol::ReportLogEndsRequest& request);

  // The brokers of these partitions that have no session. None for some seconds after a new report:
  // brokers that are started together do not register at the same moment.
  std::vector<BrokerId> Absent(const MetadataImage& image, const BrokerSessions& sessions) const;

  // Forgets the partitions that have a leader again, and warns of the others.
  void Tick(const MetadataImage& image, TickTime now);

 private:
  void Warn(const MetadataImage& image) const;

  ReportedLogEnds reports_;
  TickTime now_{0};
  TickTime last_new_report_{0};
  TickTime next_warning_{0};
};

}  // namespace gneiss::server

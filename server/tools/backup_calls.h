// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "protocol/backup_actions.h"
#include "protocol/messages/gneiss/backup.h"
#include "server/tools/cluster.h"

namespace gneiss::tools {

// BackupCalls runs the jobs of `gneiss backup` on brokers. All functions throw Failure, and
// Interrupted at the deadline. Threads: one.
class BackupCalls {
 public:
  using Response = protocol::BackupResponse;
  BackupCalls(Cluster& cluster, TimePoint deadline) : cluster_(cluster), deadline_(deadline) {}

  Response OnAny(protocol::BackupAction action, std::vector<std::string> topics = {},
                 std::vector<std::string> groups = {});
  // With one entry for each partition of `topics`, or of all. One whose leader has not reported it
  // has the use "unknown", and a problem.
  Response OnAll(protocol::BackupAction action, const std::vector<std::string>& topics);

  // Between two polls. Prints `progress` to stderr every few seconds.
  void Pause(const std::string& progress);

 private:
  std::map<std::int32_t, Response> Run(protocol::BackupRequest request,
                                       const std::set<std::int32_t>& brokers);
  Response Call(const protocol::BackupRequest& request, std::int32_t broker);

  Cluster& cluster_;
  const TimePoint deadline_;
  TimePoint printed_at_ = Clock::System().Now();
  const TimePoint began_at_ = printed_at_;
};

}  // namespace gneiss::tools

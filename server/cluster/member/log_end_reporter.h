// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "engine/api/partition_log.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "protocol/messages/gneiss/report_log_ends.h"
#include "server/cluster/member/replica_catch_up.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/controller_channel.h"

namespace gneiss::server {

// The report about a replica that has no leader in epoch `current`.
protocol::ReportLogEndsRequest::PartitionLogEnd DescribeLogEnd(const engine::PartitionLog& log,
                                                               LeaderEpoch current);

// LogEndReporter tells a Gneiss controller where this broker's replicas of offline partitions end,
// so that it can elect the longest log. Reports are repeated: the controller keeps them in memory.
// Threads: the owner's.
class LogEndReporter {
 public:
  // Null if the replica has no log. Called on the reporter's thread.
  using FindLog = std::function<std::shared_ptr<engine::PartitionLog>(const std::string& topic,
                                                                      PartitionId id)>;

  // `quorum` and `catch_up` outlive it.
  LogEndReporter(ActiveController& quorum, PeerOptions options, BrokerId self,
                 std::function<std::int64_t()> broker_epoch, const ReplicaCatchUp& catch_up);
  ~LogEndReporter() { Stop(); }

  // REQUIRES: the owner of the logs has subscribed to `metadata` already.
  void Start(MetadataSource& metadata, FindLog find_log) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  void OnChange(const MetadataImage& before, const MetadataImagePtr& after) EXCLUDES(mutex_);
  void Run(const FindLog& find_log) EXCLUDES(mutex_);
  // Returns whether a partition with a replica here is waiting for log ends.
  bool Report(const MetadataImage& image, const FindLog& find_log);

  const BrokerId self_;
  const std::function<std::int64_t()> broker_epoch_;
  const ReplicaCatchUp& catch_up_;
  ControllerChannel channel_;
  Mutex mutex_;
  MetadataImagePtr applied_ GUARDED_BY(mutex_);  // the logs have their roles from it
  Worker worker_{"log-ends"};
};

}  // namespace gneiss::server

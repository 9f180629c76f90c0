// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/log_end_reports.h"
#include <glog/logging.h>
#include <algorithm>
#include <set>
#include "server/metadata/lost_replicas.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

constexpr TickTime kLateBrokerGrace{5000};
constexpr TickTime kFirstOfflineWarning{3000};
constexpr TickTime kOfflineWarningInterval{30'000};

// Null unless the partition exists and has no leader.
const PartitionImage* FindLeaderless(const MetadataImage& image,
                                     const ReportedLogEnds::key_type& key) {
  const auto topic = image.FindTopic(key.first);
  const auto index = static_cast<std::size_t>(key.second.value());
  if (topic == nullptr || index >= topic->partitions.size()) return nullptr;
  return topic->partitions[index].leader < BrokerId(0) ? &topic->partitions[index] : nullptr;
}

ReplicaLogState StateIn(const protocol::ReportLogEndsRequest::PartitionLogEnd& reported) {
  if (reported.log_end_offset >= 0) return ReplicaLogState::kStored;
  return reported.blank_log_end_offset >= 0 ? ReplicaLogState::kBlank : ReplicaLogState::kMissing;
}

std::string ReportText(const ReportedLogEnd& report, bool is_replaced) {
  const std::string replica = " replica_" + std::to_string(report.replica.value()) + "=";
  if (report.state == ReplicaLogState::kMissing) return replica + "missing";
  const char* kind = is_replaced ? "other-disk," : "";
  if (report.state == ReplicaLogState::kBlank) kind = "blank,";
  return replica + kind + "epoch:" + std::to_string(report.last_epoch.value()) +
         ",end:" + std::to_string(report.end.value());
}

}  // namespace

void LogEndReports::Add(const MetadataImage& image, const protocol::ReportLogEndsRequest& request) {
  const BrokerId replica(request.broker_id);
  for (const auto& reported : request.partitions) {
    const std::pair key(reported.topic_id, PartitionId(reported.partition_index));
    const PartitionImage* const partition = FindLeaderless(image, key);
    if (partition == nullptr || !partition->HasReplica(replica)) continue;
    std::vector<ReportedLogEnd>& ends = reports_[key];
    if (std::erase_if(ends, [replica](const auto& end) { return end.replica == replica; }) == 0) {
      last_new_report_ = now_;
    }
    ends.push_back({.replica = replica,
                    .broker_epoch = request.broker_epoch,
                    .current_leader_epoch = LeaderEpoch(reported.current_leader_epoch),
                    .last_epoch = LeaderEpoch(reported.last_epoch),
                    .end = Offset(std::max(reported.log_end_offset, reported.blank_log_end_offset)),
                    .state = StateIn(reported)});
  }
}

std::vector<BrokerId> LogEndReports::Absent(const MetadataImage& image,
                                            const BrokerSessions& sessions) const {
  if (now_ - last_new_report_ < kLateBrokerGrace) return {};
  std::set<BrokerId> absent;
  for (const auto& [key, ends] : reports_) {
    if (const PartitionImage* const partition = FindLeaderless(image, key)) {
      absent.insert(partition->replicas.begin(), partition->replicas.end());
    }
  }
  std::erase_if(absent, [&](BrokerId id) { return sessions.HasSession(image, id); });
  return {absent.begin(), absent.end()};
}

void LogEndReports::Tick(const MetadataImage& image, TickTime now) {
  if (std::exchange(now_, now) == TickTime(0)) last_new_report_ = now;
  std::erase_if(reports_,
                [&](const auto& entry) { return FindLeaderless(image, entry.first) == nullptr; });
  if (reports_.empty()) next_warning_ = now + kFirstOfflineWarning;
  if (now < next_warning_) return;
  next_warning_ = now + kOfflineWarningInterval;
  Warn(image);
}

void LogEndReports::Warn(const MetadataImage& image) const {
  const auto& [key, ends] = *reports_.begin();
  const PartitionImage& partition = *FindLeaderless(image, key);
  std::string awaited, logs;
  for (const BrokerId id : partition.replicas) {
    const auto report = std::ranges::find(ends, id, &ReportedLogEnd::replica);
    if (IsUnfenced(image, id) && report != ends.end()) {
      logs += ReportText(*report, HasReplacedDirectory(image, partition, id));
    } else {
      awaited += " broker=" + std::to_string(id.value());
    }
  }
  LOG(WARNING)
      << "partition is offline: "
      << (awaited.empty() ? "the replicas that had all committed records lack their disks"
                          : "a replica that may have the longest log does not respond")
      << " partition=" << image.FindTopic(key.first)->name << "-" << key.second << awaited
      << " offline=" << reports_.size() << logs
      << ". Start these brokers with all their disks. To elect the longest log of the running "
         "replicas instead, run kafka-leader-election --election-type unclean; records that it "
         "lacks are no longer served";
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/log_end_reporter.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine/api/log_gaps.h"
#include "server/cluster/controller/replication/election_plans.h"
#include "server/metadata/recovery_plan.h"
#include "server/replica/health/replica_plan.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kLogEndReportInterval{500};
constexpr std::chrono::milliseconds kLogEndReportCallMax{3000};

bool HasLeaderlessPartition(const TopicChange& change) {
  return change.after != nullptr &&
         std::ranges::count(change.after->partitions, BrokerId(-1), &PartitionImage::leader) > 0;
}

}  // namespace

protocol::ReportLogEndsRequest::PartitionLogEnd DescribeLogEnd(const engine::PartitionLog& log,
                                                               LeaderEpoch current) {
  const Offset end = log.offsets().log_end;
  return {.topic_id = log.topic_id(),
          .partition_index = log.topic_partition().partition.value(),
          .current_leader_epoch = current.value(),
          .last_epoch = EpochBefore(log, end).value(),
          .log_end_offset = end.value()};
}

LogEndReporter::LogEndReporter(ActiveController& quorum, PeerOptions options, BrokerId self,
                               std::function<std::int64_t()> broker_epoch,
                               const ReplicaCatchUp& catch_up)
    : self_(self),
      broker_epoch_(std::move(broker_epoch)),
      catch_up_(catch_up),
      channel_(quorum, std::move(options)) {}

void LogEndReporter::Start(MetadataSource& metadata, FindLog find_log) {
  metadata.Subscribe([this, &metadata](const MetadataImage& before, const MetadataImage&) {
    OnChange(before, metadata.image());
  });
  worker_.Start([this, find = std::move(find_log)] { Run(find); });
}

void LogEndReporter::Stop() {
  worker_.RequestStop();
  channel_.Stop();
  worker_.Stop();
}

void LogEndReporter::OnChange(const MetadataImage& before, const MetadataImagePtr& after) {
  const bool is_relevant =
      before.brokers() != after->brokers() || before.controllers() != after->controllers() ||
      std::ranges::any_of(ChangedTopics(before, *after), HasLeaderlessPartition);
  const MutexLock lock(mutex_);
  applied_ = after;
  if (is_relevant) worker_.Wake();
}

void LogEndReporter::Run(const FindLog& find_log) {
  for (bool repeats = false; repeats ? worker_.WaitFor(kLogEndReportInterval) : worker_.Wait();) {
    MetadataImagePtr image;
    {
      const MutexLock lock(mutex_);
      image = applied_;
    }
    repeats = Report(*image, find_log);
  }
}

bool LogEndReporter::Report(const MetadataImage& image, const FindLog& find_log) {
  protocol::ReportLogEndsRequest request;
  request.broker_id = self_.value();
  request.broker_epoch = broker_epoch_();
  bool is_awaited = false;
  for (const OfflinePartition& offline : PartitionsNeedingLogEnds(image)) {
    if (std::ranges::count(offline.replicas, self_) == 0) continue;
    is_awaited = true;
    if (const auto log = find_log(offline.topic, offline.partition)) {
      auto& report = request.partitions.emplace_back(DescribeLogEnd(*log, offline.leader_epoch));
      const PartitionImage& partition =
          image.FindTopic(offline.topic_id)
              ->partitions[static_cast<std::size_t>(offline.partition.value())];
      const auto runs = [&image](BrokerId id) { return IsUnfenced(image, id); };
      if (catch_up_.IsBlank({offline.topic_id, offline.partition}) ||
          (PlanForReplica(log->health(), partition, self_, {}).is_last_resort &&
           !std::ranges::all_of(offline.replicas, runs))) {
        report.blank_log_end_offset = std::exchange(report.log_end_offset, kNoOffset.value());
      }
    } else {
      request.partitions.push_back({.topic_id = offline.topic_id,
                                    .partition_index = offline.partition.value(),
                                    .current_leader_epoch = offline.leader_epoch.value(),
                                    .last_epoch = kNoLeaderEpoch.value(),
                                    .log_end_offset = kNoOffset.value()});
    }
  }
  if (request.partitions.empty()) return is_awaited;
  const auto response =
      channel_.Call<protocol::ReportLogEndsResponse>(request, kLogEndReportCallMax);
  VLOG_IF(1, !response) << "cannot report log end offsets error=" << response.error().detail;
  return response || response.error().code != Errc::kUnsupportedVersion;  // Kafka's do not serve it
}

}  // namespace gneiss::server

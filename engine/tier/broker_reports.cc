// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/broker_reports.h"

#include <glog/logging.h>
#include <algorithm>
#include <thread>

#include "engine/tier/partition_bucket.h"
#include "protocol/base/clock.h"
#include "protocol/base/utc_text.h"

namespace gneiss::engine::tier {
namespace {

std::chrono::milliseconds SilenceMaxOf(const BrokerReport& report) {
  const std::chrono::milliseconds interval(report.interval_ms);
  return 3 * std::clamp(interval, kReportIntervalMin, kReportIntervalMax) + std::chrono::seconds(1);
}

}  // namespace

Result<BrokerReports> ReadReports(ObjectStore& store, const Uuid& owner) {
  GNEISS_ASSIGN_OR_RETURN(const auto keys, store.List(kReportsPrefix));
  BrokerReports reports;
  std::int32_t generation = 0;
  for (const std::string& key : keys) {
    if (key.ends_with(".tmp")) continue;  // of a directory
    auto report = ConfirmingLoss([&]() -> Result<BrokerReport> {
      GNEISS_ASSIGN_OR_RETURN(const auto stored, store.Get(key, std::nullopt));
      return DecodeBrokerReport(stored.bytes);
    });
    if (!report && !IsLoss(report)) return std::unexpected(report.error());
    if (!report || report->head.owner.id != owner) continue;
    generation = std::max(generation, report->head.owner.generation);
    reports.emplace(key, std::move(*report));
  }
  std::erase_if(reports,
                [&](const auto& one) { return one.second.head.owner.generation < generation; });
  return reports;
}

Result<bool> AwaitNextReport(ObjectStore& store, const RemoteOwner& owner,
                             const BrokerReports& seen) {
  constexpr TimestampMs kClockSkewMaxMs = 30 * 60'000;  // S3 allows each side half of that
  std::chrono::milliseconds wait{0};
  for (const auto& [key, report] : seen) {
    const bool is_recent = Clock::System().WallMs() - report.written_at < kClockSkewMaxMs;
    // An owner that has just taken the bucket over serves clients before its first report.
    if (report.head.owner == owner ? report.interval_ms > 0 && is_recent
                                   : report.head.owner.generation < owner.generation)
      wait = std::max({wait, SilenceMaxOf(report), kReportIntervalMax});
  }
  if (wait.count() == 0) return false;
  LOG(INFO) << "restore: checking that the bucket's owner has stopped seconds="
            << wait.count() / 1000;
  const auto is_new = [&](const auto& entry) {
    const auto& [key, report] = entry;
    return report.interval_ms > 0 && report.head.owner.generation >= owner.generation &&
           (!seen.contains(key) || seen.at(key).written_at != report.written_at);
  };
  // By count, since an outage of the store also silences the owner.
  constexpr std::chrono::milliseconds kPoll{500};
  for (auto polls = wait / kPoll; polls > 0; --polls) {
    std::this_thread::sleep_for(kPoll);
    GNEISS_ASSIGN_OR_RETURN(const BrokerReports reports, ReadReports(store, owner.id));
    if (std::ranges::any_of(reports, is_new)) return true;
  }
  return false;
}

void ApplyReports(const BrokerReports& reports, PartitionBackup& backup) {
  TimestampMs newest = kNoTimestamp;
  const BrokerReport* own = nullptr;
  for (const auto& [key, report] : reports) {
    newest = std::max(newest, report.written_at);
    const auto end = report.log_ends.find({backup.topic.id, backup.tp.partition});
    if (end == report.log_ends.end()) continue;
    backup.log_end = std::max({backup.log_end, end->second, backup.stored.end});
    if (own == nullptr || report.written_at > own->written_at) own = &report;
  }
  backup.complete_at = backup.uploaded_at;
  if (own != nullptr && backup.log_end <= backup.stored.end)
    backup.complete_at = std::max(backup.complete_at, own->written_at);
  if (!backup.problem.empty()) return;
  if (own == nullptr && backup.stored.end == Offset(0) && !reports.empty()) {
    backup.problem = "none of its brokers has reported it, so it may have had records";
  } else if (own != nullptr && own->interval_ms > 0 &&
             newest - own->written_at > 2 * SilenceMaxOf(*own).count()) {
    backup.problem = "its brokers have not reached the bucket since " +
                     UtcText(own->written_at, TimePrecision::kSeconds);
  }
}

}  // namespace gneiss::engine::tier

// SPDX-License-Identifier: Apache-2.0
#include "server/backup/backup_report.h"

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <set>
#include <tuple>

#include "protocol/base/text.h"
#include "protocol/base/utc_text.h"
#include "protocol/base/utf8.h"
#include "server/base/internal_topic_names.h"

namespace gneiss::server {
namespace {

using BackedUpPartition = protocol::BackupResponse::BackedUpPartition;

std::int64_t AgeSeconds(const BackedUpPartition& one) {
  return one.age_ms < 0 ? -1 : one.age_ms / 1000;
}

void AddProblemsOf(const BackedUpPartition& one, const BackupReportOptions& options,
                   std::vector<std::string>& problems) {
  const std::string name = one.topic + "-" + std::to_string(one.partition) + ": ";
  if (one.use == "none" && one.problem.empty()) {
    if (std::ranges::count(options.topics, one.topic) > 0)
      problems.push_back(name + "it is not backed up");
    return;
  }
  for (const auto& gap : one.gaps)
    problems.push_back(name + "offsets " + OffsetRangeText(gap.begin, gap.end) + " are lost");
  if (!one.problem.empty()) {
    problems.push_back(name + one.problem);
  } else if (one.is_importing || one.end_offset < 0) {
    problems.push_back(name + "it has no backup yet");
  } else if (options.age_max_seconds &&
             (one.age_ms < 0 || AgeSeconds(one) > *options.age_max_seconds)) {
    problems.push_back(name + "its backup is older than " +
                       std::to_string(*options.age_max_seconds) + " s");
  }
}

boost::json::value NumberOrNull(std::int64_t number) {
  return number < 0 ? boost::json::value() : boost::json::value(number);
}

boost::json::object ReportAsJson(const protocol::BackupResponse& report) {
  boost::json::array partitions, deleted;
  for (const BackedUpPartition& one : report.partitions) {
    boost::json::array gaps;
    for (const auto& gap : one.gaps)
      gaps.push_back(boost::json::object{{"start_offset", gap.begin}, {"end_offset", gap.end}});
    partitions.push_back(
        boost::json::object{{"topic", one.topic},
                            {"partition", one.partition},
                            {"use", one.use},
                            {"start_offset", NumberOrNull(one.start_offset)},
                            {"end_offset", NumberOrNull(one.end_offset)},
                            {"gaps", gaps},
                            {"log_end_offset", NumberOrNull(one.log_end_offset)},
                            {"expired_from_offset", NumberOrNull(one.expired_from_offset)},
                            {"age_seconds", NumberOrNull(AgeSeconds(one))},
                            {"uploaded_at_ms", NumberOrNull(one.uploaded_at)},
                            {"checked_at_ms", NumberOrNull(one.checked_at)},
                            {"bytes", one.bytes},
                            {"dropped_bytes", one.dropped_bytes},
                            {"repaired_objects", one.repaired_objects}});
  }
  for (const auto& one : report.deleted_topics)
    deleted.push_back(boost::json::object{
        {"topic", one.name}, {"id", one.id}, {"deleted_at_ms", NumberOrNull(one.deleted_at)}});
  return {{"ok", report.problems.empty()},
          {"problems", boost::json::array(report.problems.begin(), report.problems.end())},
          {"partitions", partitions},
          {"deleted_topics", deleted}};
}

void PrintBackupTable(const std::vector<BackedUpPartition>& partitions, std::ostream& out) {
  std::vector<std::array<std::string, 9>> rows{{"TOPIC", "PARTITION", "USE", "RESTORABLE",
                                                "NOT-UPLOADED", "AGE-SECONDS", "BYTES", "EXPIRED",
                                                "CHECKED"}};
  for (const BackedUpPartition& one : partitions) {
    const bool is_unused = (one.topic == kOffsetsTopic || one.topic == kShareStateTopic) &&
                           one.end_offset == 0 && one.log_end_offset <= 0;
    if (one.use == "none" || is_unused) continue;
    rows.push_back({one.topic, std::to_string(one.partition), one.use,
                    OffsetRangeText(one.start_offset, one.end_offset),
                    OffsetRangeText(one.end_offset, one.log_end_offset),
                    one.age_ms < 0 ? "unknown" : std::to_string(AgeSeconds(one)),
                    std::to_string(one.bytes),
                    OffsetRangeText(one.expired_from_offset, one.start_offset),
                    one.checked_at < 0 ? "-" : UtcText(one.checked_at, TimePrecision::kSeconds)});
  }
  for (std::size_t column = 0; column + 1 < rows.front().size(); ++column) {
    std::size_t width = 0;
    for (const auto& row : rows) width = std::max(width, row[column].size());
    for (auto& row : rows) row[column].resize(width, ' ');
  }
  for (const auto& row : rows) out << PrintableText(Join(row, "  ")) << '\n';
}

void PrintReportAsText(const protocol::BackupResponse& report, std::ostream& out) {
  if (!report.partitions.empty()) PrintBackupTable(report.partitions, out);
  std::set<std::string> without_backup;
  std::int64_t repaired = 0;
  for (const BackedUpPartition& one : report.partitions) {
    if (one.use == "none" && one.topic != kTransactionTopic) without_backup.insert(one.topic);
    repaired += one.repaired_objects;
  }
  if (!without_backup.empty())
    out << "Not backed up, for lack of gneiss.remote.backup=true: "
        << PrintableText(Join(without_backup, ", ")) << '\n';
  if (repaired > 0)
    out << "Lost objects that were uploaded again since the brokers' start: " << repaired << '\n';
  for (const auto& one : report.deleted_topics) out << DeletedTopicText(one) << '\n';
  for (const std::string& problem : report.problems)
    out << "Problem: " << PrintableText(problem) << '\n';
  if (!report.problems.empty()) {
    out << "The backup has problems.\n";
  } else {
    out << (without_backup.empty()
                ? "The backup has no problems.\n"
                : "Some topics have no backup. What is backed up has no problems.\n");
  }
}

}  // namespace

std::string OffsetRangeText(std::int64_t begin, std::int64_t end) {
  if (begin < 0 || end < 0) return "unknown";
  return begin >= end ? "none" : std::to_string(begin) + "-" + std::to_string(end - 1);
}

std::string DeletedTopicText(const protocol::BackupResponse::DeletedTopic& topic) {
  return PrintableText("Deleted: " + topic.name + " (id " + topic.id + ")") +
         (topic.deleted_at < 0 ? "" : " at " + UtcText(topic.deleted_at, TimePrecision::kSeconds));
}

int PrintBackupReport(protocol::BackupResponse report, const BackupReportOptions& options,
                      std::ostream& out) {
  std::ranges::sort(report.partitions, {},
                    [](const auto& one) { return std::tie(one.topic, one.partition); });
  for (const BackedUpPartition& one : report.partitions)
    AddProblemsOf(one, options, report.problems);
  for (const std::string& topic : options.topics) {
    if (!std::ranges::binary_search(report.partitions, topic, {}, &BackedUpPartition::topic))
      report.problems.push_back(topic + ": there is no such topic");
  }
  std::set<bool> have_backup;  // of the applications' topics
  for (const BackedUpPartition& one : report.partitions) {
    if (!one.topic.starts_with('_')) have_backup.insert(one.use != "none");
  }
  if (options.topics.empty() && have_backup == std::set{false})
    report.problems.emplace_back("no topic is backed up: set gneiss.remote.backup=true");
  if (options.as_json) {
    out << boost::json::serialize(ReportAsJson(report)) << '\n';
  } else {
    PrintReportAsText(report, out);
  }
  return report.problems.empty() ? 0 : 2;
}

}  // namespace gneiss::server

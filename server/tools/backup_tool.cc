// SPDX-License-Identifier: Apache-2.0
// gneiss backup

#include <iostream>

#include "protocol/base/backoff.h"
#include "server/backup/backup_report.h"
#include "server/metadata/remote_configs.h"
#include "server/tools/backup_undo.h"
#include "server/tools/client_settings.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/interruption.h"
#include "server/tools/subcommands.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kBackupTopic = {"topic", Takes::kValue, "name",
                                     "May be repeated. Default: all, including the internal ones."};
constexpr OptionSpec kBackupJson = {"json", Takes::kNothing, "", "Print JSON."};
constexpr OptionSpec kBackupAge = {"max-age", Takes::kValue, "seconds",
                                   "A backup that is older is a problem."};
constexpr OptionSpec kBackupTimeout = {"timeout", Takes::kValue, "seconds",
                                       "Stop waiting after this time."};

constexpr OptionSpec kBackupStatusOptions[] = {kBootstrapServer, kCommandConfig, kBackupTopic,
                                               kBackupJson,      kBackupAge,     kBackupTimeout};
constexpr OptionSpec kBackupVerifyOptions[] = {
    kBootstrapServer,
    kCommandConfig,
    kBackupTopic,
    kBackupJson,
    kBackupAge,
    kBackupTimeout,
    {"read-data", Takes::kNothing, "", "Read every byte, and not only the end of each object."}};
constexpr OptionSpec kUndoOptions[] = {
    kBootstrapServer,
    kCommandConfig,
    kBackupTimeout,
    {"topic", Takes::kValue, "name|id", "The topic. --topic may be left out."},
    {"as", Takes::kValue, "name", "The topic to create. Default: the same name."},
    {"expired", Takes::kNothing, "", "The records that retention or DeleteRecords has removed."},
    {"replace", Takes::kNothing, "",
     "In place of a newer topic of that name, whose records it appends."},
    {"replaced", Takes::kNothing, "", "The records that take-back or a repair has replaced."},
    {"replication-factor", Takes::kValue, "number", "Default: the one that the topic had."}};
constexpr OptionSpec kTakeBackOptions[] = {
    kBootstrapServer,
    kCommandConfig,
    kBackupJson,
    kBackupTimeout,
    {"force", Takes::kNothing, "", "Even if the broker that has taken it is running."}};

constexpr std::string_view kBackupLetters = "b=bootstrap-server c=command-config";
constexpr Subcommand kBackupSubcommands[] = {
    {"status", "Show what a restore would return.", kBackupStatusOptions, "bootstrap-server",
     kBackupLetters},
    {"now", "Upload all records, group offsets and metadata.", kBackupStatusOptions,
     "bootstrap-server", kBackupLetters},
    {"verify", "Check each object, and upload lost ones again.", kBackupVerifyOptions,
     "bootstrap-server", kBackupLetters},
    {"undo", "Bring a deleted topic or removed records back.", kUndoOptions,
     "bootstrap-server topic", kBackupLetters, "topic"},
    {"take-back", "Own the bucket again after a restore has taken it.", kTakeBackOptions,
     "bootstrap-server", kBackupLetters},
};

// Leaders may be moving, and after a take-back each broker has yet to learn of it.
protocol::BackupResponse RunOnAllLeaders(BackupCalls& calls, protocol::BackupAction action,
                                         const std::vector<std::string>& topics,
                                         bool retries_brokers) {
  const TimePoint deadline = Clock::System().Now() + std::chrono::seconds(5);
  for (Backoff backoff(std::chrono::milliseconds(100), std::chrono::seconds(1));;) {
    protocol::BackupResponse report = calls.OnAll(action, topics);
    const auto is_unknown = [](const auto& one) { return one.use == "unknown"; };
    const bool retries = report.problems.empty()
                             ? std::ranges::any_of(report.partitions, is_unknown)
                             : retries_brokers;
    if (!retries || !backoff.Sleep(deadline)) return report;
  }
}

// Uploads end at the last stable offset. Records that arrive meanwhile are not waited for.
protocol::BackupResponse UploadAll(BackupCalls& calls, const std::vector<std::string>& topics) {
  std::map<TopicPartition, std::int64_t> wanted;
  std::optional<TimePoint> deadline;
  for (Backoff backoff(std::chrono::milliseconds(20), std::chrono::seconds(1));;) {
    auto report = RunOnAllLeaders(calls, protocol::BackupAction::kUpload, topics, false);
    bool is_behind = false;
    for (auto& one : report.partitions) {
      const std::int64_t end =
          wanted.try_emplace({one.topic, one.partition}, one.log_end_offset).first->second;
      if (one.use == "none" || !one.problem.empty() || one.end_offset >= end) continue;
      is_behind = true;
      one.problem = "offsets " + server::OffsetRangeText(one.end_offset, end) +
                    " are not uploaded; look for an open transaction";
    }
    if (!deadline) deadline = Clock::System().Now() + std::chrono::seconds(3);
    if (!is_behind || !backoff.Sleep(*deadline)) return report;
  }
}

int RunBackupCommand(Cluster& cluster, std::string_view command, const Options& options) {
  using enum protocol::BackupAction;
  BackupCalls calls(cluster, DeadlineOf(options));
  if (!cluster.Serves(protocol::BackupRequest::kApiKey))
    throw CommandFailed("The broker is not Gneiss 0.5.0 or later.");
  if (command == "undo") return RunUndo(cluster, calls, options);
  const server::BackupReportOptions shown{options.Has("json"), FindPositive(options, "max-age"),
                                          options.All("topic")};
  if (command == "now")
    return server::PrintBackupReport(UploadAll(calls, shown.topics), shown, std::cout);
  const bool takes_back = command == "take-back";
  if (takes_back) calls.OnAny(options.Has("force") ? kForceTakeBack : kTakeBack);
  protocol::BackupAction action = command == "status" ? kStatus : kUpload;
  if (command == "verify") action = options.Has("read-data") ? kVerifyAllBytes : kVerify;
  return server::PrintBackupReport(RunOnAllLeaders(calls, action, shown.topics, takes_back), shown,
                                   std::cout);
}

}  // namespace

int RunBackup(const Arguments& arguments) {
  const SubcommandLine line("gneiss backup",
                            "The backup in the bucket of tiered storage. Exit code 0: no problems, "
                            "2: problems, 1: an error.\nWith --config=FILE in place of "
                            "--bootstrap-server, status and verify read the bucket themselves.",
                            kBackupSubcommands, WithCommandFirst(arguments));
  try {
    const Options& options = line.options();
    Settings settings = ReadSettings(options.Find("command-config"));
    if (options.Has("replace")) settings["client.id"] = server::kUndoClientId;
    Cluster cluster(options.Get("bootstrap-server"), settings);
    cluster.UseGneissApis();
    return RunBackupCommand(cluster, line.command(), options);
  } catch (const Failure& failure) {
    GiveUp("Error: " + PlainText(failure));
  } catch (const Interrupted&) {
    std::cerr << "Not finished. Run the command again.\n";
    return kExitNotOk;
  }
}

}  // namespace gneiss::tools

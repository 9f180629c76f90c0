// SPDX-License-Identifier: Apache-2.0
#include "server/tools/backup_undo.h"

#include <algorithm>
#include <iostream>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "protocol/messages/describe_log_dirs.h"
#include "server/backup/backup_report.h"
#include "server/metadata/remote_configs.h"
#include "server/net/client/calls/create_topics.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/config_calls.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::BackupAction;
using server::kRemoteSourceConfig;
using UndoPlan = protocol::BackupResponse;

UndoPlan FetchUndoPlan(BackupCalls& calls, const std::string& source, BackupAction action) {
  // The manifests may not have followed the log start yet.
  if (action == BackupAction::kPlanUndoExpired) calls.OnAll(BackupAction::kUpload, {source});
  UndoPlan plan = calls.OnAny(action, {source});
  if (plan.deleted_topics.empty() && action == BackupAction::kPlanUndoDeleted)
    throw CommandFailed("The bucket has no deleted topic " + source +
                        ". It keeps a topic that had gneiss.remote.backup=true or was tiered, for "
                        "gneiss.remote.delete.delay.ms. For records that retention or "
                        "DeleteRecords has removed, add --expired --as NAME.");
  if (plan.deleted_topics.empty()) throw CommandFailed("The bucket has no topic " + source + ".");
  if (plan.partitions.empty())
    throw CommandFailed("Several topics had that name. Give one of their ids in its place.\n" +
                        Join(plan.deleted_topics, "\n", server::DeletedTopicText));
  const auto has_records = [action](const auto& one) {
    return action == BackupAction::kPlanUndoExpired ? one.expired_from_offset < one.start_offset
                                                    : one.dropped_bytes > 0;
  };
  if (action != BackupAction::kPlanUndoDeleted &&
      std::ranges::none_of(plan.partitions, has_records))
    throw CommandFailed("The bucket has no such records of " + source + ".");
  return plan;
}

// Whether an earlier run has created the topic. Its end offsets may differ.
bool ResumesUndo(Cluster& cluster, const UndoPlan& plan, const std::string& target) {
  if (std::ranges::count(ListTopics(cluster), target, &Topic::name) == 0) return false;
  auto found = DescribeTopicConfigs(cluster, {target}, {kRemoteSourceConfig});
  for (const auto& [name, value] : plan.configs) {
    if (name == kRemoteSourceConfig &&
        found[target][name].starts_with(value.substr(0, value.rfind(':'))))
      return true;
  }
  throw CommandFailed("Topic " + target + " exists. Choose another name with --as.");
}

// The objects are not compressed, so their size then says little.
bool WillBeCompressed(Cluster& cluster, const UndoPlan& plan) {
  constexpr std::string_view kKey = "gneiss.storage.compression";
  for (const auto& [name, value] : plan.configs) {
    if (name == kKey) return value == "zstd";
  }
  const std::string broker = std::to_string(*cluster.NodeIds().begin());
  return std::ranges::any_of(
      DescribeConfig(cluster, ConfigKind::kBroker, broker, Synonyms::kWithout),
      [kKey](const ConfigEntry& one) { return one.name == kKey && one.value == "zstd"; });
}

// A tiered topic may be far larger than the disks.
void CheckRoomForUndo(Cluster& cluster, const UndoPlan& plan, std::int64_t bytes) {
  cluster.Metadata(std::vector<std::string>());  // a broker may have been fenced
  std::int64_t usable = 0;
  protocol::DescribeLogDirsRequest request;
  request.topics.emplace();
  for (const std::int32_t broker : cluster.NodeIds()) {
    const auto response = cluster.Call<protocol::DescribeLogDirsResponse>(request, broker);
    Check(response.error_code);
    for (const auto& directory : response.results)
      usable += std::max<std::int64_t>(directory.usable_bytes, 0);
  }
  if (bytes > usable && !WillBeCompressed(cluster, plan))
    throw CommandFailed(
        "The replicas need " + SizeText(bytes) + ", and the brokers have " + SizeText(usable) +
        " free. Lower --replication-factor, or read the topic with gneiss run --restore_topics.");
}

void CreateUndoTopic(Cluster& cluster, const UndoPlan& plan, const std::string& target,
                     BackupAction action) {
  std::int64_t bytes = 0;
  for (const auto& one : plan.partitions)
    bytes += action == BackupAction::kPlanUndoDeleted ? one.bytes : one.dropped_bytes;
  bytes *= std::max<std::int64_t>(plan.replication_factor, 1);
  cluster.Retry([&] { CheckRoomForUndo(cluster, plan, bytes); });
  client::CreateTopics::Topic topic{target, static_cast<std::int32_t>(plan.partitions.size()),
                                    plan.replication_factor};
  for (const auto& [name, value] : plan.configs) topic.configs.push_back({name, value});
  const auto created = cluster.Call(client::CreateTopics{{topic}, cluster.timeout_ms()}).front();
  Check(created.error_code, created.error_message);
}

// The plan and each leader may name the same gap.
void AddUndoGaps(const std::string& target, const UndoPlan::BackedUpPartition& one,
                 std::set<std::string>& problems) {
  for (const auto& gap : one.gaps)
    problems.insert(TopicPartition{target, one.partition}.ToString() +
                    ": the bucket lacks offsets " + server::OffsetRangeText(gap.begin, gap.end));
}

// Until the high watermarks have reached what the leaders have downloaded.
protocol::BackupResponse AwaitImport(BackupCalls& calls, const std::string& target,
                                     std::size_t count, std::set<std::string>& problems) {
  for (bool was_seen = false;;) {
    protocol::BackupResponse status = calls.OnAll(BackupAction::kUndoStatus, {target});
    if (std::exchange(was_seen, !status.partitions.empty()) && status.partitions.empty())
      throw CommandFailed("Topic " + target + " was deleted.");
    std::size_t done = 0;
    std::string pending;
    for (const auto& one : status.partitions) {
      AddUndoGaps(target, one, problems);
      if (one.use != "unknown" && !one.is_importing) {
        ++done;
      } else if (pending.empty() || !one.problem.empty()) {
        pending = "; " + std::to_string(one.partition) +
                  (one.problem.empty() ? " is at offset " + std::to_string(one.log_end_offset)
                                       : " waits: " + PrintableText(one.problem));
      }
    }
    if (done >= count) return status;
    calls.Pause("Partitions: " + std::to_string(done) + " of " + std::to_string(count) + pending);
  }
}

}  // namespace

int RunUndo(Cluster& cluster, BackupCalls& calls, const Options& options) {
  options.Forbid("expired", {"replaced"});
  const BackupAction action = options.Has("expired")    ? BackupAction::kPlanUndoExpired
                              : options.Has("replaced") ? BackupAction::kPlanUndoReplaced
                                                        : BackupAction::kPlanUndoDeleted;
  if (options.All("topic").size() != 1) throw CommandFailed("Name one topic.");
  UndoPlan plan = FetchUndoPlan(calls, options.Get("topic"), action);
  plan.replication_factor = static_cast<std::int16_t>(
      FindPositive(options, "replication-factor", INT16_MAX).value_or(plan.replication_factor));
  const std::string target = options.Get("as", plan.partitions.front().topic);
  if (!ResumesUndo(cluster, plan, target)) CreateUndoTopic(cluster, plan, target, action);
  const bool is_deleted = action == BackupAction::kPlanUndoDeleted;
  const auto offsets =
      is_deleted ? calls.OnAny(BackupAction::kRestoreOffsets, {target}, plan.groups) : UndoPlan();
  for (const std::string& group : offsets.groups)
    std::cout << "Restored the offsets of group " << PrintableText(group) << ".\n";
  std::set<std::string> problems(plan.problems.begin(), plan.problems.end());
  problems.insert(offsets.problems.begin(), offsets.problems.end());
  const auto status = AwaitImport(calls, target, plan.partitions.size(), problems);
  for (std::size_t i = 0; i < plan.partitions.size(); ++i) {
    auto& planned = plan.partitions[i];
    const std::string name = TopicPartition{target, planned.partition}.ToString();
    const std::int64_t end = status.partitions[i].log_end_offset;
    std::cout << name << " has the end offset " << end << ".\n";
    if (!is_deleted) continue;
    if (planned.open_transactions > 0)
      std::cout << name << " has aborted the transactions that were open at the deletion: "
                << planned.open_transactions << ".\n";
    AddUndoGaps(target, planned, problems);
    if (end < planned.end_offset) planned.problem = "it was not filled to its end";
    if (!planned.problem.empty()) problems.insert(name + ": " + planned.problem);
  }
  // Otherwise another run can restore the remaining offsets.
  if (offsets.problems.empty())
    AlterConfig(cluster, ConfigKind::kTopic, target, {ConfigToDelete(kRemoteSourceConfig)});
  for (const std::string& problem : problems)
    std::cout << "Problem: " << PrintableText(problem) << "\n";
  std::cout << "Topic " << target << " is restored" << (problems.empty() ? ".\n" : " in part.\n");
  return problems.empty() ? 0 : kExitNotOk;
}

}  // namespace gneiss::tools

// SPDX-License-Identifier: Apache-2.0
#include "server/tools/backup_undo.h"

#include <algorithm>
#include <iostream>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "protocol/messages/describe_log_dirs.h"
#include "server/backup/backup_report.h"
#include "server/config/event_topics.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/remote_configs.h"
#include "server/net/client/calls/create_topics.h"
#include "server/tools/backup_replace.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/config_calls.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::BackupAction;
using server::kRemoteReplacingConfig;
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

// The configs that an undo sets. Nothing: there is no such topic.
std::optional<Settings> UndoStateOf(Cluster& cluster, const std::string& topic) {
  if (std::ranges::count(ListTopics(cluster), topic, &Topic::name) == 0) return std::nullopt;
  return DescribeTopicConfigs(cluster, {topic},
                              {kRemoteSourceConfig, kRemoteReplacingConfig})[topic];
}

// Whether an earlier run has created the topic. Its end offsets may differ.
bool ResumesUndo(std::optional<Settings>& state, const UndoPlan& plan) {
  return state && std::ranges::any_of(plan.configs, [&](const auto& config) {
           return config.name == kRemoteSourceConfig &&
                  (*state)[config.name].starts_with(
                      config.value.substr(0, config.value.rfind(':')));
         });
}

// An interrupted run with --replace has left a second deleted topic of that name.
std::string SourceOfUndo(Cluster& cluster, const Options& options) {
  const std::string name = options.Get("topic");
  auto state = options.Has("replace") ? UndoStateOf(cluster, name) : std::nullopt;
  const std::string source = state ? (*state)[kRemoteSourceConfig] : "";
  return source.starts_with(name + ":") ? std::string(Split(source, ':')[1]) : name;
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

void AwaitRoomForUndo(Cluster& cluster, const UndoPlan& plan, BackupAction action) {
  std::int64_t bytes = 0;
  for (const auto& one : plan.partitions)
    bytes += action == BackupAction::kPlanUndoDeleted ? one.bytes : one.dropped_bytes;
  bytes *= std::max<std::int64_t>(plan.replication_factor, 1);
  cluster.Retry([&] { CheckRoomForUndo(cluster, plan, bytes); });
}

void SetConfig(UndoPlan& plan, const std::string& name, const std::optional<std::string>& value) {
  std::erase_if(plan.configs, [&](const auto& config) { return config.name == name; });
  if (value) plan.configs.push_back({name, *value});
}

void CreateUndoTopic(Cluster& cluster, const UndoPlan& plan, const std::string& target,
                     bool validate_only = false) {
  client::CreateTopics::Topic topic{target, static_cast<std::int32_t>(plan.partitions.size()),
                                    plan.replication_factor};
  for (const auto& [name, value] : plan.configs) topic.configs.push_back({name, value});
  const auto created = cluster
                           .Call(client::CreateTopics{.topics = {topic},
                                                      .timeout_ms = cluster.timeout_ms(),
                                                      .validate_only = validate_only})
                           .front();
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

// Members that kept running have positions in another log, or have found no offsets.
UndoPlan RestoreOffsets(Cluster& cluster, BackupCalls& calls, const UndoPlan& plan,
                        const std::string& target, bool is_new) {
  std::vector<std::string> problems;
  const auto for_each_group = [&](auto step) {
    for (const std::string& group : plan.groups) {
      try {
        step(cluster, group, target);
      } catch (const Failure& failure) {
        problems.push_back("members of group " + group +
                           " may keep other positions: " + PlainText(failure));
      }
    }
  };
  if (is_new) for_each_group(ForgetPositions);
  UndoPlan restored = calls.OnAny(BackupAction::kRestoreOffsets, {target}, plan.groups);
  for_each_group(RejoinReaders);
  restored.problems.insert(restored.problems.end(), problems.begin(), problems.end());
  return restored;
}

std::string NameOfNewerCopy(const std::string& target, const std::string& id) {
  return target.substr(0, 200) + "-newer-" + id.substr(0, 8);
}

// Returns the id of the newer topic.
std::string ReplaceNewerTopic(Cluster& cluster, BackupCalls& calls, UndoPlan& plan,
                              const std::string& target) {
  CreateUndoTopic(cluster, plan, NameOfNewerCopy(target, "check"), /*validate_only=*/true);
  std::string newer = DeleteNewerTopic(cluster, calls, target);
  SetConfig(plan, kRemoteReplacingConfig, newer);
  try {
    CreateUndoTopic(cluster, plan, target);
  } catch (const Failure& failure) {
    throw CommandFailed(PlainText(failure) +
                        "\nThe bucket keeps both topics for a day. Undo the older one by its id, "
                        "and the newer one with: gneiss backup undo " +
                        newer + " --as NAME");
  }
  return newer;
}

// They come back from the bucket as a topic of their own, which stays if anything fails.
void AppendNewerRecords(Cluster& cluster, BackupCalls& calls, const std::string& id,
                        const std::string& target, std::set<std::string>& problems) {
  // If its backup was turned off and on, the bucket has it several times, the newest last.
  const auto known = calls.OnAny(BackupAction::kPlanUndoDeleted, {id}).deleted_topics;
  UndoPlan plan =
      FetchUndoPlan(calls, known.empty() ? id : known.back().id, BackupAction::kPlanUndoDeleted);
  const std::string newer = NameOfNewerCopy(target, id);
  for (const std::string& problem : plan.problems) problems.insert(newer + ": " + problem);
  for (const auto& one : plan.partitions) {
    AddUndoGaps(newer, one, problems);
    if (!one.problem.empty()) problems.insert(newer + ": " + one.problem);
  }
  if (std::ranges::all_of(plan.partitions, [](const auto& one) { return one.end_offset <= 0; }))
    return;
  SetConfig(plan, "retention.ms", "-1");
  SetConfig(plan, "retention.bytes", "-1");
  SetConfig(plan, server::kRemoteBackupConfig, "false");
  SetConfig(plan, server::kDelayTargetConfig, std::nullopt);
  if (auto state = UndoStateOf(cluster, newer); !ResumesUndo(state, plan))
    CreateUndoTopic(cluster, plan, newer);
  AwaitImport(calls, newer, plan.partitions.size(), problems);
  try {
    const std::size_t count = AppendTopic(cluster, newer, target);
    std::cout << "Appended the records of the newer topic: " << count << ".\n";
  } catch (const Failure& failure) {
    if (IsTransient(failure)) throw;  // another run repeats it
    problems.insert("not all records of the newer topic were appended, and they stay in " + newer +
                    ": " + PlainText(failure));
    return AlterConfig(cluster, ConfigKind::kTopic, newer, {ConfigToDelete(kRemoteSourceConfig)});
  }
  DeleteTopics(cluster, {newer});
}

}  // namespace

int RunUndo(Cluster& cluster, BackupCalls& calls, const Options& options) {
  options.Forbid("expired", {"replaced"});
  options.Forbid("replace", {"as", "expired", "replaced"});
  const BackupAction action = options.Has("expired")    ? BackupAction::kPlanUndoExpired
                              : options.Has("replaced") ? BackupAction::kPlanUndoReplaced
                                                        : BackupAction::kPlanUndoDeleted;
  if (options.All("topic").size() != 1) throw CommandFailed("Name one topic.");
  UndoPlan plan = FetchUndoPlan(calls, SourceOfUndo(cluster, options), action);
  plan.replication_factor = static_cast<std::int16_t>(
      FindPositive(options, "replication-factor", INT16_MAX).value_or(plan.replication_factor));
  const std::string target = options.Get("as", plan.partitions.front().topic);
  const bool is_deleted = action == BackupAction::kPlanUndoDeleted;
  std::optional<Settings> state = UndoStateOf(cluster, target);
  const bool resumes = ResumesUndo(state, plan);
  std::string newer = resumes ? (*state)[kRemoteReplacingConfig] : "";
  if (state && (!resumes || !newer.empty()) && !options.Has("replace")) {
    if (!is_deleted || options.Has("as"))
      throw CommandFailed("Topic " + target + " exists. Choose another name with --as.");
    throw CommandFailed("Topic " + target +
                        " exists again; a running client may have created it. Add --replace to "
                        "restore the deleted topic under that name and append the newer records to "
                        "it, or choose another name with --as.");
  }
  if (!resumes) {
    if (options.Has("replication-factor"))
      SetConfig(plan, server::kReplicationConfig, std::nullopt);
    AwaitRoomForUndo(cluster, plan, action);
    if (state) {
      newer = ReplaceNewerTopic(cluster, calls, plan, target);
    } else {
      CreateUndoTopic(cluster, plan, target);
    }
  }
  const auto offsets =
      is_deleted ? RestoreOffsets(cluster, calls, plan, target, !resumes) : UndoPlan();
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
  if (!newer.empty()) {
    AppendNewerRecords(cluster, calls, newer, target, problems);
    AlterConfig(cluster, ConfigKind::kTopic, target, {ConfigToDelete(kRemoteReplacingConfig)});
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

// SPDX-License-Identifier: Apache-2.0
#include "server/tools/backup_calls.h"

#include <algorithm>
#include <iostream>
#include <thread>
#include <utility>

#include "server/tools/cluster_commands.h"
#include "server/tools/interruption.h"
#include "server/tools/text.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {
namespace {

// All brokers name a partition without a backup, and a former leader may name it too.
int RankOfEntry(const protocol::BackupResponse::BackedUpPartition& one) {
  if (one.use == "unknown") return 0;
  if (!one.problem.empty()) return 2;
  return one.use == "none" ? 1 : 3;
}

}  // namespace

void BackupCalls::Pause(const std::string& progress) {
  using std::chrono::milliseconds;
  ThrowIfInterrupted(deadline_);
  const TimePoint now = Clock::System().Now();
  if (now >= printed_at_ + std::chrono::seconds(5)) {
    std::cerr << progress << "\n";
    printed_at_ = now;
  }
  std::this_thread::sleep_for(
      std::clamp<TimePoint::duration>((now - began_at_) / 8, milliseconds(2), milliseconds(500)));
}

// A broker that is down must not take so long that the others' jobs expire.
BackupCalls::Response BackupCalls::Call(const protocol::BackupRequest& request,
                                        std::int32_t broker) {
  try {
    Response response = cluster_.Retry({std::chrono::seconds(3)},
                                       [&] { return cluster_.Call<Response>(request, broker); });
    Check(response.error_code, response.error_text);
    return response;
  } catch (const Failure& failure) {
    if (broker == Cluster::kAny ||
        failure.code() == protocol::ErrorCode::kClusterAuthorizationFailed)
      throw;
    Response failed;
    failed.problems = {PlainText(failure)};
    return failed;
  }
}

std::map<std::int32_t, BackupCalls::Response> BackupCalls::Run(
    protocol::BackupRequest request, const std::set<std::int32_t>& brokers) {
  std::map<std::int32_t, Response> responses;
  for (const std::int32_t broker : brokers) responses[broker] = Call(request, broker);
  while (std::ranges::any_of(responses, [](const auto& one) { return one.second.job != 0; })) {
    std::int64_t done = 0, total = 0, bytes = 0;
    for (const auto& [broker, response] : responses) {
      done += response.done_partitions;
      total += response.total_partitions;
      bytes += response.bytes;
    }
    Pause(total == 0 ? "Waiting for the bucket."
                     : "Partitions: " + std::to_string(done) + " of " + std::to_string(total) +
                           " (" + SizeText(bytes) + ")");
    for (auto& [broker, response] : responses) {
      request.job = response.job;
      if (request.job != 0) response = Call(request, broker);
    }
  }
  return responses;
}

BackupCalls::Response BackupCalls::OnAny(protocol::BackupAction action,
                                         std::vector<std::string> topics,
                                         std::vector<std::string> groups) {
  const protocol::BackupRequest request{
      std::to_underlying(action), 0, std::move(topics), {}, std::move(groups)};
  return cluster_.Retry({cluster_.call_time()},
                        [&] { return Run(request, {Cluster::kAny}).begin()->second; });
}

BackupCalls::Response BackupCalls::OnAll(protocol::BackupAction action,
                                         const std::vector<std::string>& topics) {
  std::map<TopicPartition, Response::BackedUpPartition> partitions;
  for (const Topic& topic : ListTopics(cluster_)) {
    if (!topics.empty() && std::ranges::count(topics, topic.name) == 0) continue;
    for (const Partition& partition : topic.partitions) {
      auto& one = partitions[{topic.name, partition.index}];
      one.topic = topic.name;
      one.partition = partition.index;
      one.use = "unknown";
      one.start_offset = one.end_offset = one.log_end_offset = one.expired_from_offset = -1;
      one.age_ms = one.uploaded_at = one.checked_at = -1;
      one.problem = "no leader has reported it";
    }
  }
  Response all;
  for (auto& [broker, response] :
       Run({std::to_underlying(action), 0, topics, {}, {}}, cluster_.NodeIds())) {
    for (const std::string& problem : response.problems)
      all.problems.push_back("broker " + std::to_string(broker) + ": " + problem);
    for (const auto& one : response.deleted_topics) {
      if (std::ranges::count(all.deleted_topics, one) == 0) all.deleted_topics.push_back(one);
    }
    for (const auto& one : response.partitions) {
      auto& known = partitions.emplace(TopicPartition{one.topic, one.partition}, one).first->second;
      if (RankOfEntry(one) > RankOfEntry(known)) known = one;
    }
  }
  // If every broker has failed, a line for each partition would only bury the cause.
  const auto is_unknown = [](const auto& entry) { return entry.second.use == "unknown"; };
  if (topics.empty() && !all.problems.empty() && std::ranges::all_of(partitions, is_unknown))
    return all;
  for (auto& [name, one] : partitions) all.partitions.push_back(std::move(one));
  return all;
}

}  // namespace gneiss::tools

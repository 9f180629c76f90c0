// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/quorum_probe.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "protocol/messages/describe_quorum.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server::console {
namespace {

constexpr std::chrono::seconds kQuorumWaitMax{2};
// A replica fetches about twice a second.
constexpr std::int64_t kReplicaSilenceMsMax = 3000;

boost::json::value QuorumJson(const InternalClient& kafka) {
  protocol::DescribeQuorumRequest message;
  auto& topic = message.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  topic.partitions.emplace_back();
  const auto response = kafka.ToSelf().Call<protocol::DescribeQuorumResponse>(message);
  if (!response || response->topics.empty()) return nullptr;
  const auto& partitions = response->topics.front().partitions;
  if (partitions.empty() || partitions.front().error_code != 0) return nullptr;
  const auto& quorum = partitions.front();
  boost::json::array replicas;
  std::int64_t now = -1;  // by the leader's clock
  for (const auto& voter : quorum.current_voters) now = std::max(now, voter.last_fetch_timestamp);
  const auto add = [&](const auto& replica, const char* role) {
    const std::int64_t lag =
        quorum.high_watermark - std::max<std::int64_t>(0, replica.log_end_offset);
    replicas.push_back(
        {{"id", replica.replica_id},
         {"role", role},
         {"responds", replica.replica_id == quorum.leader_id ||
                          (replica.last_fetch_timestamp >= 0 &&
                           now - replica.last_fetch_timestamp < kReplicaSilenceMsMax)},
         {"log_end_offset", replica.log_end_offset},
         {"lag", std::max<std::int64_t>(0, lag)}});
  };
  for (const auto& voter : quorum.current_voters) {
    add(voter, voter.replica_id == quorum.leader_id ? "leader" : "follower");
  }
  for (const auto& observer : quorum.observers) add(observer, "observer");
  return {{"leader", quorum.leader_id},
          {"epoch", quorum.leader_epoch},
          {"high_watermark", quorum.high_watermark},
          {"replicas", std::move(replicas)}};
}

}  // namespace

boost::json::value QuorumProbe::Describe(const InternalClient& kafka) {
  const Attempt attempt = CurrentAttempt(kafka);
  if (!attempt.response.valid()) return nullptr;
  if (attempt.response.wait_until(attempt.deadline) != std::future_status::ready) return nullptr;
  return attempt.response.get();
}

QuorumProbe::Attempt QuorumProbe::CurrentAttempt(const InternalClient& kafka) {
  const MutexLock lock(mutex_);
  if (!attempt_.response.valid() ||
      attempt_.response.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    std::packaged_task<boost::json::value()> call([kafka] { return QuorumJson(kafka); });
    attempt_ = {call.get_future().share(), Clock::System().Now() + kQuorumWaitMax};
    if (!worker_.Post(std::move(call))) attempt_ = {};
  }
  return attempt_;
}

}  // namespace gneiss::server::console

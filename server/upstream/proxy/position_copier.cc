// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/position_copier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/list_groups.h"
#include "server/base/error_mapping.h"
#include "server/upstream/offsets/offsets_client.h"
#include "server/upstream/proxy/source_leader.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kFirstPositionCopyDelay{1000};  // lets a small mirror catch up
constexpr std::size_t kOffsetFetchesInFlightMax = 32;

}  // namespace

void PositionCopier::Start() {
  if (!parts_.client.config().groups.empty()) worker_.Start([this] { Run(); });
}

void PositionCopier::Stop() {
  worker_.Stop();
  const MutexLock lock(mutex_);
  mirrors_.clear();
}

void PositionCopier::SetLedPartitions(const std::vector<PartitionPtr>& led) {
  const MutexLock lock(mutex_);
  const std::size_t count_before = std::exchange(mirrors_, {}).size();
  for (const PartitionPtr& partition : led) {
    if (partition->config->link.IsMirror()) mirrors_.push_back(partition);
  }
  if (mirrors_.size() <= count_before) return;
  const auto delay = std::min(kFirstPositionCopyDelay, parts_.client.config().refresh_interval);
  due_ = std::min(due_, Clock::System().Now() + delay);
  worker_.Wake();
}

Status PositionCopier::CopyTopic(const TopicImage& topic, const std::vector<Offset>& ends) {
  Targets targets;
  for (std::size_t i = 0; i < ends.size(); ++i) {
    const TopicPartition tp{topic.name, PartitionId(static_cast<std::int32_t>(i))};
    if (ends[i] != kNoOffset) targets[tp] = {topic.id, ends[i]};
  }
  const MutexLock round(round_mutex_);
  return Copy(targets);
}

void PositionCopier::Run() {
  while (AwaitRound()) {
    {
      const MutexLock round(round_mutex_);
      const Status copied = Copy(LedTargets());
      VLOG_IF(1, !copied) << "upstream: group offsets were not copied: " << copied.error().detail;
    }
    const MutexLock lock(mutex_);
    due_ = std::min(due_, Clock::System().Now() + parts_.client.config().refresh_interval);
  }
}

bool PositionCopier::AwaitRound() {
  for (TimePoint wake_at; worker_.Wait(wake_at);) {
    const MutexLock lock(mutex_);
    wake_at = mirrors_.empty() ? TimePoint::max() : due_;
    if (Clock::System().Now() < wake_at) continue;
    due_ = TimePoint::max();
    return true;
  }
  return false;
}

PositionCopier::Targets PositionCopier::LedTargets() const {
  std::vector<PartitionPtr> mirrors;
  {
    const MutexLock lock(mutex_);
    mirrors = mirrors_;
  }
  Targets targets;
  for (const PartitionPtr& mirror : mirrors) {
    const CopyProgress progress = parts_.progress_of(*mirror);
    if (progress.is_stopped || progress.upstream_end == kNoOffset) continue;
    if (FindSourceLeader(parts_.client, *mirror) < BrokerId(0)) continue;
    const Offset end = mirror->log->offsets().high_watermark;
    // Else it may have been promoted, and `end` may count local records.
    if (parts_.partitions.Find(mirror->tp.topic, mirror->tp.partition) == mirror) {
      targets[mirror->tp] = {mirror->topic_id, end};
    }
  }
  return targets;
}

Status PositionCopier::Copy(const Targets& targets) const {
  Status all;
  if (targets.empty() || parts_.client.config().groups.empty()) return all;
  for (const BrokerId broker : parts_.client.brokers()) {
    if (Status copied = CopyFrom(broker, targets); !copied) all = std::move(copied);
  }
  return all;
}

Status PositionCopier::CopyFrom(BrokerId coordinator, const Targets& targets) const {
  const auto connection = parts_.client.Borrow(coordinator);
  GNEISS_ASSIGN_OR_RETURN(const std::vector<std::string> groups, ListGroups(*connection));
  Status all;
  auto unsent = groups.begin();
  for (const std::string& group : groups) {
    while (unsent != groups.end() && connection->in_flight() < kOffsetFetchesInFlightMax &&
           !connection->must_drain()) {
      GNEISS_RETURN_IF_ERROR(connection->Send(client::OffsetFetch{*unsent++}));
    }
    GNEISS_ASSIGN_OR_RETURN(auto response, connection->Receive(client::OffsetFetch{group}));
    if (response.error_code == client::kNotInResponse)
      return Fail(Errc::kMalformed, "the response lacks the group");
    auto positions = ReadUpstreamPositions(group, std::move(response), parts_.client.problems());
    if (Status stored = Store(group, std::move(positions), targets); !stored)
      all = std::move(stored);
  }
  return all;
}

Result<std::vector<std::string>> PositionCopier::ListGroups(UpstreamConnection& connection) const {
  GNEISS_ASSIGN_OR_RETURN(
      auto response, connection.Call<protocol::ListGroupsResponse>(protocol::ListGroupsRequest()));
  if (const auto error = protocol::ErrorCodeFromWire(response.error_code);
      error != ErrorCode::kNone) {
    return Fail(Errc::kWouldBlock, "ListGroups failed with " + std::string(ToString(error)));
  }
  std::vector<std::string> groups;
  for (auto& group : response.groups) {
    if (group.group_id.empty() || !parts_.client.config().groups.Matches(group.group_id)) continue;
    groups.push_back(std::move(group.group_id));
  }
  return groups;
}

Status PositionCopier::Store(const std::string& group, UpstreamPositions positions,
                             const Targets& targets) const {
  if (positions.must_retry) return Fail(Errc::kWouldBlock, "a group's coordinator is changing");
  std::vector<CopiedPosition> copies;
  for (auto& [tp, position] : positions.partitions) {
    const auto target = targets.find(tp);
    if (target == targets.end() || position.is_unstable) continue;
    copies.push_back({.key = {tp, target->second.topic_id},
                      .offset = std::min(position.offset, target->second.end),
                      .metadata = std::move(position.metadata)});
  }
  return copies.empty() ? Status() : parts_.offsets.CommitCopiedPositions(group, copies);
}

}  // namespace gneiss::server

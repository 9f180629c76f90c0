// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/position_copier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/list_groups.h"
#include "server/base/error_mapping.h"
#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/net/client/calls/find_coordinator.h"
#include "server/upstream/offsets/offsets_client.h"
#include "server/upstream/proxy/source_leader.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kFirstPositionCopyDelay{1000};  // lets a small mirror catch up
constexpr std::size_t kOffsetFetchesInFlightMax = 32;

// No broker lists the groups of an offline partition.
Status CheckCoordinators(UpstreamClient& client) {
  GNEISS_ASSIGN_OR_RETURN(const auto topics, client.DescribeTopics({kOffsetsTopic}));
  const auto is_offline = [](const auto& leader) { return leader.id < BrokerId(0); };
  if (std::ranges::none_of(topics.front()->leaders, is_offline)) return {};
  return Fail(Errc::kWouldBlock, "a group coordinator is offline");
}

// Without Describe on the cluster, ListGroups omits the groups that the user may not describe.
bool ListsAllGroups(UpstreamClient& client) {
  constexpr std::int32_t kDescribeBit = 1 << 8;
  protocol::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto response =
      client.To(kAnyUpstreamBroker).Call<protocol::DescribeClusterResponse>(request);
  return response && (response->cluster_authorized_operations & kDescribeBit) != 0;
}

// A user that may describe a group of any name may describe all. An operator who has narrowed
// upstream.groups has said which groups count, and is only warned.
Status CheckNoGroupIsHidden(UpstreamClient& client) {
  const std::string any = Uuid::Random().ToString();
  if (!client.config().groups.Matches(any) || ListsAllGroups(client)) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto found,
                          client.To(kAnyUpstreamBroker).Call(client::FindCoordinator{any}));
  if (found.error_code == 0) return {};
  return Fail(Errc::kWouldBlock,
              "upstream may hide groups: grant Describe on the cluster upstream, or name the "
              "groups in upstream.groups");
}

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
  if (parts_.client.config().groups.empty()) {
    LOG(INFO) << "upstream: no group offsets are copied, as upstream.groups is empty topic="
              << topic.name;
    return {};
  }
  const MutexLock round(round_mutex_);
  GNEISS_RETURN_IF_ERROR(CheckCoordinators(parts_.client));
  GNEISS_RETURN_IF_ERROR(CheckNoGroupIsHidden(parts_.client));
  GNEISS_ASSIGN_OR_RETURN(const Counts counts, Copy(targets));
  LOG(INFO) << "upstream: group offsets copied for a promotion topic=" << topic.name
            << " groups=" << counts.consumer << " share_groups=" << counts.share;
  WarnOfHiddenGroups("topic " + topic.name);
  return {};
}

void PositionCopier::WarnOfHiddenGroups(const std::string& subject) const {
  if (ListsAllGroups(parts_.client) || parts_.client.is_stopped()) return;
  parts_.client.problems().Warn(
      "groups of " + subject,
      "groups of " + subject +
          " may be missing: only those that the upstream user may describe are copied. With "
          "Describe on the cluster upstream, the log names the others");
}

void PositionCopier::Run() {
  for (bool has_checked = false; AwaitRound();) {
    {
      const MutexLock round(round_mutex_);
      const Targets targets = LedTargets();
      const Result<Counts> copied = Copy(targets);
      if (copied && !targets.empty() && !std::exchange(has_checked, true))
        WarnOfHiddenGroups("the mirrors");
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

Result<PositionCopier::Counts> PositionCopier::Copy(const Targets& targets) {
  Counts counts;
  if (targets.empty()) return counts;
  Status all;
  for (const BrokerId broker : parts_.client.brokers()) {
    if (Status copied = CopyFrom(broker, targets, counts); !copied) all = std::move(copied);
  }
  GNEISS_RETURN_IF_ERROR(all);
  return counts;
}

Status PositionCopier::CopyFrom(BrokerId coordinator, const Targets& targets, Counts& counts) {
  const auto connection = parts_.client.Borrow(coordinator);
  GNEISS_ASSIGN_OR_RETURN(const Groups listed, ListGroups(*connection));
  const std::vector<std::string>& groups = listed.consumer;
  Status all;
  const auto count = [&all](const Result<bool>& stored, std::size_t& counter) {
    if (!stored) all = std::unexpected(stored.error());
    if (stored.value_or(false)) ++counter;
  };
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
    count(Store(group, std::move(positions), targets), counts.consumer);
  }
  for (const std::string& group : listed.share)
    count(share_offsets_.Copy(*connection, group, targets), counts.share);
  return all;
}

Result<PositionCopier::Groups> PositionCopier::ListGroups(UpstreamConnection& connection) const {
  GNEISS_ASSIGN_OR_RETURN(
      auto response, connection.Call<protocol::ListGroupsResponse>(protocol::ListGroupsRequest()));
  if (const auto error = protocol::ErrorCodeFromWire(response.error_code);
      error != ErrorCode::kNone) {
    return Fail(Errc::kWouldBlock, "ListGroups failed with " + std::string(ToString(error)));
  }
  Groups groups;
  for (auto& group : response.groups) {
    if (group.group_id.empty() || !parts_.client.config().groups.Matches(group.group_id)) continue;
    (group.protocol_type == "share" ? groups.share : groups.consumer)
        .push_back(std::move(group.group_id));
  }
  return groups;
}

Result<bool> PositionCopier::Store(const std::string& group, UpstreamPositions positions,
                                   const Targets& targets) const {
  if (positions.must_retry) return Fail(Errc::kWouldBlock, "a group's coordinator is changing");
  if (positions.is_denied)
    return Fail(Errc::kWouldBlock, "grant Describe on group " + Quotable(group) +
                                       " upstream, or exclude it from upstream.groups");
  std::vector<CopiedPosition> copies;
  for (auto& [tp, position] : positions.partitions) {
    const auto target = targets.find(tp);
    if (target == targets.end() || position.is_unstable) continue;
    copies.push_back({.key = {tp, target->second.topic_id},
                      .offset = std::min(position.offset, target->second.end),
                      .metadata = std::move(position.metadata)});
  }
  if (copies.empty()) return false;
  GNEISS_RETURN_IF_ERROR(
      parts_.offsets.CommitCopiedPositions(group, copies, kCopiedOffsetsMemberId));
  return true;
}

}  // namespace gneiss::server

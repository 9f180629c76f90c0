// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/promotions.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include <glog/logging.h>

#include "server/cluster/member/peer_calls.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/replica/partitions/partition_table.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/topics/copy_plan.h"

namespace gneiss::server {
namespace {

using ListedOffsets = Result<client::ListOffsets::Reply>;

// A promotion is checked often at first. Once it is slow, its reason is logged.
constexpr std::chrono::milliseconds kPromotionCheckInterval{100};
constexpr std::chrono::milliseconds kSlowPromotionCheckInterval{1'000};
constexpr std::chrono::seconds kPromotionSlowAfter{10};
// Each check renews it. It expires if the promotion gets stuck, or its broker dies.
constexpr std::chrono::milliseconds kPromotionWriteHold{10'000};

void TakeListedOffsets(const ListedOffsets& response, std::vector<Offset>& offsets) {
  if (!response) return;
  for (const auto& partition : *response) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (partition.error_code == 0 && partition.offset >= 0) {
      offsets[index] = Offset(partition.offset);
    }
  }
}

// Gives up when the broker stops.
template <class T>
Result<T> AwaitUnlessStopped(const UpstreamClient& client, std::future<Result<T>>& result) {
  while (result.wait_for(kPromotionCheckInterval) != std::future_status::ready) {
    if (client.is_stopped()) return Fail(Errc::kShuttingDown, "the broker is shutting down");
  }
  return result.get();
}

}  // namespace

Offset PromotableOffset(const LinkedTopicParts& parts, const Partition& partition,
                        std::chrono::milliseconds hold) {
  if (!partition.leads || !parts.matches_upstream(partition)) return kNoOffset;
  if (hold.count() > 0 && (partition.config->link.mode != UpstreamMode::kPromote ||
                           !parts.hold_writes(partition, std::min(hold, kPromotionWriteHold)))) {
    return kNoOffset;
  }
  return partition.log->offsets().last_stable;
}

TimePoint Promotions::Advance() {
  const MetadataImagePtr image = parts_.metadata.image();
  const Clock& clock = Clock::System();
  std::map<Uuid, Promotion> earlier = std::exchange(pending_, {});
  TimePoint next = TimePoint::max();
  for (const auto& [name, topic] : image->topics()) {
    const TopicLink link = ReadTopicLink(*image, name);
    if (link.mode != UpstreamMode::kPromote) continue;
    Promotion& promotion =
        earlier.try_emplace(topic->id, Promotion{.began = clock.Now()}).first->second;
    if (promotion.due <= clock.Now()) {
      const std::string subject = "promotion of topic " + name;
      const Status completed = TryToComplete(*topic, *link.source, promotion);
      if (completed) {
        parts_.client.problems().Resolve(subject);
        LOG(INFO) << "mirror promoted topic=" << name;
        continue;
      }
      const bool is_slow = clock.Now() - promotion.began > kPromotionSlowAfter;
      if (is_slow && !parts_.client.is_stopped()) {
        parts_.client.problems().Report(
            subject, "the " + subject + " is waiting: " + completed.error().detail +
                         ". To cut over without what is missing, set gneiss.upstream=none");
      }
      promotion.due = clock.Now() + (is_slow && clock.Now() >= promotion.drains_until
                                         ? kSlowPromotionCheckInterval
                                         : kPromotionCheckInterval);
    }
    next = std::min(next, promotion.due);
    pending_.emplace(topic->id, std::move(promotion));
  }
  return next;
}

Status Promotions::TryToComplete(const TopicImage& topic, const UpstreamSource& source,
                                 Promotion& promotion) const {
  if (promotion.upstream_ends.empty()) {
    GNEISS_ASSIGN_OR_RETURN(promotion.upstream_ends, UpstreamEnds(topic.name, source));
  }
  const Offsets copied = CopiedEnds(topic);
  for (std::size_t i = 0; i < promotion.upstream_ends.size(); ++i) {
    if (i < copied.size() && copied[i] >= promotion.upstream_ends[i]) continue;
    return Fail(Errc::kTimedOut,
                "partition " + std::to_string(i) + " is stopped, behind or in an open transaction");
  }
  GNEISS_RETURN_IF_ERROR(CopyGroupsAndDrain(topic, copied, promotion));
  GNEISS_RETURN_IF_ERROR(SyncLogs(topic));
  const bool still_exists = parts_.metadata.image()->FindTopic(topic.id) != nullptr;
  if (still_exists && sync_.SetMode(topic.name, UpstreamMode::kNone)) return {};
  return Fail(Errc::kWouldBlock, "the controller has not changed the mode");
}

// A promotion that does not get past this lets writes through for half of the time.
Status Promotions::CopyGroupsAndDrain(const TopicImage& topic, const Offsets& copied,
                                      Promotion& promotion) const {
  constexpr int kDrainsInARow = 3;
  const TimePoint now = Clock::System().Now();
  if (now >= std::max(promotion.drains_until, promotion.rests_until)) {
    if (const Status stored = parts_.copy_positions(topic, copied); !stored) {
      return Fail(Errc::kWouldBlock, "the offsets of upstream's groups cannot be copied (" +
                                         stored.error().detail + ")");
    }
    promotion.drains_until = Clock::System().Now() + kPromotionWriteHold;
    if (++promotion.drains % kDrainsInARow == 0) {
      promotion.rests_until = promotion.drains_until + (kDrainsInARow + 2) * kPromotionWriteHold;
    }
  }
  if (now < promotion.drains_until &&
      std::ranges::count(CopiedEnds(topic, kPromotionWriteHold), kNoOffset) == 0)
    return {};
  return Fail(Errc::kWouldBlock, "writes that were passed through are not copied yet");
}

Result<Promotions::Offsets> Promotions::UpstreamEnds(const std::string& name,
                                                     const UpstreamSource& source) const {
  const auto described = parts_.client.DescribeTopics({name});
  if (!described) return Fail(Errc::kWouldBlock, "upstream cannot be reached");
  const client::TopicMetadata& topic = *described->front();
  if (MatchSource(source, topic) != SourceMatch::kSame) {
    return Fail(Errc::kNotFound, "upstream does not show the topic that was mirrored");
  }
  if (!sync_.AddPartitions(*described) || !sync_.CopyConfigs(*described)) {
    return Fail(Errc::kWouldBlock, "upstream's partitions and configs cannot be copied");
  }
  std::map<BrokerId, client::ListOffsets> requests;
  for (std::size_t i = 0; i < topic.leaders.size(); ++i) {
    const TopicPartition tp{name, PartitionId(static_cast<std::int32_t>(i))};
    if (topic.leaders[i].id >= BrokerId(0))
      requests[topic.leaders[i].id].partitions.push_back({tp});
  }
  Offsets ends(topic.leaders.size(), kNoOffset);
  for (auto& [leader, request] : requests) {
    TakeListedOffsets(parts_.client.To(leader).Call(request), ends);
  }
  if (std::ranges::count(ends, kNoOffset) == 0) return ends;
  return Fail(Errc::kWouldBlock, "upstream does not tell the end offsets of all partitions");
}

Promotions::Offsets Promotions::CopiedEnds(const TopicImage& topic,
                                           std::chrono::milliseconds hold) const {
  Offsets ends(topic.partitions.size(), kNoOffset);
  std::map<BrokerId, client::ListOffsets> requests;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const BrokerId leader = topic.partitions[i].leader;
    const PartitionId id(static_cast<std::int32_t>(i));
    if (const PartitionPtr led = parts_.partitions.Find(topic.name, id)) {
      ends[i] = PromotableOffset(parts_, *led, hold);
    } else if (parts_.peers != nullptr && leader >= BrokerId(0) && leader != parts_.self) {
      requests[leader].partitions.push_back({{topic.name, id}});
    }
  }
  for (auto& [leader, request] : requests) {
    // To the debugging replica with read_committed, a mirror tells its PromotableOffset.
    request.replica_id = client::kDebuggingReplica;
    request.isolation_level = kReadCommitted;
    request.timeout_ms = static_cast<std::int32_t>(hold.count());
    std::promise<ListedOffsets> promise;
    auto response = promise.get_future();
    parts_.peers->Send(leader, std::move(request),
                       [done = std::move(promise)](ListedOffsets listed) mutable {
                         done.set_value(std::move(listed));
                       });
    TakeListedOffsets(AwaitUnlessStopped(parts_.client, response), ends);
  }
  return ends;
}

// What other brokers lead is below the high watermark, and so on all in-sync replicas.
Status Promotions::SyncLogs(const TopicImage& topic) const {
  std::vector<std::future<Status>> syncs;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionId id(static_cast<std::int32_t>(i));
    const PartitionPtr led = parts_.partitions.Find(topic.name, id);
    if (led == nullptr) continue;
    std::promise<Status> promise;
    syncs.push_back(promise.get_future());
    led->log->Sync(
        [done = std::move(promise)](Status synced) mutable { done.set_value(std::move(synced)); });
  }
  for (auto& synced : syncs) GNEISS_RETURN_IF_ERROR(AwaitUnlessStopped(parts_.client, synced));
  return {};
}

}  // namespace gneiss::server

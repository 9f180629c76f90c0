// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/promotions.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/worker.h"
#include "server/cluster/member/peer_calls.h"
#include "server/config/event_topics.h"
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
// It is renewed, and expires if the promoting broker dies.
constexpr std::chrono::milliseconds kPromotionWriteHold{10'000};
constexpr std::chrono::seconds kPromotionDrainMax{20};

void TakeListedOffsets(const ListedOffsets& response, std::vector<Offset>& offsets) {
  if (!response) return;
  for (const auto& partition : *response) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (partition.error_code == 0 && partition.offset >= 0) {
      offsets[index] = Offset(partition.offset);
    }
  }
}

// By their targets.
std::map<std::string, std::string> MirroredDelayTopics(const MetadataImage& image) {
  std::map<std::string, std::string> found;
  for (const auto& [name, topic] : image.topics()) {
    const auto target = TargetToCopyLater(image, name);
    if (target && ReadTopicLink(image, name).IsMirror()) found[*target] = name;
  }
  return found;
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
  if (!partition.leads) return kNoOffset;
  if (hold.count() > 0 && (partition.config->link.mode != UpstreamMode::kPromote ||
                           !parts.hold_writes(partition, std::min(hold, kPromotionWriteHold)))) {
    return kNoOffset;
  }
  if (!parts.matches_upstream(partition)) return kNoOffset;
  return partition.log->offsets().last_stable;
}

TimePoint Promotions::Advance() {
  const MetadataImagePtr image = parts_.metadata.image();
  const Clock& clock = Clock::System();
  std::map<Uuid, Promotion> earlier = std::exchange(pending_, {});
  TimePoint next = TimePoint::max();
  std::optional<std::map<std::string, std::string>> delay_topics;
  for (const auto& [name, topic] : image->topics()) {
    const TopicLink link = ReadTopicLink(*image, name);
    if (link.mode != UpstreamMode::kPromote) continue;
    Promotion& promotion =
        earlier.try_emplace(topic->id, Promotion{.began = clock.Now()}).first->second;
    if (promotion.due <= clock.Now()) {
      const std::string subject = "promotion of topic " + name;
      if (!delay_topics) delay_topics = MirroredDelayTopics(*image);
      const auto timers = delay_topics->find(name);
      const Status completed =
          timers == delay_topics->end()
              ? TryToComplete(*topic, *link.source, promotion)
              : Fail(Errc::kWouldBlock, "upstream delivers the timers of " + timers->second +
                                            " to it, so promote that topic too");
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
      const auto interval = is_slow ? kSlowPromotionCheckInterval : kPromotionCheckInterval;
      promotion.due = std::max(promotion.due, clock.Now() + interval);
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
  if (const Status stored = parts_.copy_positions(topic, copied); !stored) {
    return Fail(Errc::kWouldBlock, "the offsets of upstream's groups cannot be copied (" +
                                       stored.error().detail + ")");
  }
  // After a failure, writes pass for at least as long as they were held.
  const Clock& clock = Clock::System();
  const TimePoint held_since = clock.Now();
  const Status drained = Drain(topic);
  Status completed = drained ? CutOver(topic) : drained;
  promotion.due = clock.Now() + (clock.Now() - held_since);
  // That hold is left to expire, as the controller may still change the mode.
  if (drained) promotion.due += 2 * kPromotionWriteHold;
  return completed;
}

// Waits here: the other topics' turns could outlast the hold.
Status Promotions::Drain(const TopicImage& topic) const {
  const TimePoint deadline = Clock::System().Now() + kPromotionDrainMax;
  for (std::chrono::milliseconds pause{2};; pause = std::min(2 * pause, kPromotionCheckInterval)) {
    if (std::ranges::count(CopiedEnds(topic, kPromotionWriteHold), kNoOffset) == 0) return {};
    const MetadataImagePtr image = parts_.metadata.image();
    const auto current = image->FindTopic(topic.id);
    if (current == nullptr || ReadTopicLink(*image, topic.name).mode != UpstreamMode::kPromote ||
        !std::ranges::equal(current->partitions, topic.partitions, {}, &PartitionImage::leader,
                            &PartitionImage::leader))
      break;
    if (parts_.client.is_stopped() || Clock::System().Now() >= deadline) break;
    std::this_thread::sleep_for(pause);
  }
  CopiedEnds(topic, std::chrono::milliseconds(1));  // ends the hold
  return Fail(Errc::kWouldBlock, "writes that were passed through are not copied yet");
}

Status Promotions::CutOver(const TopicImage& topic) const {
  Worker renewer("upstream-hold");
  renewer.Start([&] {
    while (renewer.Wait(Clock::System().Now() + kSlowPromotionCheckInterval))
      CopiedEnds(topic, kPromotionWriteHold);
  });
  GNEISS_RETURN_IF_ERROR(SyncLogs(topic));
  const bool still_exists = parts_.metadata.image()->FindTopic(topic.id) != nullptr;
  if (still_exists && sync_.SetMode(topic.name, UpstreamMode::kNone)) return {};
  return Fail(Errc::kWouldBlock, "the controller has not changed the mode");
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

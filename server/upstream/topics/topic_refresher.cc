// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/topic_refresher.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "server/metadata/metadata_source.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/topics/copy_plan.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kTopicRetryInterval{1'000};
// An upstream broker may learn of a new topic later than the one that told us of it.
constexpr std::chrono::milliseconds kMissingTopicGrace{1'000};

bool IsLowestLiveBroker(const MetadataImage& image, BrokerId self) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced && !broker.in_controlled_shutdown) return id == self;
  }
  return false;
}

bool HasAnythingToCopy(const UpstreamConfig& config, const MetadataImage& image) {
  return !config.cache_topics.empty() || !config.mirror_topics.empty() ||
         std::ranges::any_of(image.topics(), [&image](const auto& topic) {
           return ReadTopicLink(image, topic.first).IsCopy();
         });
}

// Upstream lists only the topics that our user may describe, so a missing ACL gives no error.
void CheckMirrorPattern(UpstreamClient& client, TopicSync::Topics listed) {
  const std::string subject = "upstream.mirror.topics";
  const NamePattern& pattern = client.config().mirror_topics;
  const auto matches = [&pattern](const auto& topic) { return pattern.Matches(topic->name); };
  if (pattern.empty() || std::ranges::any_of(listed, matches)) {
    client.problems().Resolve(subject);
  } else {
    client.problems().Report(subject,
                             subject +
                                 " matches no topic yet: it is a regular expression for whole "
                                 "names, and the upstream user needs Read on the topics");
  }
}

}  // namespace

TopicRefresher::TopicRefresher(const LinkedTopicParts& parts, const TopicSync& sync)
    : parts_(parts), sync_(sync), promotions_(parts, sync) {
  parts_.metadata.Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    if (&before.topics() == &after.topics() && &before.all_configs() == &after.all_configs() &&
        before.brokers() == after.brokers()) {
      return;
    }
    worker_.Wake();
  });
}

void TopicRefresher::Start() {
  worker_.Start([this] { Run(); });
}

void TopicRefresher::ReplaceCache(const std::string& name, const Uuid& local_id) {
  const MutexLock lock(mutex_);
  stale_[local_id] = {.name = name, .due = {}};
  worker_.Wake();
}

void TopicRefresher::CheckCaches(TopicSync::Topics listed) {
  std::map<std::string_view, const client::TopicMetadata*> by_name;
  for (const client::TopicPtr& topic : listed) by_name[topic->name] = topic.get();
  const MetadataImagePtr image = parts_.metadata.image();
  const TimePoint due = Clock::System().Now() + kMissingTopicGrace;
  for (const auto& [name, topic] : image->topics()) {
    const TopicLink link = ReadTopicLink(*image, name);
    if (link.mode != UpstreamMode::kCache) continue;
    const auto found = by_name.find(name);
    if (found != by_name.end() && MatchSource(*link.source, *found->second) != SourceMatch::kGone) {
      continue;
    }
    const MutexLock lock(mutex_);
    stale_.try_emplace(topic->id, StaleCache{.name = name, .due = due});
    worker_.Wake();
  }
}

void TopicRefresher::Run() {
  for (TimePoint due; worker_.Wait(due);) {
    due = TimePoint::max();
    if (parts_.peers == nullptr || IsLowestLiveBroker(*parts_.metadata.image(), parts_.self)) {
      if (!sync_.LinkForwardTopics()) due = Clock::System().Now() + kTopicRetryInterval;
      due = std::min({due, promotions_.Advance(), RefreshIfDue()});
    }
    due = std::min(due, ReplaceDueCaches());
  }
}

TimePoint TopicRefresher::RefreshIfDue() {
  const UpstreamConfig& config = parts_.client.config();
  if (!HasAnythingToCopy(config, *parts_.metadata.image())) return TimePoint::max();
  if (Clock::System().Now() < refresh_due_) return refresh_due_;
  std::chrono::milliseconds pause = config.refresh_interval;
  if (Refresh()) {
    retry_backoff_.Reset();
  } else {
    // While upstream is down, the client's own back-off limits the attempts.
    if (!parts_.client.is_connected()) pause = std::min(pause, kTopicRetryInterval);
    if (retry_backoff_.delay() < pause) pause = std::min(pause, retry_backoff_.Next());
  }
  refresh_due_ = Clock::System().Now() + pause;
  return refresh_due_;
}

bool TopicRefresher::Refresh() {
  const auto listed = parts_.client.ListTopics();
  if (!listed) return false;
  CheckMirrorPattern(parts_.client, *listed);
  CheckCaches(*listed);
  const bool has_partitions = sync_.AddPartitions(*listed);
  const bool has_configs = sync_.CopyConfigs(*listed);
  return sync_.CreateCopies(*listed) && has_partitions && has_configs;
}

TimePoint TopicRefresher::ReplaceDueCaches() {
  std::map<Uuid, StaleCache> caches;
  {
    const MutexLock lock(mutex_);
    caches.swap(stale_);
  }
  TimePoint next = TimePoint::max();
  for (auto& [id, cache] : caches) {
    if (cache.due <= Clock::System().Now()) {
      if (Replace(id, cache)) continue;
      cache.due = Clock::System().Now() + kTopicRetryInterval;
    }
    next = std::min(next, cache.due);
    const MutexLock lock(mutex_);
    stale_.try_emplace(id, std::move(cache));
  }
  return next;
}

// A list also lacks the topics that we may not describe; only a request by name tells them apart.
bool TopicRefresher::Replace(const Uuid& local_id, const StaleCache& cache) const {
  const auto described = parts_.client.DescribeTopics({cache.name});
  return described && sync_.ReplaceCache(local_id, described->front());
}

}  // namespace gneiss::server

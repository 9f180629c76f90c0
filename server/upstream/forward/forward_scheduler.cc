// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_scheduler.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "server/base/random_producer_id.h"
#include "server/metadata/metadata_source.h"
#include "server/upstream/forward/forward_requests.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kForwardRoundInterval{100};  // each round costs two fsyncs
constexpr std::chrono::seconds kForwardLagInterval{1};
constexpr std::chrono::seconds kCursorReloadInterval{10};  // to notice an operator's reset
constexpr std::size_t kPartitionsPerRoundMax = 1000;

}  // namespace

ForwardScheduler::Entry::~Entry() {
  if (watch != 0) partition.local->log->Unwatch(watch);
}

ForwardScheduler::ForwardScheduler(UpstreamClient& client, OffsetsClient& offsets,
                                   const MetadataSource& metadata, std::function<void()> wake)
    : client_(client), offsets_(offsets), metadata_(metadata), wake_(std::move(wake)) {}

void ForwardScheduler::SetPartitions(const std::vector<PartitionPtr>& partitions) {
  CollectRounds();
  auto former = std::exchange(entries_, {});
  for (const PartitionPtr& local : partitions) {
    const auto found = former.find(local->tp);
    const Partition* const before =
        found == former.end() ? nullptr : found->second->partition.local.get();
    if (before != nullptr && before->log == local->log &&
        before->leader_epoch == local->leader_epoch) {
      entries_.insert(former.extract(found));
    } else {
      entries_[local->tp] = std::make_shared<Entry>(client_.metrics(), local);
    }
  }
  const MetadataImagePtr image = metadata_.image();
  std::map<std::string, std::int64_t> unsent;
  for (const auto& [tp, entry] : former) {
    client_.metrics().Remove(tp);
    if (image->FindTopic(entry->partition.local->topic_id) == nullptr ||
        !ReadTopicLink(*image, tp.topic).IsForward())
      unsent[tp.topic] += entry->report.OnUnlinked();
  }
  for (const auto& [topic, records] : unsent) {
    LOG_IF(WARNING, records > 0)
        << "upstream: unsent records were dropped by DeleteTopics or gneiss.upstream=none topic="
        << topic << " dropped=" << records;
  }
}

TimePoint ForwardScheduler::Poll() {
  now_ = Clock::System().Now();
  next_poll_ = TimePoint::max();
  brokers_ = client_.brokers();
  CollectRounds();
  LoadCursors();
  for (const auto& [tp, entry] : entries_) {
    if (!entry->is_in_round && entry->partition.is_loaded) Schedule(entry);
    if (entry->report.UpdateLag(now_)) IsDue(now_ + kForwardLagInterval);
  }
  for (auto& [broker, destination] : destinations_) StartRound(broker, destination);
  std::erase_if(destinations_, [this](const auto& item) {
    return item.second.in_round.empty() &&
           (entries_.empty() || std::ranges::count(brokers_, item.first) == 0);
  });
  CommitIdleCursors();
  return next_poll_;
}

bool ForwardScheduler::IsDue(TimePoint time) {
  if (time > now_) next_poll_ = std::min(next_poll_, time);
  return time <= now_;
}

void ForwardScheduler::CollectRounds() {
  for (auto& [broker, destination] : destinations_) {
    if (destination.in_round.empty() || destination.sender->is_busy()) continue;
    for (const auto& entry : std::exchange(destination.in_round, {})) {
      entry->is_in_round = false;
      const auto current = entries_.find(entry->partition.local->tp);
      if (current != entries_.end() && current->second == entry)
        entry->report.Update(entry->partition);
    }
  }
}

void ForwardScheduler::LoadCursors() {
  if (entries_.empty()) return;
  const bool reloads_all = now_ >= next_reload_;
  if (reloads_all) next_reload_ = now_ + kCursorReloadInterval;
  IsDue(next_reload_);
  ForwardedPartitions partitions;
  for (const auto& [tp, entry] : entries_) {
    ForwardedPartition& partition = entry->partition;
    if (!entry->is_in_round && (partition.is_loaded ? reloads_all : IsDue(partition.retry_at)))
      partitions.push_back(&partition);
  }
  if (partitions.empty()) return;
  const Status loaded = LoadForwardCursors(offsets_, partitions);
  for (ForwardedPartition* partition : partitions) {
    if (partition->is_loaded) continue;
    if (partition->backoff.delay() > std::chrono::seconds(1)) {
      LOG_EVERY_T(WARNING, 60) << "upstream: forwarding waits for its cursor partition="
                               << partition->local->tp << " error="
                               << (loaded ? "it has a newer leader epoch" : loaded.error().detail);
    }
    partition->BackOff(now_);
    IsDue(partition->retry_at);
  }
}

void ForwardScheduler::Schedule(const std::shared_ptr<Entry>& entry) {
  ForwardedPartition& partition = entry->partition;
  const engine::LogOffsets offsets = partition.local->log->offsets();
  partition.state->Reconcile(offsets.log_start);
  if (!partition.HasWork()) {
    partition.stop.reset();
    Watch(*entry, offsets.high_watermark);
  } else if (IsDue(partition.retry_at) &&
             (partition.has_more || IsDue(partition.served_at + kForwardRoundInterval))) {
    if (const std::optional<BrokerId> broker = Route(partition)) {
      destinations_[*broker].ready.push_back(entry);
    } else {
      IsDue(std::max(partition.retry_at, now_ + kForwardLagInterval));
    }
  }
  entry->report.Update(partition);
}

void ForwardScheduler::Watch(Entry& entry, Offset high_watermark) {
  if (std::exchange(entry.watched, high_watermark) == high_watermark) return;
  engine::PartitionLog& log = *entry.partition.local->log;
  if (entry.watch != 0) log.Unwatch(entry.watch);
  entry.watch = log.WatchHighWatermark(high_watermark, wake_);
  if (entry.watch == 0) next_poll_ = now_;
}

std::optional<BrokerId> ForwardScheduler::Route(ForwardedPartition& partition) {
  const TopicPartition& tp = partition.local->tp;
  const client::TopicPtr topic = client_.FindTopic(tp.topic);
  if (topic == nullptr) return std::nullopt;
  if (topic->error == protocol::ErrorCode::kUnknownTopicOrPartition) return kAnyUpstreamBroker;
  if (!topic->leaders.empty()) {
    ComparePartitionCounts(partition, *topic);
    partition.state->Route(tp.partition, topic->id,
                           static_cast<std::int32_t>(topic->leaders.size()));
    const BrokerId leader = topic->LeaderOf(partition.cursor().upstream_partition).id;
    if (leader >= BrokerId(0) && std::ranges::count(brokers_, leader) > 0) return leader;
  }
  if (topic->error == protocol::ErrorCode::kTopicAuthorizationFailed &&
      topic->requested_at >= partition.retry_at) {
    partition.Stop({"not_authorized",
                    "upstream returned TOPIC_AUTHORIZATION_FAILED; grant Write and Read on the "
                    "topic upstream"},
                   now_);
  } else {
    client_.RequestRefresh(tp.topic);
  }
  return std::nullopt;
}

void ForwardScheduler::ComparePartitionCounts(ForwardedPartition& partition,
                                              const client::TopicMetadata& upstream) {
  if (now_ - upstream.requested_at > client_.config().refresh_interval)
    client_.RequestRefresh(upstream.name);
  const std::size_t count = upstream.leaders.size();
  if (std::exchange(partition.upstream_partition_count, count) == count) return;
  const auto local = metadata_.image()->FindTopic(partition.local->topic_id);
  if (local == nullptr || local->partitions.size() == count) return;
  // A partition keeps its target, so more partitions upstream would not help.
  const char* const advice =
      local->partitions.size() < count
          ? "add partitions here"
          : "once it is forwarded, create the local topic again with upstream's count";
  client_.problems().Warn("partitions of topic " + upstream.name,
                          "topic " + upstream.name + " has " +
                              std::to_string(local->partitions.size()) + " partitions here and " +
                              std::to_string(count) +
                              " upstream, so a forwarded key may not be where direct producers put "
                              "it: " +
                              advice);
}

void ForwardScheduler::StartRound(BrokerId broker, Destination& destination) {
  Entries ready = std::exchange(destination.ready, {});
  if (ready.empty() || !destination.in_round.empty()) return;
  const bool has_more =
      std::ranges::any_of(ready, [](const auto& entry) { return entry->partition.has_more; });
  if (!has_more && !IsDue(destination.next_round)) return;
  std::ranges::sort(ready, {}, [](const auto& entry) { return entry->partition.served_at; });
  std::set<TopicPartition> targets;  // a request takes one batch for each upstream partition
  ForwardedPartitions partitions;
  for (const auto& entry : ready) {
    ForwardedPartition& partition = entry->partition;
    const bool is_free =
        targets.insert({partition.local->tp.topic, partition.cursor().upstream_partition}).second;
    if (!is_free && broker != kAnyUpstreamBroker) continue;
    entry->is_in_round = true;
    destination.in_round.push_back(entry);
    partitions.push_back(&partition);
    if (partitions.size() == kPartitionsPerRoundMax) break;
  }
  destination.next_round = partitions.size() < ready.size() ? now_ : now_ + kForwardRoundInterval;
  if (destination.sender == nullptr)
    destination.sender = std::make_unique<ForwardSender>(client_, broker, wake_);
  destination.sender->Submit([this, broker, partitions](UpstreamConnection& connection) {
    if (broker == kAnyUpstreamBroker) return CreateTopics(partitions);
    Send(partitions, connection);
  });
}

// A round commits before it sends, so the last acknowledgement is committed here.
void ForwardScheduler::CommitIdleCursors() {
  ForwardedPartitions partitions;
  for (const auto& [tp, entry] : entries_) {
    ForwardedPartition& partition = entry->partition;
    if (!entry->is_in_round && partition.NeedsCommit() &&
        IsDue(partition.served_at + 2 * kForwardRoundInterval))
      partitions.push_back(&partition);
  }
  if (partitions.empty() || !IsDue(next_idle_commit_)) return;
  CommitForwardCursors(offsets_, partitions, now_);
  next_idle_commit_ = now_ + 2 * kForwardRoundInterval;
  for (const ForwardedPartition* partition : partitions) IsDue(partition->retry_at);
}

void ForwardScheduler::Send(const ForwardedPartitions& partitions,
                            UpstreamConnection& connection) const {
  if (connection.Connect()) {
    ForwardRequests requests(client_, connection);
    const std::size_t batch_bytes_max =
        static_cast<std::size_t>(client_.config().request_bytes_max) - kProduceOverheadMax;
    return RunForwardRound({requests, offsets_, Clock::System(), RandomProducerId, batch_bytes_max},
                           partitions);
  }
  const TimePoint now = Clock::System().Now();
  for (ForwardedPartition* partition : partitions) {
    partition->BackOff(now);
    client_.RequestRefresh(partition->local->tp.topic);
  }
}

void ForwardScheduler::CreateTopics(const ForwardedPartitions& partitions) const {
  const MetadataImagePtr image = metadata_.image();
  std::vector<std::string> names;
  std::set<std::string> seen;
  for (const ForwardedPartition* partition : partitions) {
    const auto topic = image->FindTopic(partition->local->topic_id);
    if (topic != nullptr && seen.insert(topic->name).second) names.push_back(topic->name);
  }
  std::map<std::string, ForwardStop> refused = CreateForwardTopics(client_, *image, names);
  for (const client::TopicPtr& topic :
       client_.DescribeTopics(names).value_or(std::vector<client::TopicPtr>())) {
    if (!topic->leaders.empty()) refused.erase(topic->name);  // somebody else has created it
  }
  const TimePoint now = Clock::System().Now();
  for (ForwardedPartition* partition : partitions) {
    if (const auto found = refused.find(partition->local->tp.topic); found != refused.end()) {
      partition->Stop(found->second, now);
    } else {
      partition->BackOff(now);
    }
  }
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirror.h"

#include <algorithm>
#include <chrono>

#include "server/upstream/client/upstream_client.h"
#include "server/upstream/mirror/mirror_fetcher.h"
#include "server/upstream/topics/copy_plan.h"

namespace gneiss::server {
namespace {

// Whether upstream is known to be another cluster, or to have another topic of that name.
bool IsSourceReplaced(UpstreamClient& client, const Partition& cache) {
  const client::TopicPtr topic = client.FindTopic(cache.tp.topic);
  const UpstreamSource& source = *cache.config->link.source;
  return topic != nullptr && MatchSource(source, *topic) == SourceMatch::kGone &&
         (topic->error == protocol::ErrorCode::kNone || topic->cluster_id != source.cluster_id);
}

}  // namespace

Mirror::Mirror(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata,
               const engine::Engine& engine, std::int64_t cache_bytes_max,
               ReplaceCacheFn replace_cache)
    : client_(client),
      replace_cache_(std::move(replace_cache)),
      checkpoints_(client, offsets, metadata),
      space_(client, engine, metadata,
             client.config().caches_whole_partitions ? INT64_MAX : cache_bytes_max) {
  client_.Subscribe([this] {
    const MutexLock lock(mutex_);
    Route();
  });
}

Mirror::~Mirror() { Stop(); }

void Mirror::SetLedPartitions(const std::vector<PartitionPtr>& led) {
  const MutexLock lock(mutex_);
  if (is_stopped_) return;
  std::map<Key, Entry> earlier = std::exchange(entries_, {});
  for (const PartitionPtr& partition : led) {
    if (!partition->config->link.IsCopy()) continue;
    const Key key(partition->topic_id, partition->tp.partition);
    entries_.insert(earlier.extract(key));
    Entry& entry = entries_[key];
    entry.partition = partition;
    if (entry.assignment.mirrored != nullptr) continue;
    entry.assignment.mirrored = std::make_shared<MirroredPartition>(
        client_, space_, *partition, replace_cache_, [this] { checkpoints_.Wake(); });
    entry.shared = std::make_shared<Shared>();
    entry.shared->mirrored = entry.assignment.mirrored;
    entry.shared->source = partition->config->link.source;
    entry.shared->is_started =
        partition->config->link.IsMirror() || partition->log->offsets().log_end > Offset(0);
    Shard& shard = ShardOf(*partition);
    const MutexLock shard_lock(shard.mutex);
    shard.partitions[key] = entry.shared;
  }
  for (const auto& [key, entry] : earlier) {
    Unlist(entry);
    entry.assignment.mirrored->Reassign();
    entry.assignment.mirrored->report().Close();
  }
  Route();
}

Mirror::Shard& Mirror::ShardOf(const Partition& partition) const {
  const auto index = static_cast<std::size_t>(partition.tp.partition.value());
  return shards_[(std::hash<std::string>()(partition.tp.topic) + index) % shards_.size()];
}

std::shared_ptr<Mirror::Shared> Mirror::Find(const Partition& partition) const {
  Shard& shard = ShardOf(partition);
  const MutexLock lock(shard.mutex);
  const auto found = shard.partitions.find({partition.topic_id, partition.tp.partition});
  return found != shard.partitions.end() ? found->second : nullptr;
}

void Mirror::Unlist(const Entry& entry) {
  Shard& shard = ShardOf(*entry.partition);
  const MutexLock lock(shard.mutex);
  shard.partitions.erase({entry.partition->topic_id, entry.partition->tp.partition});
}

bool Mirror::HasOtherSource(const Partition& cache, Shared& shared) const {
  if (cache.config->link.source != shared.source) return IsSourceReplaced(client_, cache);
  const std::uint64_t version = client_.topics_version();
  if (const std::uint64_t last = shared.source_check; last / 2 == version) return last % 2 == 1;
  const bool is_replaced = IsSourceReplaced(client_, cache);
  shared.source_check = (2 * version) + (is_replaced ? 1 : 0);
  return is_replaced;
}

void Mirror::NoteFirstRead(const Partition& cache, bool is_below_start) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find({cache.topic_id, cache.tp.partition});
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  const bool may_rewind = is_below_start && !entry.shared->was_read_below_start.exchange(true);
  if (entry.shared->is_started.exchange(true) && !may_rewind) return;
  entry.assignment.leader = {};            // a new assignment ends the fetcher's long poll
  client_.RequestRefresh(cache.tp.topic);  // routes off the event loop, and once for many
}

bool Mirror::NoteRead(const Partition& cache, Offset from, std::int8_t isolation_level) {
  const engine::LogOffsets log = cache.log->offsets();
  const Offset end = isolation_level == kReadCommitted ? log.last_stable : log.high_watermark;
  const std::shared_ptr<Shared> shared = Find(cache);
  if (shared == nullptr) return from >= log.log_start;
  MirroredPartition& mirrored = *shared->mirrored;
  const TimePoint now = Clock::System().Now();
  // With whole partitions a reader waits for the copy, so that all before its offset is cached.
  const bool is_hit = mirrored.demand().OnRead(from, end, log, now) ||
                      (client_.config().caches_whole_partitions && from > log.log_end &&
                       mirrored.report().status().is_behind);
  if (!shared->is_started || (from < log.log_start && !shared->was_read_below_start))
    NoteFirstRead(cache, from < log.log_start);
  if (mirrored.has_diverged() || HasOtherSource(cache, *shared) ||
      (mirrored.IsStale(now) && client_.is_connected()))
    return false;
  if (!is_hit || from < end) return is_hit;
  return !mirrored.report().status().is_stopped && !space_.IsDiskLow(cache);
}

CopyStatus Mirror::StatusOf(const Partition& partition) const {
  const std::shared_ptr<Shared> shared = Find(partition);
  if (shared == nullptr) return {};
  CopyStatus status = shared->mirrored->report().status();
  if (partition.config->link.mode != UpstreamMode::kCache || status.is_verified) return status;
  if (HasOtherSource(partition, *shared))
    return {.is_stopped = status.is_stopped, .is_denied = status.is_denied};
  // Its checkpoint may say that upstream was empty, but nothing has followed upstream since.
  if (!shared->is_started && client_.is_connected()) status.is_behind = true;
  return status;
}

void Mirror::Stop() {
  std::vector<std::unique_ptr<MirrorFetcher>> ending;
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    for (const auto& [key, entry] : entries_) Unlist(entry);
    entries_.clear();
    Distribute({});
    ending.swap(ending_);
  }
  ending.clear();
  checkpoints_.Stop();
  space_.Stop();
}

void Mirror::Route() {
  const std::vector<BrokerId> brokers = client_.brokers();
  std::vector<MirrorAssignment> started, all;
  std::map<BrokerId, std::vector<MirrorAssignment>> by_leader;
  for (auto& [key, entry] : entries_) {
    all.push_back({.mirrored = entry.assignment.mirrored, .partition = entry.partition});
    Shared& shared = *entry.shared;
    if (!shared.is_started && shared.mirrored->report().status().is_behind) continue;
    shared.is_started = true;
    Reassign(entry, brokers);
    const MirrorAssignment& as = started.emplace_back(entry.assignment);
    if (as.leader.id >= BrokerId(0)) by_leader[as.leader.id].push_back(as);
  }
  space_.SetPartitions(std::move(started));
  checkpoints_.SetPartitions(std::move(all));
  Distribute(std::move(by_leader));
}

void Mirror::Reassign(Entry& entry, const std::vector<BrokerId>& brokers) {
  MirrorAssignment next{.mirrored = entry.assignment.mirrored,
                        .partition = entry.partition,
                        .number = entry.assignment.number};
  if (const client::TopicPtr topic = FindSource(entry)) {
    const client::Leader leader = topic->LeaderOf(entry.partition->tp.partition);
    if (std::ranges::count(brokers, leader.id) > 0) {
      next.leader = leader;
      next.upstream_topic_id = topic->id;
    } else {
      client_.RequestRefresh(topic->name);
    }
  }
  if (next == entry.assignment) return;
  next.number = next.mirrored->Reassign();
  entry.assignment = std::move(next);
}

// Null unless upstream is known to have the partition that was copied.
client::TopicPtr Mirror::FindSource(Entry& entry) {
  // One upstream broker's metadata may be behind, for instance while it starts.
  constexpr std::chrono::seconds kGoneAfter{2}, kLookedForAtMost{60};
  const Partition& partition = *entry.partition;
  client::TopicPtr topic = client_.FindTopic(partition.tp.topic);
  if (topic == nullptr) return nullptr;
  SourceMatch match = MatchSource(*partition.config->link.source, *topic);
  if (match == SourceMatch::kSame && partition.tp.partition.value() >= std::ssize(topic->leaders)) {
    match = SourceMatch::kGone;
  }
  if (match != SourceMatch::kGone) entry.gone_since.reset();
  if (match == SourceMatch::kSame) return topic;
  MirrorReport& report = entry.assignment.mirrored->report();
  if (match == SourceMatch::kGone) {
    if (!entry.gone_since) entry.gone_since = Clock::System().Now();
    const auto gone_for = topic->requested_at - *entry.gone_since;
    const TopicLink& link = partition.config->link;
    const bool is_other_cluster = link.source->cluster_id != topic->cluster_id;
    if (gone_for >= kGoneAfter) {
      report.Stop(is_other_cluster ? MirrorStop::kOtherCluster : MirrorStop::kTopicGone);
    }
    if (gone_for >= kLookedForAtMost) return nullptr;
  } else if (topic->error == protocol::ErrorCode::kTopicAuthorizationFailed) {
    report.Stop(MirrorStop::kNotAuthorized);
  }
  client_.RequestRefresh(topic->name);
  return nullptr;
}

void Mirror::Distribute(std::map<BrokerId, std::vector<MirrorAssignment>> by_leader) {
  constexpr std::int32_t kAllResponsesBytes = 16 << 20, kResponseBytesMax = 4 << 20;
  std::erase_if(ending_, [](const auto& fetcher) { return fetcher->has_ended(); });
  for (auto& [broker, fetcher] : fetchers_) {
    if (by_leader.contains(broker)) continue;
    fetcher->Assign({});
    ending_.emplace_back(std::move(fetcher))->Interrupt();
  }
  std::erase_if(fetchers_, [](const auto& entry) { return entry.second == nullptr; });
  const auto count = static_cast<std::int32_t>(by_leader.size());
  for (auto& [broker, assignments] : by_leader) {
    std::unique_ptr<MirrorFetcher>& fetcher = fetchers_[broker];
    if (fetcher == nullptr) fetcher = std::make_unique<MirrorFetcher>(client_, broker);
    const bool has_only_mirrors = std::ranges::all_of(
        assignments, [](const auto& as) { return as.partition->config->link.IsMirror(); });
    fetcher->set_bytes_max(std::min(kAllResponsesBytes / count,
                                    has_only_mirrors ? kResponseBytesMax : space_.step_bytes()));
    fetcher->Assign(std::move(assignments));
  }
}

}  // namespace gneiss::server

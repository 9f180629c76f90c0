// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/offsets/cursor_retention.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "server/base/internal_topic_names.h"
#include "server/config/broker_config.h"
#include "server/coordinator/group/offsets/upstream_group.h"
#include "server/coordinator/runtime/java_string.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/topic_link.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kCursorIntervalMin{100}, kCursorIntervalMax{15'000};

// If the log was truncated below the cursor, later epochs have unsent records at lower offsets.
Offset FirstUnsentOffset(const engine::PartitionLog& log, const StoredCursor& cursor) {
  if (cursor.offset == kNoOffset) return Offset(0);
  const Offset epoch_end = log.EndOffsetForEpoch(cursor.leader_epoch).end_offset;
  return epoch_end == kNoOffset ? cursor.offset : std::min(cursor.offset, epoch_end);
}

}  // namespace

CursorRetention::CursorRetention(const BrokerConfig& config, MetadataSource& metadata,
                                 const PartitionTable& partitions, OffsetsClient& offsets)
    : interval_(
          std::clamp(std::min(config.log_retention_check_interval, config.log_cleaner_backoff),
                     kCursorIntervalMin, kCursorIntervalMax)),
      metadata_(metadata),
      partitions_(partitions),
      offsets_(offsets) {}

void CursorRetention::Start() {
  OnMetadataChange(MetadataImage(), *metadata_.image());
  metadata_.Subscribe(std::bind_front(&CursorRetention::OnMetadataChange, this));
}

void CursorRetention::OnMetadataChange(const MetadataImage& before, const MetadataImage& after) {
  const MutexLock lock(mutex_);
  const bool was_idle = topics_.empty();
  for (const auto& [type, name] : ChangedConfigs(before, after)) {
    if (type != ConfigResourceType::kTopic) continue;
    if (ReadTopicLink(after, name).IsForward()) {
      topics_.insert(name);
    } else {
      topics_.erase(name);
    }
  }
  if (!was_idle || topics_.empty()) return;
  if (std::exchange(is_started_, true)) return worker_.Wake();
  worker_.Start([this] { Run(); });
}

void CursorRetention::Run() {
  while (ForwardedTopics().empty() ? worker_.Wait() : worker_.WaitFor(interval_)) {
    const Status updated = Update(ForwardedTopics());
    if (updated || updated.error().code == Errc::kShuttingDown) continue;
    LOG_EVERY_T(WARNING, 600)
        << "upstream: retention of forwarded topics waits until their cursors can be read error="
        << updated.error().detail;
  }
}

std::set<std::string> CursorRetention::ForwardedTopics() {
  const MutexLock lock(mutex_);
  return topics_;
}

Status CursorRetention::Update(const std::set<std::string>& topics) {
  const MetadataImagePtr image = metadata_.image();
  std::vector<PartitionPtr> replicas;
  std::vector<CursorKey> keys;
  for (const std::string& name : topics) {
    const auto topic = image->FindTopic(name);
    if (topic == nullptr) continue;
    for (std::int32_t i = 0; std::cmp_less(i, topic->partitions.size()); ++i) {
      PartitionPtr replica = partitions_.FindReplica(name, PartitionId(i));
      if (replica == nullptr) continue;
      const engine::LogOffsets offsets = replica->log->offsets();
      if (offsets.log_start == offsets.log_end) continue;
      keys.push_back({replica->tp, replica->topic_id});
      replicas.push_back(std::move(replica));
    }
  }
  GNEISS_ASSIGN_OR_RETURN(const std::vector<StoredCursor> cursors, offsets_.ReadCursors(keys));
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    engine::PartitionLog& log = *replicas[i]->log;
    log.KeepFrom(FirstUnsentOffset(log, cursors[i]));
  }
  return {};
}

engine::Headroom CursorRetention::HeadroomFor(const engine::HeadroomRequest& append) {
  using engine::Headroom;
  if (const MutexLock lock(mutex_); topics_.empty()) return Headroom::kNone;
  const auto topic = metadata_.image()->FindTopic(append.topic_id);
  if (topic == nullptr || topic->name != kOffsetsTopic) return Headroom::kNone;
  const auto partitions = static_cast<std::int32_t>(topic->partitions.size());
  if (append.partition.value() != CoordinatorPartition(kUpstreamGroup, partitions))
    return Headroom::kNone;
  // To reach a cursor, a follower takes all commits before it.
  if (append.is_fetched) return Headroom::kUnblocking;
  // Only cursors and copied offsets are fsynced. A key has the group's length and name.
  const std::string group = std::string{'\0', sizeof(kUpstreamGroup) - 1} + kUpstreamGroup;
  return append.sync && append.records.contains(group) ? Headroom::kAll : Headroom::kNone;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/cache_space.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "engine/api/engine.h"
#include "server/metadata/metadata_source.h"
#include "server/upstream/client/upstream_client.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kEvictionInterval{1};

// Caches give way before the engine refuses appends, which would also hit offset commits.
std::int64_t ShortfallOf(const engine::LogDirUsage& dir) {
  constexpr std::int64_t kFreeBytesMin = 768 << 20;
  if (dir.total_bytes <= 0 || dir.usable_bytes < 0) return 0;
  const std::int64_t wanted = std::min(dir.total_bytes / 5, kFreeBytesMin);
  return std::max<std::int64_t>(wanted - dir.usable_bytes, dir.low_on_space ? 1 : 0);
}

}  // namespace

CacheSpace::CacheSpace(UpstreamClient& client, const engine::Engine& engine,
                       const MetadataSource& metadata, std::int64_t bytes_max)
    : client_(client), engine_(engine), metadata_(metadata), bytes_max_(bytes_max) {}

void CacheSpace::SetPartitions(std::vector<MirrorAssignment> partitions) {
  std::erase_if(partitions, [](const auto& as) { return as.partition->config->link.IsMirror(); });
  const MutexLock lock(mutex_);
  caches_ = std::move(partitions);
  if (caches_.empty() || std::exchange(is_started_, true)) return;
  worker_.Start([this] {
    do {
      EvictExcess();
    } while (worker_.WaitFor(kEvictionInterval));
  });
}

void CacheSpace::Stop() {
  worker_.Stop();
  const MutexLock lock(mutex_);
  caches_.clear();
}

void CacheSpace::OnAppend(std::int64_t bytes) {
  constexpr std::int64_t kUnmeasuredBytesMax = 64 << 20;
  appended_ += bytes;
  if (appended_ > std::min(bytes_max_ / 16, kUnmeasuredBytesMax)) worker_.Wake();
}

std::int32_t CacheSpace::step_bytes() const {
  return static_cast<std::int32_t>(std::clamp<std::int64_t>(bytes_max_ / 8, 64 << 10, 4 << 20));
}

bool CacheSpace::IsDiskLow(const Partition& cache) const {
  if (!has_shortfall_) return false;  // without the mutex: fetches ask for each partition
  const auto dir = static_cast<std::size_t>(cache.log->log_dir_index());
  const MutexLock lock(mutex_);
  return dir < shortfalls_.size() && shortfalls_[dir] > 0;
}

bool CacheSpace::IsStillCache(const Partition& cache) const {
  return ReadTopicLink(*metadata_.image(), cache.tp.topic).mode == UpstreamMode::kCache;
}

std::vector<CacheSpace::Usage> CacheSpace::Measure(TimePoint in_use_since) {
  std::vector<MirrorAssignment> caches;
  {
    const MutexLock lock(mutex_);
    caches = caches_;
  }
  const MetadataImagePtr image = metadata_.image();
  const std::int64_t appended = appended_;
  std::vector<Usage> usages;
  std::int64_t total = 0;
  for (const MirrorAssignment& as : caches) {
    const auto topic = image->FindTopic(as.partition->topic_id);
    const auto index = static_cast<std::size_t>(as.partition->tp.partition.value());
    if (topic == nullptr || index >= topic->partitions.size()) continue;
    // With balanced leaders, a broker follows as much as its own followers hold.
    const std::int64_t bytes =
        as.partition->log->size_bytes() * std::ssize(topic->partitions[index].replicas);
    if (bytes <= 0) continue;
    // What cannot be fetched again now is evicted last.
    const CopyStatus status = as.mirrored->report().status();
    const TimePoint read_at = std::min(as.mirrored->demand().read_at(), in_use_since);
    usages.push_back(
        {as, status.is_verified || status.is_stopped ? read_at : TimePoint::max(), bytes});
    total += bytes;
  }
  measured_ = total;
  appended_ -= appended;
  std::ranges::sort(usages, {},
                    [](const Usage& one) { return std::pair(one.read_at, -one.bytes); });
  return usages;
}

void CacheSpace::EvictExcess() {
  std::vector<std::int64_t> shortfalls;
  for (const engine::LogDirUsage& dir : engine_.LogDirs()) shortfalls.push_back(ShortfallOf(dir));
  {
    const MutexLock lock(mutex_);
    shortfalls_ = shortfalls;
    has_shortfall_ = std::ranges::any_of(shortfalls, [](std::int64_t bytes) { return bytes > 0; });
  }
  const std::vector<Usage> usages = Measure(Clock::System().Now() - CacheDemand::kIdleAfter);
  if (!client_.is_connected()) return;  // what is cached stays readable during an outage
  std::int64_t excess = measured_ > bytes_max_ ? measured_ - bytes_max_ / 8 * 7 : 0;
  for (const Usage& usage : usages) {
    std::int64_t bytes = std::min(excess, usage.bytes);
    const auto dir = static_cast<std::size_t>(usage.cache.partition->log->log_dir_index());
    if (dir < shortfalls.size() && shortfalls[dir] > 0) {
      bytes = usage.bytes;  // a file that is evicted in part frees nothing
      shortfalls[dir] -= bytes;
    }
    if (bytes <= 0) continue;
    Evict(usage, bytes);
    excess -= bytes;
  }
}

// Assumes records of equal size. The next round evicts more if that was too little.
void CacheSpace::Evict(const Usage& usage, std::int64_t bytes) const {
  const Partition& cache = *usage.cache.partition;
  const engine::LogOffsets offsets = cache.log->offsets();
  if (!IsStillCache(cache)) return;
  const double share = static_cast<double>(bytes) / static_cast<double>(usage.bytes);
  const std::int64_t held = offsets.high_watermark - offsets.log_start;
  const auto count = static_cast<std::int64_t>(std::ceil(share * static_cast<double>(held)));
  cache.log->AdvanceLogStart(offsets.log_start + std::min(count, held),
                             [](const Result<Offset>&) {});
}

}  // namespace gneiss::server

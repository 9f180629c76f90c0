// SPDX-License-Identifier: Apache-2.0
#include "engine/store/segment_indexer.h"

#include <algorithm>
#include <functional>
#include <span>

#include "engine/base/parallel.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kIndexThreads = 4;
constexpr std::size_t kIndexedPerTurnMax = 128;
constexpr std::uint64_t kSteadyBytesMax = std::uint64_t{32} << 20;  // more would fill the queue
constexpr double kUrgentShare = 1.03;  // writers take seconds to get this far beyond the limit

struct UnindexedPartition {
  std::shared_ptr<const SegmentList::Segments> segments;
  std::uint64_t bytes = 0;
};

// The largest first.
std::vector<UnindexedPartition> ListUnindexed(
    const std::vector<std::shared_ptr<Family>>& families) {
  std::vector<UnindexedPartition> partitions;
  for (const auto& family : families) {
    UnindexedPartition partition{family->segments().segments()};
    if (partition.segments == nullptr) continue;
    for (const auto& segment : *partition.segments) partition.bytes += segment->unindexed_bytes();
    if (partition.bytes > 0) partitions.push_back(std::move(partition));
  }
  std::ranges::sort(partitions, std::greater(), &UnindexedPartition::bytes);
  return partitions;
}

std::vector<UnindexedPartition> ListUnindexedSteady(std::vector<std::shared_ptr<Family>> families) {
  std::erase_if(families, [](const auto& one) { return !one->segments().rate().is_steady(); });
  std::vector<UnindexedPartition> partitions = ListUnindexed(families);
  std::erase_if(partitions, [](const auto& one) { return one.bytes > kSteadyBytesMax; });
  return partitions;
}

// Oldest segment first: a start replays everything after the first batch without an index.
Status IndexPartitions(std::span<const UnindexedPartition> partitions, std::size_t threads,
                       const std::function<bool()>& is_needed) {
  std::vector<Status> results(partitions.size());
  RunInParallel(partitions.size(), threads, [&](std::size_t i) {
    if (!is_needed()) return;
    for (const auto& segment : *partitions[i].segments) {
      if (results[i]) results[i] = segment->WriteIndex();
    }
  });
  for (Status& result : results) GNEISS_RETURN_IF_ERROR(std::move(result));
  return {};
}

}  // namespace

Status IndexOpenSegments(const SegmentDirectory& directory,
                         const std::vector<std::shared_ptr<Family>>& families) {
  std::vector<UnindexedPartition> partitions = ListUnindexed(families);
  // Their bytes go on counting, so that writers cannot outrun ingestion.
  if (directory.UnindexedShare() < kUrgentShare)
    std::erase_if(partitions, [](const auto& one) { return one.segments->size() > 2; });
  std::int64_t bytes = 0;
  for (const auto& one : partitions) bytes += static_cast<std::int64_t>(one.bytes);
  if (bytes < directory.unindexed() / 4) return {};
  partitions.resize(std::min((partitions.size() + 1) / 2, kIndexedPerTurnMax));
  return IndexPartitions(partitions, kIndexThreads,
                         [&directory] { return directory.needs_indexing(); });
}

PartitionRotation::Families PartitionRotation::TakeDue(const Families& all, TimePoint now) {
  constexpr std::int64_t kAtOnceMax = 32;  // a shutdown waits for them
  if (all.empty()) return {};
  const auto each = period_ / std::ssize(all) + std::chrono::nanoseconds(1);
  visited_at_ = std::max(visited_at_, now - each * std::min(kAtOnceMax, std::ssize(all)));
  Families due;
  for (; now - visited_at_ >= each; visited_at_ += each) due.push_back(all[next_++ % all.size()]);
  return due;
}

Status IndexSteady(const std::vector<std::shared_ptr<Family>>& families) {
  constexpr std::uint64_t kBytesMin = std::uint64_t{256} << 10;
  constexpr std::uint64_t kBytesPerBatchMin = 100;  // the index takes about 4
  std::vector<UnindexedPartition> partitions = ListUnindexedSteady(families);
  std::erase_if(partitions, [](const UnindexedPartition& one) {
    return one.bytes < kBytesMin || one.bytes < kBytesPerBatchMin * one.segments->back()->batches();
  });
  return IndexPartitions(partitions, 1, [] { return true; });
}

void WriteBehind(const std::vector<std::shared_ptr<Family>>& families) {
  for (const UnindexedPartition& partition : ListUnindexed(families)) {
    for (const auto& segment : *partition.segments) segment->StartWriteback();
  }
}

Status IndexAllSegments(const std::vector<std::shared_ptr<Family>>& families,
                        std::uint64_t bytes_left, std::size_t threads) {
  std::vector<UnindexedPartition> partitions = ListUnindexed(families);
  // A start reads so little as fast as it would read an index.
  const std::uint64_t small = std::min(bytes_left, std::uint64_t{32} << 10);
  std::erase_if(partitions, [small](const auto& one) { return one.bytes <= small; });
  for (; !partitions.empty() && partitions.back().bytes <= bytes_left; partitions.pop_back())
    bytes_left -= partitions.back().bytes;
  return IndexPartitions(partitions, threads, [] { return true; });
}

std::chrono::nanoseconds WriteDelay(double unindexed_share, std::size_t bytes) {
  constexpr double kFreeShare = SegmentDirectory::kFreeShare;
  constexpr double kNanosPerByte = 2, kRoomMin = 0.002, kNanosMax = 500e6;
  if (unindexed_share <= kFreeShare) return {};
  const double factor = (unindexed_share - kFreeShare) / std::max(1 - unindexed_share, kRoomMin);
  return std::chrono::nanoseconds(static_cast<std::int64_t>(
      std::min(kNanosMax, factor * kNanosPerByte * static_cast<double>(bytes))));
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "engine/database/database.h"
#include "engine/segment/segment_directory.h"

// Bounds what a start has to read (docs/decisions/0046). Errors: those of Segment::Sync.
namespace gneiss::engine {

// Indexes the partitions with most to gain, while the directory needs it. Those with several full
// segments are left to ingestion, unless that has not kept the limit.
Status IndexOpenSegments(const SegmentDirectory& directory,
                         const std::vector<std::shared_ptr<Family>>& families);

// PartitionRotation yields each partition once per period, evenly spread. Threads: one.
class PartitionRotation {
 public:
  using Families = std::vector<std::shared_ptr<Family>>;

  PartitionRotation(std::chrono::nanoseconds period, TimePoint now)
      : period_(period), visited_at_(now) {}

  Families TakeDue(const Families& all, TimePoint now);

 private:
  const std::chrono::nanoseconds period_;
  TimePoint visited_at_;
  std::size_t next_ = 0;
};

// Without this a start after a light but steady load would read as much as after a heavy one.
// Leaves out partitions that are not steady, whose index is large beside what it would newly cover,
// or whose fsync would hold up writers.
Status IndexSteady(const std::vector<std::shared_ptr<Family>>& families);

// Starts the writeback of all segments. With few dirty pages, an fsync or the kernel's own
// writeback holds up appends only briefly.
void WriteBehind(const std::vector<std::shared_ptr<Family>>& families);

// For a shutdown: indexes all partitions but the smallest, with up to `bytes_left` together.
Status IndexAllSegments(const std::vector<std::shared_ptr<Family>>& families,
                        std::uint64_t bytes_left, std::size_t threads);

// How long to pause after writing `bytes`. It rises gradually towards the limit, so that writers
// settle at the disk's rate and are not stopped and released in turn.
std::chrono::nanoseconds WriteDelay(double unindexed_share, std::size_t bytes);

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/cleaner/cleanable_range.h"

#include <algorithm>
#include <limits>

#include "engine/base/rocks_status.h"
#include "engine/database/batch_cursor.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

// The part of a file with offsets [begin, end) that lies in [from, to).
std::uint64_t Share(std::uint64_t bytes, Offset begin, Offset end, Offset from, Offset to) {
  const std::int64_t inside = std::min(end, to) - std::max(begin, from);
  if (inside <= 0) return 0;
  const double share = static_cast<double>(inside) / static_cast<double>(end - begin);
  return static_cast<std::uint64_t>(static_cast<double>(bytes) * share);
}

// Where the first file begins that has dirty records and one that is too young.
Offset FirstTooYoung(const std::vector<LogFile>& files, const ArrivalTimes& arrivals,
                     Offset first_dirty, TimestampMs older_than) {
  for (const LogFile& file : files) {
    if (file.max_offset >= first_dirty && file.AgeFrom(arrivals) > older_than)
      return file.min_offset;
  }
  return Offset(std::numeric_limits<std::int64_t>::max());
}

Result<bool> IsOverdue(const std::shared_ptr<const Family>& family, const CleanableRange& range,
                       TimestampMs older_than) {
  const auto cursor = BatchCursor::Open(family, ReadTier::kAll, Pinning::kPass);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(range.from));
  if (!cursor->valid() || cursor->base_offset() >= range.to) return false;
  GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(cursor->bytes()));
  return header.max_timestamp > 0 && header.max_timestamp < older_than;
}

}  // namespace

Result<MemoryStart> FindMemoryStart(const std::shared_ptr<const Family>& family, Offset log_end) {
  const auto cursor = BatchCursor::Open(family, ReadTier::kMemory, Pinning::kPass);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(Offset(0)));
  if (!cursor->valid()) return MemoryStart{.base_offset = log_end};
  GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(cursor->bytes()));
  return MemoryStart{
      .base_offset = cursor->base_offset(), .timestamp = header.max_timestamp, .empty = false};
}

Result<Offset> FindBatchStart(const std::shared_ptr<const Family>& family, Offset offset) {
  const auto cursor = BatchCursor::Open(family, ReadTier::kAll, Pinning::kPass);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(offset));
  return cursor->valid() ? std::min(offset, cursor->base_offset()) : offset;
}

CleanableRange Measure(const std::vector<LogFile>& files, Offset log_start, Offset from,
                       Offset to) {
  CleanableRange range{.from = from, .to = std::max(from, to)};
  Offset begin = log_start;
  for (const LogFile& file : files) {
    if (file.max_offset < log_start) continue;
    const Offset end = file.max_offset + 1;
    const auto bytes = static_cast<std::uint64_t>(file.uncompressed_bytes());
    range.clean_bytes += Share(bytes, begin, end, log_start, from);
    range.dirty_bytes += Share(bytes, begin, end, from, range.to);
    begin = std::max(begin, end);
  }
  return range;
}

Result<CleanableRange> FindCleanable(const std::shared_ptr<const Family>& family,
                                     const LogConfig& config, const LogOffsets& offsets,
                                     Offset first_dirty, const ArrivalTimes& arrivals,
                                     const Clock& clock) {
  // Memory first: what is flushed meanwhile waits for the next look, and is not passed over.
  GNEISS_ASSIGN_OR_RETURN(const MemoryStart memory, FindMemoryStart(family, offsets.log_end));
  LogFiles files;
  GNEISS_RETURN_IF_ERROR(files.Refresh(family));
  Offset to = std::min(offsets.last_stable, memory.base_offset);
  const auto measure_older_than = [&](std::int64_t age_ms) {
    to = std::min(
        to, FirstTooYoung(files.files(), arrivals, first_dirty, clock.GuardedMs(age_ms) - age_ms));
    return Measure(files.files(), offsets.log_start, first_dirty, to);
  };
  CleanableRange range = config.min_compaction_lag_ms > 0
                             ? measure_older_than(config.min_compaction_lag_ms)
                             : Measure(files.files(), offsets.log_start, first_dirty, to);
  const TimestampMs now = clock.GuardedMs(config.max_compaction_lag_ms);
  if (range.dirty_bytes > 0 && config.max_compaction_lag_ms < now) {
    GNEISS_ASSIGN_OR_RETURN(range.overdue,
                            IsOverdue(family, range, now - config.max_compaction_lag_ms));
  }
  const bool is_segment = range.dirty_bytes >= static_cast<std::uint64_t>(config.segment_bytes);
  if (config.min_dirty_ms > 0 && !range.overdue && !is_segment) {
    range = measure_older_than(config.min_dirty_ms);
  }
  return range;
}

bool IsDue(const CleanableRange& range, const LogConfig& config) {
  return range.dirty_bytes > 0 &&
         (range.overdue || range.dirty_ratio() > config.min_cleanable_dirty_ratio);
}

std::int64_t RollAfterMs(const LogConfig& config) {
  return std::min(config.segment_ms, config.max_compaction_lag_ms);
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/cache_demand.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

// Readers wait for a log that is starting. Served from upstream, they would stay ahead of it.
constexpr std::chrono::seconds kCacheStartWait{1};

}  // namespace

bool CacheDemand::OnRead(Offset from, Offset readable_end, const engine::LogOffsets& log,
                         TimePoint now) {
  const MutexLock lock(mutex_);
  const bool is_first = std::exchange(read_at_, now) == TimePoint();
  if (is_first && log.log_end == Offset(0)) starting_until_ = now + kCacheStartWait;
  lowest_ = std::min(lowest_.value_or(from), from);
  highest_ = std::max(highest_, from);
  if (from < log.log_start || (from > log.log_end && now >= starting_until_)) return false;
  in_use_until_ = now + kIdleAfter;
  if (from >= std::min(readable_end, unread_from_)) {
    unread_from_ = log.log_end;
    unread_bytes_ = 0;
  }
  return true;
}

void CacheDemand::OnAppend(std::int64_t bytes) {
  const MutexLock lock(mutex_);
  unread_bytes_ += bytes;
}

TimePoint CacheDemand::read_at() const {
  const MutexLock lock(mutex_);
  return read_at_;
}

std::int64_t CacheDemand::unread_bytes() const {
  const MutexLock lock(mutex_);
  return unread_bytes_;
}

std::optional<Offset> CacheDemand::TakeRestart(const engine::LogOffsets& log,
                                               const Options& options, TimePoint now) {
  const MutexLock lock(mutex_);
  const std::optional<Offset> lowest = std::exchange(lowest_, std::nullopt);
  const Offset highest = std::exchange(highest_, kNoOffset);
  if (!lowest) return std::nullopt;
  if (!std::exchange(has_start_, true) && log.log_end == Offset(0)) return lowest;
  if (*lowest < log.log_start && options.may_rewind && now >= next_rewind_ &&
      (options.fits_whole || log.log_start == log.log_end)) {
    next_rewind_ = now + kIdleAfter;
    return options.fits_whole ? Offset(0) : *lowest;
  }
  if (highest <= log.log_end || options.has_room || now < in_use_until_) return std::nullopt;
  starting_until_ = now + kCacheStartWait;
  in_use_until_ = now + kIdleAfter;
  return highest;
}

}  // namespace gneiss::server

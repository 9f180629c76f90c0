// SPDX-License-Identifier: Apache-2.0
#include "engine/state/arrival_times.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>

namespace gneiss::engine {
namespace {

using format::ArrivalRun;

constexpr std::size_t kRunsMax = 32;
constexpr std::int64_t kPrecisionMs = 1000;

ArrivalRun Merged(const ArrivalRun& earlier, const ArrivalRun& later) {
  return {.end = later.end,
          .first = std::min(earlier.first, later.first),
          .last = std::max(earlier.last, later.last),
          .lag_ms = std::max(earlier.lag_ms, later.lag_ms)};
}

// By how much a record of the run may be taken for younger than it is.
std::int64_t ErrorMs(const ArrivalRun& run) { return std::min(run.lag_ms, run.last - run.first); }

std::span<const ArrivalRun> RunsOf(std::span<const ArrivalRun> runs, Offset begin, Offset end) {
  const auto first = std::ranges::upper_bound(runs, begin, {}, &ArrivalRun::end);
  const auto last = std::ranges::lower_bound(first, runs.end(), end, {}, &ArrivalRun::end);
  return {first, last == runs.end() ? last : last + 1};
}

}  // namespace

void ArrivalTimes::Add(Offset end, Arrival arrival, TimestampMs now) {
  // The clock was ahead, and would keep these records and all later ones for that long.
  if (!runs_.empty() && runs_.back().last > now + kPrecisionMs) {
    for (ArrivalRun& run : runs_) {
      if (run.last > now) run = {run.end, std::min(run.first, now), now, run.lag_ms};
    }
  }
  if (end <= this->end()) return;
  const ArrivalRun added{end, arrival.time, arrival.time, arrival.lag_ms};
  if (!runs_.empty() && ErrorMs(Merged(runs_.back(), added)) <= kPrecisionMs) {
    runs_.back() = Merged(runs_.back(), added);
    return;
  }
  runs_.push_back(added);
  if (runs_.size() <= kRunsMax) return;
  // Recent runs stay more precise, for a retention or a compaction lag that is short.
  const auto cost = [&](std::size_t index) {
    const ArrivalRun merged = Merged(runs_[index], runs_[index + 1]);
    const auto age = static_cast<double>(std::max(now - merged.first, kPrecisionMs));
    return static_cast<double>(ErrorMs(merged)) / std::sqrt(age);
  };
  std::size_t cheapest = 0;
  for (std::size_t index = 1; index + 1 < runs_.size(); ++index) {
    if (cost(index) < cost(cheapest)) cheapest = index;
  }
  MergeWithNext(cheapest);
}

void ArrivalTimes::MergeWithNext(std::size_t index) {
  runs_[index + 1] = Merged(runs_[index], runs_[index + 1]);
  runs_.erase(runs_.begin() + static_cast<std::ptrdiff_t>(index));
}

void ArrivalTimes::TruncateFrom(Offset end) {
  if (end <= Offset(0)) return runs_.clear();
  const auto last = std::ranges::lower_bound(runs_, end, {}, &ArrivalRun::end);
  if (last == runs_.end()) return;
  last->end = end;
  runs_.erase(last + 1, runs_.end());
}

// The newest run stays, since it says how far the arrivals are known.
void ArrivalTimes::ForgetBelow(Offset log_start) {
  if (runs_.empty()) return;
  runs_.erase(runs_.begin(), std::ranges::upper_bound(runs_.begin(), runs_.end() - 1, log_start, {},
                                                      &ArrivalRun::end));
}

Arrival ArrivalTimes::Of(Offset begin, Offset end) const {
  Arrival all;
  for (const ArrivalRun& run : RunsOf(runs_, begin, end))
    all = {std::max(all.time, run.last), std::max(all.lag_ms, run.lag_ms)};
  return all;
}

TimestampMs ArrivalTimes::AgeFrom(Offset begin, Offset end, TimestampMs newest,
                                  TimestampMs stored_at) const {
  TimestampMs from = newest;
  for (const ArrivalRun& run : RunsOf(runs_, begin, end)) {
    if (run.last <= from) continue;
    TimestampMs arrived = std::min(run.last, std::max<TimestampMs>(newest, 0) + run.lag_ms);
    if (run.lag_ms >= Arrival::kUnknownLag && stored_at > 0) arrived = std::min(arrived, stored_at);
    from = std::max(from, arrived);
  }
  return from;
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/metadata/stored_clock.h"

#include <sstream>
#include <string>

namespace gneiss::engine {
namespace {

// The wall clock, then the beginning and end of each gap. ON DISK: never rename.
constexpr char kClockProperty[] = "clock";
constexpr std::chrono::minutes kSaveInterval{10};

}  // namespace

Status StoredClock::Restore(std::optional<TimestampMs> written_at) const {
  const Result<std::string> stored = metadata_.GetProperty(kClockProperty);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  if (!stored) {
    if (written_at) clock_.Restore({.wall = *written_at, .is_estimate = true});
    return {};
  }
  std::istringstream text(*stored);
  ClockState state;
  text >> state.wall;
  for (ClockGap gap; text >> gap.begin >> gap.end;) state.gaps.push_back(gap);
  clock_.Restore(state);
  return {};
}

Status StoredClock::Save() {
  const ClockState state = clock_.Save();
  std::ostringstream text;
  text << state.wall;
  for (const ClockGap& gap : state.gaps) text << ' ' << gap.begin << ' ' << gap.end;
  GNEISS_RETURN_IF_ERROR(metadata_.SetProperty(kClockProperty, text.str()));
  saved_at_ = clock_.Now();
  return {};
}

Status StoredClock::SaveIfDue() {
  return saved_at_ && clock_.Now() - *saved_at_ < kSaveInterval ? Status() : Save();
}

}  // namespace gneiss::engine

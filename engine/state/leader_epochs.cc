// SPDX-License-Identifier: Apache-2.0
#include "engine/state/leader_epochs.h"

#include <algorithm>
#include <utility>

namespace gneiss::engine {

void LeaderEpochs::Begin(LeaderEpoch epoch, Offset start) {
  if (epoch <= latest()) return;
  TruncateFrom(start);
  epochs_.push_back({{epoch, start}, false});
  dirty_ = true;
}

void LeaderEpochs::Insert(LeaderEpoch epoch, Offset start) {
  const auto next = std::ranges::lower_bound(epochs_, epoch, {},
                                             [](const Entry& entry) { return entry.start.epoch; });
  if (next == epochs_.end() || next->start.epoch == epoch || next->start.start_offset <= start)
    return;
  const std::vector<Entry> later(next, epochs_.end());
  epochs_.erase(next, epochs_.end());
  Begin(epoch, start);
  epochs_.insert(epochs_.end(), later.begin(), later.end());
}

void LeaderEpochs::TruncateFrom(Offset end) {
  while (!epochs_.empty() && epochs_.back().start.start_offset >= end) {
    Forget(epochs_.back());
    epochs_.pop_back();
  }
}

std::vector<format::EpochStart> LeaderEpochs::Starts() const {
  std::vector<format::EpochStart> starts;
  for (const Entry& entry : epochs_) starts.push_back(entry.start);
  return starts;
}

LeaderEpoch LeaderEpochs::latest() const {
  return epochs_.empty() ? kNoLeaderEpoch : epochs_.back().start.epoch;
}

LeaderEpoch LeaderEpochs::At(Offset offset) const {
  const auto above = std::ranges::upper_bound(
      epochs_, offset, {}, [](const Entry& entry) { return entry.start.start_offset; });
  return above == epochs_.begin() ? kNoLeaderEpoch : std::prev(above)->start.epoch;
}

EpochEnd LeaderEpochs::EndOf(LeaderEpoch epoch, Offset log_end) const {
  if (epochs_.empty() || epoch == kNoLeaderEpoch || epoch > latest()) return {};
  const auto above = std::ranges::upper_bound(epochs_, epoch, {},
                                              [](const Entry& entry) { return entry.start.epoch; });
  if (above == epochs_.begin()) return {epoch, above->start.start_offset};
  const Offset end = above == epochs_.end() ? log_end : above->start.start_offset;
  return {std::prev(above)->start.epoch, end};
}

void LeaderEpochs::TruncateBelow(Offset log_start) {
  // An entry is needed while the next one begins above the log start.
  auto kept = epochs_.begin();
  for (; epochs_.end() - kept > 1 && kept[1].start.start_offset <= log_start; ++kept) Forget(*kept);
  epochs_.erase(epochs_.begin(), kept);
  if (!epochs_.empty() && epochs_.front().start.start_offset < log_start) {
    epochs_.front().start.start_offset = log_start;
    epochs_.front().written = false;
    dirty_ = true;
  }
}

LeaderEpochs::Changes LeaderEpochs::TakeChanges() {
  Changes changes;
  if (!std::exchange(dirty_, false)) return changes;
  changes.erase = std::exchange(erased_, {});
  for (Entry& entry : epochs_) {
    if (!std::exchange(entry.written, true)) changes.put.push_back(entry.start);
  }
  return changes;
}

void LeaderEpochs::Forget(const Entry& entry) {
  if (!entry.written) return;
  erased_.push_back(entry.start.epoch);
  dirty_ = true;
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/log/watermark_watchers.h"

#include <algorithm>
#include <utility>

namespace gneiss::engine {

std::uint64_t WatermarkWatchers::Add(Offset beyond, Wake wake) {
  MutexLock lock(mutex_);
  if (closed_ || high_watermark_ > beyond) return 0;
  watchers_.emplace_back(++last_id_, beyond, std::move(wake));
  return last_id_;
}

void WatermarkWatchers::Remove(std::uint64_t id) {
  MutexLock lock(mutex_);
  const auto found = std::ranges::lower_bound(watchers_, id, {}, &Watcher::id);
  if (found == watchers_.end() || found->id != id || !found->wake) return;
  found->wake = nullptr;
  if (2 * ++removed_ > watchers_.size()) Compact();
}

void WatermarkWatchers::Compact() {
  constexpr std::size_t kKeptCapacity = 8;
  std::erase_if(watchers_, [](const Watcher& watcher) { return !watcher.wake; });
  removed_ = 0;
  if (watchers_.empty() && watchers_.capacity() > kKeptCapacity) watchers_.shrink_to_fit();
}

void WatermarkWatchers::Raise(Offset high_watermark) {
  MutexLock lock(mutex_);
  if (high_watermark <= high_watermark_) return;
  high_watermark_ = high_watermark;
  for (Watcher& watcher : watchers_) {
    if (watcher.wake && watcher.beyond < high_watermark) std::exchange(watcher.wake, nullptr)();
  }
  Compact();
}

void WatermarkWatchers::Lower(Offset high_watermark) {
  MutexLock lock(mutex_);
  high_watermark_ = std::min(high_watermark_, high_watermark);
}

void WatermarkWatchers::WakeAll() {
  MutexLock lock(mutex_);
  CallAll();
}

void WatermarkWatchers::Close() {
  MutexLock lock(mutex_);
  closed_ = true;
  CallAll();
}

void WatermarkWatchers::CallAll() {
  for (Watcher& watcher : watchers_) {
    if (watcher.wake) std::exchange(watcher.wake, nullptr)();
  }
  Compact();
}

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// WatermarkWatchers wakes those who wait for the high watermark of a partition to pass an offset.
// Wakes run under its mutex, which is what makes Remove final: they must be short and must not
// call back. Threads: any. Lock order: its mutex, then the log's.
class WatermarkWatchers {
 public:
  using Wake = std::move_only_function<void()>;

  // 0, and `wake` is dropped, if the watermark is above `beyond` already or the log is closed.
  std::uint64_t Add(Offset beyond, Wake wake) EXCLUDES(mutex_);
  void Remove(std::uint64_t id) EXCLUDES(mutex_);

  // The watermark is `high_watermark` now. Lower values are of another time.
  void Raise(Offset high_watermark) EXCLUDES(mutex_);
  // The log was cut off above it.
  void Lower(Offset high_watermark) EXCLUDES(mutex_);
  void WakeAll() EXCLUDES(mutex_);  // whatever they wait for
  // Wakes all; nobody waits any more.
  void Close() EXCLUDES(mutex_);

 private:
  struct Watcher {
    std::uint64_t id = 0;
    Offset beyond;
    Wake wake;  // null: it was called or removed
  };
  void Compact() REQUIRES(mutex_);
  void CallAll() REQUIRES(mutex_);

  Mutex mutex_;
  Offset high_watermark_ GUARDED_BY(mutex_);
  bool closed_ GUARDED_BY(mutex_) = false;
  std::uint64_t last_id_ GUARDED_BY(mutex_) = 0;
  std::vector<Watcher> watchers_ GUARDED_BY(mutex_);  // by id
  std::size_t removed_ GUARDED_BY(mutex_) = 0;        // of them
};

}  // namespace gneiss::engine

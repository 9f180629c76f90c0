// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "engine/api/remote_tier.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"

namespace gneiss::engine::tier {

// DownloadCache runs downloads on its own threads and keeps their results within a budget. A
// download outlives the request that began it and serves all who need it. What is not yet consumed
// stays for five seconds, so that many readers do not evict each other's blocks.
// Threads: any. Only Stop blocks.
class DownloadCache {
 public:
  using Key = std::pair<Uuid, std::uint32_t>;  // an object's nonce, and a position in it
  using Value = Result<std::shared_ptr<const void>>;
  using Wake = std::function<void()>;

  DownloadCache(std::size_t bytes_max, std::size_t threads, const Clock& clock);

  struct Part {
    Key key;
    std::size_t bytes = 0;
  };
  using Download = std::move_only_function<Result<std::vector<Value>>()>;  // one for each part
  enum class Need : std::uint8_t { kNow, kAhead };
  // False if there is no room, or if it has one of the parts already.
  bool Start(std::vector<Part> parts, Need need, Download download) EXCLUDES(mutex_);
  // Also while it is being downloaded, and for a second after that has failed.
  bool Has(const Key& key) EXCLUDES(mutex_);

  // kRemotePending unless its download has ended. `wake` is then called when it does, if it runs.
  Value Find(const Key& key, const Wake& wake) EXCLUDES(mutex_);
  void NoteConsumed(const Key& key) EXCLUDES(mutex_);

  // How many bytes `reader` may download ahead: less, the more have asked lately.
  std::size_t WindowOf(const void* reader) EXCLUDES(mutex_);

  void EvictIdle() EXCLUDES(mutex_);
  std::size_t bytes() const EXCLUDES(mutex_);
  DownloadWaits waits() const EXCLUDES(mutex_);
  void Stop() { worker_.Stop(); }

 private:
  using Queue = std::list<Key>;  // the least recently used first
  struct Entry {
    std::size_t bytes = 0;
    std::optional<Value> value{};
    std::vector<Wake> waiters{};
    TimePoint used_at{};
    Queue* queue = nullptr;
    Queue::iterator place{};
  };

  void Finish(const std::vector<Part>& parts, Result<std::vector<Value>> values) EXCLUDES(mutex_);
  void MoveTo(Queue& queue, Entry& entry) REQUIRES(mutex_);
  bool EvictFirst(Queue& queue, TimePoint::duration unused_for) REQUIRES(mutex_);
  std::uint64_t AgeNs(const Entry& entry) const;
  void EvictFailures() REQUIRES(mutex_);

  const std::size_t bytes_max_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::map<Key, Entry> entries_ GUARDED_BY(mutex_);
  Queue running_ GUARDED_BY(mutex_), unread_ GUARDED_BY(mutex_), consumed_ GUARDED_BY(mutex_),
      failed_ GUARDED_BY(mutex_);
  std::size_t bytes_ GUARDED_BY(mutex_) = 0;
  DownloadWaits waits_ GUARDED_BY(mutex_);
  std::map<const void*, TimePoint> readers_ GUARDED_BY(mutex_);
  TimePoint readers_pruned_at_ GUARDED_BY(mutex_){};
  Worker worker_;
};

}  // namespace gneiss::engine::tier

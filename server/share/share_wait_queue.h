// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

namespace gneiss::server {

// A parked ShareFetch.
struct ShareWaiter {
  std::function<void()> wake;  // any thread, under locks: it may only post
  bool has_min_bytes = false;  // it may leave available records where they are
};

// ShareWaitQueue holds the fetches that are parked on one share partition, oldest first. Available
// records wake only the first; the next one is woken if some are left when the first is removed.
// Threads: one at a time.
class ShareWaitQueue {
 public:
  // REQUIRES: `waiter` lives until it is removed.
  void Add(const ShareWaiter& waiter) { entries_.push_back({.waiter = &waiter}); }
  void Remove(const ShareWaiter& waiter) {
    std::erase_if(entries_, [&waiter](const Entry& entry) { return entry.waiter == &waiter; });
  }
  bool empty() const { return entries_.empty(); }

  // A waiter is woken once per change, so one that acquires nothing cannot spin.
  void NoteChange() { ++version_; }
  void WakeFirst() {
    for (Entry& entry : entries_) {
      if (entry.woken_at != version_) entry.waiter->wake();
      entry.woken_at = version_;
      if (!entry.waiter->has_min_bytes) return;
    }
  }
  void WakeAll() const {
    for (const Entry& entry : entries_) entry.waiter->wake();
  }

 private:
  struct Entry {
    const ShareWaiter* waiter = nullptr;
    std::uint64_t woken_at = 0;
  };

  std::vector<Entry> entries_;
  std::uint64_t version_ = 1;
};

}  // namespace gneiss::server

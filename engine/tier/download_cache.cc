// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/download_cache.h"

#include <algorithm>
#include <chrono>
#include <new>

namespace gneiss::engine::tier {
namespace {

constexpr std::chrono::seconds kFailureKept{1}, kUnreadKept{5}, kIdleKept{90};
constexpr std::size_t kEntryOverheadBytes = 256;
constexpr std::size_t kWindowBytesMax = std::size_t{16} << 20;
constexpr std::size_t kDownloadWaitersMax = 1024;  // further requests wait for their own timeouts

}  // namespace

DownloadCache::DownloadCache(std::size_t bytes_max, std::size_t threads, const Clock& clock)
    : bytes_max_(bytes_max),
      clock_(clock),
      worker_("remote-read",
              {.threads_max = threads, .queued_max = SIZE_MAX, .idle_max = kIdleKept}) {}

bool DownloadCache::Start(std::vector<Part> parts, Need need, Download download) {
  const MutexLock lock(mutex_);
  EvictFailures();
  std::size_t bytes = 0;
  Queue keys;
  std::map<Key, Entry> added;
  for (const Part& part : parts) {
    if (entries_.contains(part.key)) return false;
    added[part.key] = {.bytes = part.bytes + kEntryOverheadBytes,
                       .used_at = clock_.Now(),
                       .queue = &running_,
                       .place = keys.insert(keys.end(), part.key)};
    bytes += added[part.key].bytes;
  }
  while (bytes_ + bytes > bytes_max_) {
    if (!EvictFirst(unread_, kUnreadKept) && !EvictFirst(consumed_, {})) break;
  }
  // One download may pass the budget, or a batch that is larger could never be read.
  if (bytes_ + (need == Need::kNow ? 0 : bytes) > bytes_max_) return false;
  Worker::Task task = [this, parts = std::move(parts), download = std::move(download)]() mutable {
    Result<std::vector<Value>> values = Fail(Errc::kStorage, "the download was given up");
    try {
      if (!worker_.is_stopping()) values = download();
    } catch (const std::bad_alloc&) {  // readers get the error, and retry
    }
    Finish(parts, std::move(values));
  };
  if (!worker_.Post(std::move(task))) return false;
  entries_.merge(added);
  running_.splice(running_.end(), keys);
  bytes_ += bytes;
  return true;
}

void DownloadCache::Finish(const std::vector<Part>& parts, Result<std::vector<Value>> values) {
  std::vector<Wake> waiters;
  {
    const MutexLock lock(mutex_);
    for (std::size_t i = 0; i < parts.size(); ++i) {
      Entry& entry = entries_.at(parts[i].key);
      entry.value = values ? std::move((*values)[i]) : Value(std::unexpected(values.error()));
      ++waits_.ended;
      waits_.ended_ns += AgeNs(entry);
      MoveTo(*entry.value ? unread_ : failed_, entry);
      for (Wake& wake : std::exchange(entry.waiters, {})) waiters.push_back(std::move(wake));
    }
  }
  for (const Wake& wake : waiters) wake();
}

bool DownloadCache::Has(const Key& key) {
  const MutexLock lock(mutex_);
  EvictFailures();
  return entries_.contains(key);
}

DownloadCache::Value DownloadCache::Find(const Key& key, const Wake& wake) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end()) return Fail(Errc::kRemotePending, "the download cache is full");
  Entry& entry = found->second;
  if (!entry.value) {
    if (wake && entry.waiters.size() < kDownloadWaitersMax) entry.waiters.push_back(wake);
    return Fail(Errc::kRemotePending, "the records are being downloaded");
  }
  if (*entry.value) MoveTo(*entry.queue, entry);
  return *entry.value;
}

void DownloadCache::NoteConsumed(const Key& key) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  if (found != entries_.end() && found->second.queue == &unread_) MoveTo(consumed_, found->second);
}

std::size_t DownloadCache::WindowOf(const void* reader) {
  const MutexLock lock(mutex_);
  const TimePoint now = clock_.Now();
  readers_[reader] = now;
  if (now - readers_pruned_at_ > kUnreadKept) {
    std::erase_if(readers_, [now](const auto& one) { return now - one.second > kUnreadKept; });
    readers_pruned_at_ = now;
  }
  return std::min(kWindowBytesMax, bytes_max_ / 4 / readers_.size());
}

void DownloadCache::EvictIdle() {
  const MutexLock lock(mutex_);
  EvictFailures();
  while (EvictFirst(unread_, kIdleKept) || EvictFirst(consumed_, kIdleKept)) {
  }
}

std::size_t DownloadCache::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

DownloadWaits DownloadCache::waits() const {
  const MutexLock lock(mutex_);
  DownloadWaits waits = waits_;
  waits.waiting = running_.size();
  if (!running_.empty()) waits.oldest_ns = AgeNs(entries_.at(running_.front()));
  return waits;
}

std::uint64_t DownloadCache::AgeNs(const Entry& entry) const {
  return static_cast<std::uint64_t>((clock_.Now() - entry.used_at).count());
}

void DownloadCache::MoveTo(Queue& queue, Entry& entry) {
  queue.splice(queue.end(), *std::exchange(entry.queue, &queue), entry.place);
  entry.used_at = clock_.Now();
}

bool DownloadCache::EvictFirst(Queue& queue, TimePoint::duration unused_for) {
  if (queue.empty()) return false;
  const auto first = entries_.find(queue.front());
  if (clock_.Now() - first->second.used_at < unused_for) return false;
  bytes_ -= first->second.bytes;
  entries_.erase(first);
  queue.pop_front();
  return true;
}

void DownloadCache::EvictFailures() {
  while (EvictFirst(failed_, kFailureKept)) {
  }
}

}  // namespace gneiss::engine::tier

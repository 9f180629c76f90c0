// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/lost_pages.h"

#include <glog/logging.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>

#include "protocol/base/mutex.h"

namespace gneiss {

constexpr std::uintptr_t kNoLostPage = UINTPTR_MAX;

struct WatchedMapping {
  std::atomic<std::uintptr_t> begin{0};
  std::atomic<std::size_t> bytes{0};  // 0: this one is free
  std::atomic<std::uintptr_t> first_lost{kNoLostPage};
  std::atomic<bool> ever_lost{false};
  WatchedMapping* next_ever_lost = nullptr;  // never changes once it is listed
  WatchedMapping* next = nullptr;            // never changes
  WatchedMapping* next_free = nullptr;       // under free_mutex
  Mutex visit_mutex;
};

namespace {

// A signal handler may wait for no lock, so it goes through a list that only grows; what is free is
// used again.
std::atomic<WatchedMapping*> all_watched{nullptr};
std::atomic<WatchedMapping*> all_ever_lost{nullptr};  // a few among tens of thousands
std::atomic<int> mappings_with_lost_pages{0};
Mutex free_mutex;
WatchedMapping* free_watched GUARDED_BY(free_mutex) = nullptr;
struct sigaction handler_before;
std::uintptr_t page_bytes = 4096;  // set before the first mapping is watched

WatchedMapping* FindWatched(std::uintptr_t address) {
  WatchedMapping* watched = all_watched.load(std::memory_order_acquire);
  for (; watched != nullptr; watched = watched->next) {
    const std::size_t bytes = watched->bytes.load(std::memory_order_acquire);
    const std::uintptr_t begin = watched->begin.load(std::memory_order_relaxed);
    if (address >= begin && address - begin < bytes) return watched;
  }
  return nullptr;
}

void NoteLostPage(WatchedMapping& watched, std::uintptr_t page) {
  // Handlers on other threads wait here, so that none maps zeros before all of this is visible.
  static std::atomic_flag busy;
  while (busy.test_and_set()) {
  }
  if (watched.first_lost == kNoLostPage) ++mappings_with_lost_pages;
  if (page < watched.first_lost) watched.first_lost = page;
  if (!watched.ever_lost.exchange(true)) {
    watched.next_ever_lost = all_ever_lost;
    all_ever_lost = &watched;
  }
  busy.clear();
}

bool ReplaceWithZeros(void* touched) {
  const auto address = reinterpret_cast<std::uintptr_t>(touched);
  WatchedMapping* const watched = FindWatched(address);
  if (watched == nullptr) return false;
  void* const page = static_cast<std::byte*>(touched) - address % page_bytes;
  // Others may read the zeros at once, and are to find out that they are none of the file's.
  NoteLostPage(*watched, reinterpret_cast<std::uintptr_t>(page));
  constexpr int kInItsPlace = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
  return ::mmap(page, page_bytes, PROT_READ, kInItsPlace, -1, 0) != MAP_FAILED;
}

// A host's own handler may let the process go on, so ours stays installed. Without one the default
// action follows as soon as the page is touched again.
void PassOn(int signal, siginfo_t* info, void* context) {
  if (handler_before.sa_handler == SIG_DFL || handler_before.sa_handler == SIG_IGN ||
      (static_cast<unsigned>(handler_before.sa_flags) & SA_RESETHAND) != 0) {
    ::sigaction(signal, &handler_before, nullptr);
    if (info->si_code <= 0) ::raise(signal);
  } else if ((handler_before.sa_flags & SA_SIGINFO) != 0) {
    handler_before.sa_sigaction(signal, info, context);
  } else {
    handler_before.sa_handler(signal);
  }
}

void OnBusError(int signal, siginfo_t* info, void* context) {
  const int error = errno;
  const bool touched = info->si_code > 0;  // else somebody has sent the signal
  if (!touched || !ReplaceWithZeros(info->si_addr)) PassOn(signal, info, context);
  errno = error;
}

bool InstallHandler() {
  page_bytes = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
  struct sigaction action = {};
  action.sa_sigaction = OnBusError;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART;
  ::sigemptyset(&action.sa_mask);
  const bool installed = ::sigaction(SIGBUS, &action, &handler_before) == 0;
  LOG_IF(ERROR, !installed) << "truncation of a mapped file will crash the process";
  return installed;
}

WatchedMapping& TakeWatched() {
  MutexLock lock(free_mutex);
  if (WatchedMapping* const free = free_watched) {
    free_watched = free->next_free;
    return *free;
  }
  auto* const made = new WatchedMapping;
  made->next = all_watched.load();
  all_watched.store(made, std::memory_order_release);
  return *made;
}

// Callers read mapped bytes and then ask whether those were real. Arm may reorder the two loads.
void FinishEarlierReads() { std::atomic_thread_fence(std::memory_order_acquire); }

}  // namespace

LostPages::LostPages(std::span<const std::byte> mapping) : watched_(TakeWatched()) {
  [[maybe_unused]] static const bool installed = InstallHandler();
  watched_.begin = reinterpret_cast<std::uintptr_t>(mapping.data());
  watched_.bytes.store(mapping.size(), std::memory_order_release);
}

LostPages::~LostPages() {
  if (watched_.first_lost.exchange(kNoLostPage) != kNoLostPage) --mappings_with_lost_pages;
  {
    const MutexLock not_visited(watched_.visit_mutex);
    watched_.bytes.store(0, std::memory_order_release);
  }
  MutexLock lock(free_mutex);
  watched_.next_free = free_watched;
  free_watched = &watched_;
}

void LostPages::ForEachIntact(void (*visit)(std::uintptr_t begin, std::size_t bytes)) {
  for (WatchedMapping* it = all_watched; it != nullptr; it = it->next) {
    const MutexLock lock(it->visit_mutex);
    const std::size_t bytes = it->bytes;
    if (bytes > 0 && it->first_lost == kNoLostPage) visit(it->begin, bytes);
  }
}

bool LostPages::any() const {
  FinishEarlierReads();
  return watched_.first_lost != kNoLostPage;
}

bool LostPages::AnyInProcess() {
  FinishEarlierReads();
  return mappings_with_lost_pages > 0;
}

bool LostPages::Overlap(std::span<const std::byte> bytes) {
  FinishEarlierReads();
  const auto begin = reinterpret_cast<std::uintptr_t>(bytes.data());
  for (const WatchedMapping* it = all_ever_lost; it != nullptr; it = it->next_ever_lost) {
    if (begin - it->begin < it->bytes && begin + bytes.size() > it->first_lost) return true;
  }
  return false;
}

}  // namespace gneiss

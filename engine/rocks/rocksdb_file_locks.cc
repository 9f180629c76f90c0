// SPDX-License-Identifier: Apache-2.0
//
// RocksDB gives each column family two sets of 128 locks, for the opening of its tables and of
// its blob files: 16 KB, more than a third of what an idle family costs. A thread holds one of them
// while it opens one file and takes no second, so families can share a few sets. Two files that
// happen to have the same lock are opened one after the other.
//
// Each family that is made initializes its locks, though others may hold them just then. So a
// shared one is an address alone, and what is locked for it is a mutex of ours.
//
// The calls go through the dynamic linker, which takes the first definition that it finds: these,
// linked as rocksdb_crc32c.cc is. Where RocksDB allocates its locks otherwise nothing is shared.
#include "engine/rocks/rocksdb_file_locks.h"

#include <dlfcn.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <functional>
#include <new>
#include <semaphore>
#include <string_view>

#include "engine/rocks/rocksdb_releases.h"

namespace {

// As RocksDB takes it to be (port/port_posix.h); its objects are aligned to it.
#ifdef __aarch64__
constexpr std::size_t kCacheLine = 128;
#else
constexpr std::size_t kCacheLine = 64;
#endif
constexpr std::size_t kLocksPerSet = 128;
// RocksDB 9 makes them by new[], which puts their number before them.
constexpr std::size_t kSetBytes =
    (kLocksPerSet + (GNEISS_ROCKSDB_NEWS_FILE_LOCKS ? 1 : 0)) * kCacheLine;
constexpr std::size_t kSets = 16;

alignas(kCacheLine) std::array<std::byte, kSets * kSetBytes> sets;
// For each of theirs. Unlike std::timed_mutex, these wait by the monotonic clock.
struct TimedLock {
  std::binary_semaphore is_free{1};
};
std::array<TimedLock, sets.size() / kCacheLine> locks;
// The holder may hang on another disk. The lock only saves opening the same file twice.
constexpr std::chrono::seconds kLockWaitMax{2};
thread_local bool holds_lock = false;
std::atomic<std::uint64_t> next_set{0};
std::atomic<std::uint64_t> sharing{0};
// A library that was linked otherwise locks by itself, and must not get shared locks.
std::atomic<bool> locks_come_here{false};

bool IsShared(const void* lock) {
  const std::less<const void*> before;
  return !before(lock, sets.data()) && before(lock, sets.data() + sets.size());
}

std::binary_semaphore& LockFor(const void* shared) {
  const auto at = static_cast<std::size_t>(static_cast<const std::byte*>(shared) - sets.data());
  return locks[at / kCacheLine].is_free;
}

// Others may ask for as many bytes. To find out the name of one takes a fifth of a millisecond.
bool IsForFiles(const void* caller) {
  static std::array<std::atomic<const void*>, 2> known;
  for (const auto& one : known) {
    if (caller == one.load(std::memory_order_relaxed)) return true;
  }
  Dl_info info;
  if (dladdr(caller, &info) == 0 || info.dli_sname == nullptr) return false;
  const std::string_view name = info.dli_sname;
  const bool for_blobs = name.contains("BlobFileCache");
  if (!for_blobs && !name.contains("TableCache")) return false;
  known[for_blobs ? 0 : 1].store(caller, std::memory_order_relaxed);
  return true;
}

void* Allocate(std::size_t size, std::size_t alignment, const void* caller) {
  if (size == kSetBytes && locks_come_here && IsForFiles(caller)) {
    sharing.fetch_add(1, std::memory_order_relaxed);
    return &sets[next_set.fetch_add(1, std::memory_order_relaxed) % kSets * kSetBytes];
  }
  void* memory = nullptr;
  return posix_memalign(&memory, std::max(alignment, sizeof(void*)), size) == 0 ? memory : nullptr;
}

void Free(void* memory) {
  if (IsShared(memory)) {
    sharing.fetch_sub(1, std::memory_order_relaxed);
  } else {
    std::free(memory);
  }
}

// The library's own definition of what is replaced here.
template <typename Function>
Function* Original(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

}  // namespace

namespace gneiss::engine {

std::uint64_t SharedFileLocks() { return sharing.load(std::memory_order_relaxed); }

void* ASharedFileLock() { return sets.data(); }

}  // namespace gneiss::engine

namespace rocksdb::port {

void* cacheline_aligned_alloc(std::size_t size);
void cacheline_aligned_free(void* memory);

void* cacheline_aligned_alloc(std::size_t size) {
  return Allocate(size, kCacheLine, __builtin_return_address(0));
}

void cacheline_aligned_free(void* memory) { Free(memory); }

}  // namespace rocksdb::port

// Sanitizers have their own.
#if GNEISS_ROCKSDB_NEWS_FILE_LOCKS && !__has_feature(address_sanitizer) && \
    !__has_feature(thread_sanitizer)
void* operator new[](std::size_t size, std::align_val_t alignment) {
  void* memory = Allocate(size, static_cast<std::size_t>(alignment), __builtin_return_address(0));
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

void operator delete[](void* memory, std::align_val_t) noexcept { Free(memory); }

void operator delete[](void* memory, std::size_t, std::align_val_t) noexcept { Free(memory); }
#endif

// Those of rocksdb::port::Mutex.
extern "C" {

void gneiss_mutex_lock(void* mutex) __asm__("_ZN7rocksdb4port5Mutex4LockEv");
void gneiss_mutex_unlock(void* mutex) __asm__("_ZN7rocksdb4port5Mutex6UnlockEv");

void gneiss_mutex_lock(void* mutex) {
  static const auto original = [] {
    locks_come_here = true;
    return Original<void(void*)>("_ZN7rocksdb4port5Mutex4LockEv");
  }();
  if (IsShared(mutex)) {
    holds_lock = LockFor(mutex).try_acquire_for(kLockWaitMax);
  } else {
    original(mutex);
  }
}

void gneiss_mutex_unlock(void* mutex) {
  static const auto original = Original<void(void*)>("_ZN7rocksdb4port5Mutex6UnlockEv");
  if (IsShared(mutex)) {
    if (holds_lock) LockFor(mutex).release();
  } else {
    original(mutex);
  }
}

}  // extern "C"

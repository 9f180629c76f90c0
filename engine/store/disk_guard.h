// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <thread>

#include "engine/store/headroom_budget.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

struct DiskGuardOptions {
  std::filesystem::path directory;
  // Below this appends are refused. It has to cover what RocksDB may still write by itself: all
  // memtables, one file being merged.
  std::uint64_t free_bytes_min = std::uint64_t{512} << 20;
  std::uint64_t reserve_bytes = std::uint64_t{64} << 20;
  std::uint64_t free_inodes_min = 1000;  // a flush makes a file for each partition of a store
  std::chrono::milliseconds interval{1000};
  std::shared_ptr<rocksdb::FileSystem> file_system;  // knows the free space
};

// DiskGuard keeps the stores of one data directory from running into a full disk. While the volume
// is low on space or inodes appends are refused, so that what is accepted already can be flushed
// and what makes room can be written: log starts, removals, metadata. A reserve file stands for the
// case that somebody else fills the volume: it is given up then, and made again when there is room.
//
// It looks at the volume every `interval`, after writes of 1/16 of the limit, and when a store was
// told that the disk is full. A quota of users or projects does not show in what the volume says of
// itself: then it is over when there is room for the reserve, twice. On a small volume the limits
// are smaller: 1/8 and 1/32 of its capacity.
// Threads: any; it looks on a thread of its own.
class DiskGuard {
 public:
  // Looks once before it returns, so that what opens after it finds the reserve given up if need
  // be.
  explicit DiskGuard(DiskGuardOptions options);
  ~DiskGuard();
  DiskGuard(const DiskGuard&) = delete;
  DiskGuard& operator=(const DiskGuard&) = delete;

  // Whether appends are refused at present.
  bool low() const { return low_.load(std::memory_order_relaxed); }
  // Whether the free space is below twice of what ends low().
  bool is_tight() const { return is_tight_.load(std::memory_order_relaxed); }
  // Storage compression is at work on this disk. It counts for a second.
  void NoteCompression();
  bool AwaitsCompression() const;  // the disk is tight, and that is making room
  // Whether an append is let in although low().
  bool TakeHeadroom(Headroom headroom, std::size_t bytes) EXCLUDES(mutex_);

  // Whether so much more would leave it above that limit. Asks the volume.
  bool HasRoomFor(std::uint64_t bytes) const;

  // Whether so much can be written at all, of what the limit is kept for. Asks the volume.
  bool CanStillTake(std::uint64_t bytes) const;

  void Wrote(std::size_t bytes) EXCLUDES(mutex_);
  // A write failed for want of space.
  void FoundFull() EXCLUDES(mutex_);

 private:
  void Run() EXCLUDES(mutex_);
  void Look(bool found_full);
  bool LacksInodes() const;
  void SetLow(bool low, std::uint64_t free_bytes);
  void GiveUpReserve(std::uint64_t free_bytes);
  void MakeReserve();
  std::error_code AllocateReserve() const;

  DiskGuardOptions options_;
  const std::filesystem::path reserve_;
  // One thread at a time: the constructor's, then its own.
  bool has_reserve_ = false;
  bool room_for_reserve_ = false;
  bool found_by_write_ = false;  // that the disk is full; the reserve was not made since
  int looks_until_attempt_ = 0;  // to make it
  std::atomic<bool> low_ = false;
  std::atomic<bool> is_tight_ = false;
  std::atomic<std::chrono::steady_clock::time_point> compresses_until_{};
  std::atomic<std::size_t> written_ = 0;  // since the last look

  Mutex mutex_;
  CondVar wake_;
  HeadroomBudget headroom_ GUARDED_BY(mutex_);
  bool look_now_ GUARDED_BY(mutex_) = false;
  bool found_full_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;  // last: it uses all of the above
};

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace gneiss {

struct WatchedMapping;

// LostPages keeps a process alive that touches a mapped page which cannot be read: for a bad
// sector, or since somebody has cut the file short. The system's answer to that is SIGBUS, which
// would take all partitions down for the sake of one.
//
// While a mapping is watched such a page becomes one of zeros, with which no checksum agrees, and
// any() says so: from then on the file has to be read in another way. It costs nothing before.
// Threads: any.
class LostPages {
 public:
  explicit LostPages(std::span<const std::byte> mapping);
  ~LostPages();  // REQUIRES: the mapping is still there
  LostPages(const LostPages&) = delete;
  LostPages& operator=(const LostPages&) = delete;

  bool any() const;

  // Whether a watched mapping of this process has lost a page. One atomic load.
  static bool AnyInProcess();
  // Whether `bytes`, in any memory, may show such zeros. Ask after copying, and drop the copy.
  static bool Overlap(std::span<const std::byte> bytes);
  // Visits the watched mappings without lost pages. Each stays watched during its visit.
  static void ForEachIntact(void (*visit)(std::uintptr_t begin, std::size_t bytes));

 private:
  WatchedMapping& watched_;
};

}  // namespace gneiss

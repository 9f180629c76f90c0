// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "engine/store/memtable_memory.h"

namespace gneiss::engine {

// MemoryWait slows writers down to what RocksDB flushes. Threads: the committer's.
class MemoryWait {
 public:
  // Without `memory` nobody waits. `on_exhausted` has what fills it flushed, and does not wait.
  MemoryWait(std::shared_ptr<const MemtableMemory> memory, std::function<void()> on_exhausted)
      : memory_(std::move(memory)), on_exhausted_(std::move(on_exhausted)) {}

  // Until there is memory again, or somebody waits for the writer. Not for ever: a store that
  // cannot flush must not stop the others.
  void Wait(const std::function<bool()>& is_awaited);
  // The same for any write, while the process is close to its limit: segments take memory, too,
  // until they are sealed.
  static void WaitForProcess(const std::function<bool()>& is_awaited);

 private:
  const std::shared_ptr<const MemtableMemory> memory_;
  const std::function<void()> on_exhausted_;
  std::size_t held_ = 0;  // so much did not get less by waiting
};

}  // namespace gneiss::engine

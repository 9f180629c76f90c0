// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/write_buffer_manager.h>

#include <atomic>
#include <cstddef>
#include <memory>

#include "protocol/base/process_memory.h"

namespace gneiss::engine {

// MemtableMemory keeps what the memtables of all stores hold within a budget.
//
// RocksDB only begins to flush at its bounds, and a flush of thousands of partitions takes longer
// than it takes to fill them again. So the more of the budget is used, the less a partition has to
// write until it gets segments, which need next to no memory (SegmentWrites); and where there can
// be no further segments, writers wait for the flushes (Committer). The budget shrinks when
// the process is short of memory. Threads: any.
class MemtableMemory {
 public:
  explicit MemtableMemory(std::size_t budget, ProcessMemory& process = ProcessMemory::Own());

  void SetBudget(std::size_t bytes) { budget_ = bytes; }
  // For the options of every store: counts, and never asks for a flush.
  const std::shared_ptr<rocksdb::WriteBufferManager>& counter() const { return counter_; }
  std::size_t used() const { return counter_->memory_usage(); }

  // All of `bytes` as long as the budget is kept, less and less of it beyond, and at last nothing.
  std::size_t Scale(std::size_t bytes) const;
  bool half_full() const { return used() > budget() / 2; }
  bool over_budget() const { return used() > budget(); }
  // Writers have to wait.
  bool exhausted() const { return used() >= 2 * budget(); }
  // Much of it is not being flushed yet. The rest may be held by readers.
  bool worth_a_flush() const { return counter_->mutable_memtable_memory_usage() > budget() / 2; }

 private:
  std::size_t budget() const;

  ProcessMemory& process_;
  const std::shared_ptr<rocksdb::WriteBufferManager> counter_;
  std::atomic<std::size_t> budget_;
};

}  // namespace gneiss::engine

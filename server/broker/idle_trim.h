// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/base/loops/live_tasks.h"
#include "server/base/loops/work_queue.h"

namespace gneiss::server {

// FreedMemory is what malloc keeps of the memory that was freed. Threads: one at a time.
class FreedMemory {
 public:
  // A single request can delete ten thousand partitions.
  static constexpr std::size_t kWorthwhileBytes = std::size_t{16} << 20;

  // Whether there is so much more of it than after the last time.
  bool HasGrown() const;
  void GiveBack();

 private:
  std::size_t left_ = 0;  // after the last time
};

// IdleTrim gives memory back to the system after a burst of requests, or when much was deleted:
// malloc keeps what frames and partitions took, which can be hundreds of megabytes, and an idle
// broker should be small.
// Threads: its loop only.
class IdleTrim {
 public:
  // All of it outlives this object.
  IdleTrim(asio::io_context& loop, LiveTasks& tasks, WorkQueue& queue);

  void Start();
  void Stop();

 private:
  static asio::awaitable<void> Run(IdleTrim* self);

  asio::io_context& loop_;
  LiveTasks& tasks_;
  WorkQueue& queue_;
  asio::steady_timer timer_;
  FreedMemory freed_;  // on a storage thread, one turn after the other
  bool stopping_ = false;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace gneiss::server {

// What the metrics show of a queue, whether it is for threads or for memory.
struct QueueStats {
  std::string name;
  std::string owner{};  // a log directory or loop, "controller", or "" for the broker or proxy
  std::uint64_t waiting = 0;
  std::uint64_t oldest_wait_ns = 0;
  std::uint64_t started = 0;
  std::uint64_t wait_ns = 0;  // of those that have started
  std::uint64_t dropped = 0;
  std::uint64_t running = 0;
  std::uint64_t threads_max = 0;
  std::uint64_t stall_ns = 0;  // for which a disk has not responded
};

}  // namespace gneiss::server

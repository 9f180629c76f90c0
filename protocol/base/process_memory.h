// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>

#include "protocol/base/clock.h"

namespace gneiss {

// The least of the machine's memory, of the limits that hold for the process (`ulimit -d`, `-m`),
// and of those of its container or service (cgroups of either version). `root` is that of the file
// system.
std::size_t AvailableMemory(const std::filesystem::path& root = "/");

// What malloc has that is not in use. With glibc before 2.33 it wraps around at 4 GiB.
std::size_t FreeHeapBytes();

// ProcessMemory says how far the process is from the limit at which it is killed.
//
// Budgets cannot know that: partitions, connections, groups and what malloc keeps take their part
// beside them. So whatever grows with the load asks here, too, and gives way. Threads: any.
class ProcessMemory {
 public:
  struct Options {
    std::size_t limit = 0;
    std::function<std::size_t()> measure;  // what the process has, without mapped files
    std::function<void()> trim = [] {};    // gives back what malloc keeps
    Clock* clock = &Clock::System();
  };
  static constexpr std::chrono::milliseconds kMeasureInterval{10};

  explicit ProcessMemory(Options options);
  // This process, under AvailableMemory().
  static ProcessMemory& Own();

  std::size_t limit() const { return options_.limit; }
  // What is left of three quarters of the limit. The rest is for the page cache and for what the
  // kernel needs for the process's files and sockets.
  std::size_t Headroom();
  bool IsShort() { return Headroom() == 0; }
  // For the one who cannot do without: it may take a tenth of the limit more.
  bool CanSpare(std::size_t bytes);
  // For one at a time who gives it back soon: up to nine tenths of the limit. What stays may have
  // taken all that can be spared.
  bool CanLend(std::size_t bytes);

 private:
  std::size_t Used();
  void Measure(TimePoint now);

  const Options options_;
  const std::size_t ceiling_;
  std::atomic<std::size_t> used_;
  std::atomic<TimePoint> next_measure_{};
  std::atomic_flag measuring_;
  // Of the thread that measures.
  std::size_t used_after_trim_ = 0;
  TimePoint next_trim_{};
};

}  // namespace gneiss

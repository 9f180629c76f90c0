// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <future>
#include <system_error>
#include <thread>
#include <vector>

#include "protocol/base/worker.h"

namespace gneiss::engine {

// Calls `work` with 0, 1, ... `count` - 1, on at most `threads` threads of which this is one, and
// returns when all calls have. `work` must not throw.
inline void RunInParallel(std::size_t count, std::size_t threads,
                          const std::function<void(std::size_t)>& work) {
  std::atomic<std::size_t> next = 0;
  const auto run = [&] {
    for (std::size_t i = next++; i < count; i = next++) work(i);
  };
  std::vector<std::thread> others;
  try {
    while (others.size() + 1 < threads && others.size() + 1 < count) others.emplace_back(run);
  } catch (const std::system_error&) {
    // The process is at its thread limit. The threads that have started do all the work.
  }
  run();
  for (std::thread& thread : others) thread.join();
}

// The same for frequent calls, with the threads of `helpers`.
inline void RunInParallel(Worker& helpers, std::size_t count, std::size_t threads,
                          const std::function<void(std::size_t)>& work) {
  std::atomic<std::size_t> next = 0;
  const auto run = [&] {
    for (std::size_t i = next++; i < count; i = next++) work(i);
  };
  std::vector<std::future<void>> others;
  while (others.size() + 1 < threads && others.size() + 1 < count) {
    std::packaged_task<void()> task(run);
    others.push_back(task.get_future());
    if (!helpers.Post(std::move(task))) break;  // an abandoned task's future is ready
  }
  run();
  for (const std::future<void>& other : others) other.wait();
}

}  // namespace gneiss::engine

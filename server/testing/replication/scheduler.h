// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <utility>

#include "protocol/base/clock.h"

namespace gneiss::server::replication_simulation {

using std::chrono::milliseconds;
using Task = std::move_only_function<void()>;

// Something whose tasks end with it, and wait while it is paused.
struct Process {
  std::uint64_t incarnation = 0;
  TimePoint paused_until{};
  std::function<void()> after_task = [] {};
};

// Scheduler is the time and the chance of a simulation. All of it follows from the seed.
class Scheduler final : public Clock {
 public:
  explicit Scheduler(std::uint64_t seed) : random_(seed) {}

  TimePoint Now() const override { return now_; }
  TimestampMs WallMs() const override { return (now_ - kStart) / milliseconds(1); }

  // Not std's distributions, which differ between libraries.
  template <class Integer>
  Integer Pick(Integer from, Integer to) {
    return from + static_cast<Integer>(random_() % static_cast<std::uint64_t>(to - from + 1));
  }
  bool OneIn(int count) { return count > 0 && Pick(1, count) == 1; }  // 0: never
  milliseconds UpTo(int max) { return milliseconds(Pick(0, max)); }

  void At(TimePoint time, Task task, Process* process = nullptr) {
    tasks_.emplace(std::max(time, now_),
                   Entry{std::move(task), process, process != nullptr ? process->incarnation : 0});
  }
  void After(milliseconds delay, Task task, Process* process = nullptr) {
    At(now_ + delay, std::move(task), process);
  }

  // A task may call it too, and so stall in the middle of the code that it runs.
  void RunFor(milliseconds time) {
    const TimePoint end = now_ + time;
    while (!tasks_.empty() && tasks_.begin()->first <= end && !is_stopped_) {
      auto next = tasks_.extract(tasks_.begin());
      now_ = std::max(now_, next.key());
      auto& [task, process, incarnation] = next.mapped();
      if (process != nullptr && process->incarnation != incarnation) continue;
      if (process != nullptr && now_ < process->paused_until) {
        At(process->paused_until + UpTo(5), std::move(task), process);
        continue;
      }
      task();
      if (process != nullptr) process->after_task();
    }
    now_ = std::max(now_, end);
  }
  void Stop() { is_stopped_ = true; }

 private:
  struct Entry {
    Task task;
    Process* process;
    std::uint64_t incarnation;
  };
  static constexpr TimePoint kStart{std::chrono::hours(1)};

  std::mt19937_64 random_;
  TimePoint now_ = kStart;
  std::multimap<TimePoint, Entry> tasks_;
  bool is_stopped_ = false;
};

}  // namespace gneiss::server::replication_simulation

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

namespace gneiss::bench {

using SteadyClock = std::chrono::steady_clock;

// What one thread has had acknowledged or delivered.
struct Totals {
  std::int64_t requests = 0;
  std::int64_t bytes = 0;  // of whole batches, with their headers
  std::int64_t records = 0;
  std::int64_t aborted_transactions = 0;
  std::vector<SteadyClock::duration> latencies;
};

// Run starts tasks together, tells them when to end, and prints their totals. Threads: any.
class Run {
 public:
  // A task has its connections and requests ready, so that only the load is timed.
  using Task = std::function<Totals(Run&)>;

  // Zero means no limit.
  struct Limits {
    double seconds = 0;
    std::int64_t bytes = 0;
  };

  explicit Run(Limits limits) : limits_(limits) {}

  // Gives each task a thread, waits for all, and prints one line of JSON.
  void Execute(const std::vector<Task>& tasks);

  // False once a limit is reached, or after Stop.
  bool IsActive() const;
  // Like IsActive, and counts `bytes` that are about to be produced against the limit.
  bool Admit(std::int64_t bytes);
  void Stop() { stopped_ = true; }

 private:
  double Seconds() const;

  Limits limits_;
  SteadyClock::time_point start_;
  std::atomic<std::int64_t> admitted_bytes_ = 0;
  std::atomic<bool> stopped_ = false;
};

}  // namespace gneiss::bench

// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/run.h"

#include <algorithm>
#include <ctime>
#include <future>
#include <iostream>

namespace gneiss::bench {
namespace {

void Print(Totals totals, double seconds, double cpu_seconds) {
  std::cout << "{\"seconds\": " << seconds;
  const auto field = [](const char* name, auto value) {
    std::cout << ", \"" << name << "\": " << value;
  };
  field("requests", totals.requests);
  field("bytes", totals.bytes);
  field("records", totals.records);
  field("aborted_transactions", totals.aborted_transactions);
  field("mb_per_s", static_cast<double>(totals.bytes) / 1e6 / seconds);
  field("requests_per_s", static_cast<double>(totals.requests) / seconds);
  field("client_cpu_seconds", cpu_seconds);
  if (!totals.latencies.empty()) {
    std::ranges::sort(totals.latencies);
    const auto percentile = [&](std::size_t per_mille) {
      const auto latency = totals.latencies[(totals.latencies.size() - 1) * per_mille / 1000];
      return std::chrono::duration<double, std::milli>(latency).count();
    };
    field("p50_ms", percentile(500));
    field("p99_ms", percentile(990));
    field("p999_ms", percentile(999));
  }
  std::cout << "}\n";
}

}  // namespace

void Run::Execute(const std::vector<Task>& tasks) {
  start_ = SteadyClock::now();
  const std::clock_t cpu_at_start = std::clock();
  std::vector<std::future<Totals>> running;
  for (const Task& task : tasks) {
    running.push_back(std::async(std::launch::async, std::cref(task), std::ref(*this)));
  }
  Totals sum;
  for (auto& task : running) {
    const Totals one = task.get();
    sum.requests += one.requests;
    sum.bytes += one.bytes;
    sum.records += one.records;
    sum.aborted_transactions += one.aborted_transactions;
    sum.latencies.insert(sum.latencies.end(), one.latencies.begin(), one.latencies.end());
  }
  Print(std::move(sum), Seconds(),
        static_cast<double>(std::clock() - cpu_at_start) / CLOCKS_PER_SEC);
}

bool Run::IsActive() const {
  return !stopped_ && (limits_.bytes == 0 || admitted_bytes_ < limits_.bytes) &&
         (limits_.seconds == 0 || Seconds() < limits_.seconds);
}

bool Run::Admit(std::int64_t bytes) {
  if (!IsActive()) return false;
  admitted_bytes_ += bytes;
  return true;
}

double Run::Seconds() const {
  return std::chrono::duration<double>(SteadyClock::now() - start_).count();
}

}  // namespace gneiss::bench

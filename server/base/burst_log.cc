// SPDX-License-Identifier: Apache-2.0
#include "server/base/burst_log.h"

#include <utility>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"

namespace gneiss::server {

// All BurstLogs, and the thread that logs their counts, which starts with the first burst.
class BurstLog::Registry {
 public:
  static Registry& Get() {
    static Registry registry;
    return registry;
  }

  void Add(BurstLog* log) {
    MutexLock lock(mutex_);
    logs_.push_back(log);
  }

  bool Admit(BurstLog& log) {
    const TimePoint now = Clock::System().Now();
    MutexLock lock(mutex_);
    if (now >= log.interval_ends_) {
      log.interval_ends_ = now + kInterval;
      log.logged_ = 0;
    }
    if (log.logged_ < kLinesPerInterval) {
      ++log.logged_;
      return true;
    }
    ++log.suppressed_;
    if (!has_counts_) {
      const auto log_later = [this] {
        worker_.Sleep(kInterval);
        LogCounts();
      };
      has_counts_ = worker_.Post(log_later).has_value();  // else the next line tries again
    }
    return false;
  }

  void EndIntervals() {
    MutexLock lock(mutex_);
    for (BurstLog* log : logs_) log->interval_ends_ = {};
  }

  void LogCounts() {
    std::vector<std::pair<const BurstLog*, std::size_t>> counts;
    {
      MutexLock lock(mutex_);
      has_counts_ = false;
      for (BurstLog* log : logs_) {
        if (log->suppressed_ > 0) counts.emplace_back(log, std::exchange(log->suppressed_, 0));
      }
    }
    for (const auto& [log, count] : counts) {
      google::LogMessage(log->file_, log->line_, log->severity_).stream()
          << log->event_ << ": " << count << " more in this burst (--v=1 logs each)";
    }
  }

 private:
  Mutex mutex_;
  std::vector<BurstLog*> logs_ GUARDED_BY(mutex_);
  bool has_counts_ GUARDED_BY(mutex_) = false;
  Worker worker_{"burst-log"};
};

BurstLog::BurstLog(const char* file, int line, google::LogSeverity severity, const char* event)
    : file_(file), line_(line), severity_(severity), event_(event) {
  Registry::Get().Add(this);
}

bool BurstLog::Admit() { return VLOG_IS_ON(1) || Registry::Get().Admit(*this); }

void BurstLog::FlushAll() {
  Registry::Get().LogCounts();
  Registry::Get().EndIntervals();
}

}  // namespace gneiss::server

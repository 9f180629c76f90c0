// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <glog/logging.h>

#include "protocol/base/mutex.h"
#include "server/base/burst_log.h"

namespace gneiss::server::testing {

// CapturedLog collects what is logged while it lives, from any thread, from severity `least` on.
class CapturedLog : private google::LogSink {
 public:
  explicit CapturedLog(google::LogSeverity least = google::GLOG_WARNING) : least_(least) {
    BurstLog::FlushAll();  // the bursts of earlier tests hide nothing
    google::AddLogSink(this);
  }
  ~CapturedLog() override { google::RemoveLogSink(this); }

  std::vector<std::string> Lines() const {
    MutexLock lock(mutex_);
    return lines_;
  }
  int Count(std::string_view part) const {
    int count = 0;
    for (const std::string& line : Lines()) count += line.find(part) != std::string::npos ? 1 : 0;
    return count;
  }

 private:
  void send(google::LogSeverity severity, const char*, const char*, int,
            const google::LogMessageTime&, const char* message, std::size_t size) override {
    if (severity < least_) return;
    MutexLock lock(mutex_);
    lines_.emplace_back(message, size);
  }

  const google::LogSeverity least_;
  mutable Mutex mutex_;
  std::vector<std::string> lines_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server::testing

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>

#include <glog/logging.h>

#include "protocol/base/clock.h"

// For events that may come by the thousand:
//   LOG_BURST(INFO, "ISR shrunk") << " partition=" << name;
// logs "ISR shrunk partition=orders-0". `event` is a string literal. The rest of the statement is
// evaluated only if the line is logged.
#define LOG_BURST(severity, event)                                                              \
  LOG_IF(severity, ([] {                                                                        \
           static ::gneiss::server::BurstLog burst(__FILE__, __LINE__, google::GLOG_##severity, \
                                                   event);                                      \
           return burst.Admit();                                                                \
         }()))                                                                                  \
      << event

namespace gneiss::server {

// BurstLog bounds the lines that one place in the code logs. What exceeds kLinesPerInterval is
// counted, and at most kInterval later one line gives the count. With --v=1 every line is logged.
// Like the log itself it belongs to the process: instances have static storage duration.
// Threads: any.
class BurstLog {
 public:
  static constexpr int kLinesPerInterval = 50;
  static constexpr std::chrono::seconds kInterval{10};

  BurstLog(const char* file, int line, google::LogSeverity severity, const char* event);

  // Whether this occurrence gets a line of its own.
  bool Admit();

  // Logs all pending counts, and begins a new interval everywhere.
  static void FlushAll();

 private:
  class Registry;

  const char* const file_;
  const int line_;
  const google::LogSeverity severity_;
  const char* const event_;
  // Under the registry's mutex.
  TimePoint interval_ends_{};
  int logged_ = 0;
  std::size_t suppressed_ = 0;
};

}  // namespace gneiss::server

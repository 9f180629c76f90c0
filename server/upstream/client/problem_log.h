// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "protocol/api_keys.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

// ProblemLog logs a problem once, however often it is retried. Threads: any.
class ProblemLog {
 public:
  // `subject` identifies the problem, such as "configs of topic orders". `advice` says what
  // happened and what to do. True if it was logged: it differs from the subject's last one.
  bool Report(const std::string& subject, const std::string& advice) EXCLUDES(mutex_);
  // Likewise for what is no failure: it is not counted.
  bool Warn(const std::string& subject, const std::string& advice) EXCLUDES(mutex_);
  // The problem is over, and is logged again if it returns. True if there was one.
  bool Resolve(const std::string& subject) EXCLUDES(mutex_);
  // True once for each API: for a warning on the path of frequent requests.
  bool IsFirstUseOf(protocol::ApiKey api) {
    std::atomic<bool>& is_used = used_apis_[static_cast<std::size_t>(api) % used_apis_.size()];
    return !is_used && !is_used.exchange(true);
  }
  // For a problem whose log line is the caller's.
  void Count() { ++reports_; }
  // The calls of Count and of Report, logged or not.
  std::uint64_t reports() const { return reports_; }

 private:
  std::atomic<std::uint64_t> reports_{0};
  std::array<std::atomic<bool>, 256> used_apis_{};
  Mutex mutex_;
  std::map<std::size_t, std::size_t> open_ GUARDED_BY(mutex_);  // hashes of subject and advice
};

}  // namespace gneiss::server

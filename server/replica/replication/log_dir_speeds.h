// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <map>

namespace gneiss::server {

// LogDirSpeeds tells a replica fetcher whose writes its next request should wait for. Waiting lets
// one request report them all, but a slow directory would add its latency to all other partitions.
// Threads: one.
class LogDirSpeeds {
 public:
  static constexpr std::chrono::milliseconds kFastWriteMax{20};

  void NoteWrite(int log_dir, std::chrono::nanoseconds duration) {
    was_slow_[log_dir] = duration > kFastWriteMax;
  }

  // Whether its last write was slow, and that of another directory was not.
  bool WouldDelayOthers(int log_dir) const {
    const auto own = was_slow_.find(log_dir);
    return own != was_slow_.end() && own->second &&
           std::ranges::any_of(was_slow_, [](const auto& other) { return !other.second; });
  }

 private:
  std::map<int, bool> was_slow_;
};

}  // namespace gneiss::server

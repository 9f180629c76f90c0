// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/unmap.h"

#include <pthread.h>
#include <sys/mman.h>

#include <exception>
#include <optional>
#include <thread>
#include <vector>

#include "protocol/base/mutex.h"

namespace gneiss {
namespace {

thread_local bool unmaps_in_background = false;

void UnmapNow(std::span<const std::byte> mapping) {
  ::munmap(const_cast<std::byte*>(mapping.data()), mapping.size());
}

// Its thread runs only while there is work.
class Unmapper {
 public:
  // False if the process is out of threads or memory.
  bool TryAdd(std::span<const std::byte> mapping) try {
    const MutexLock lock(mutex_);
    if (!is_running_) std::thread([this] { Run(); }).detach();
    is_running_ = true;
    queue_.push_back(mapping);
    return true;
  } catch (const std::exception&) {
    return false;
  }

 private:
  void Run() {
    ::pthread_setname_np(::pthread_self(), "unmap");
    while (const auto mapping = Next()) UnmapNow(*mapping);
  }

  std::optional<std::span<const std::byte>> Next() {
    const MutexLock lock(mutex_);
    is_running_ = !queue_.empty();
    if (!is_running_) return std::nullopt;
    const std::span<const std::byte> mapping = queue_.back();
    queue_.pop_back();
    return mapping;
  }

  Mutex mutex_;
  std::vector<std::span<const std::byte>> queue_ GUARDED_BY(mutex_);
  bool is_running_ GUARDED_BY(mutex_) = false;
};

}  // namespace

void UnmapInBackgroundForThisThread() { unmaps_in_background = true; }

void Unmap(std::span<const std::byte> mapping) {
  static auto& unmapper = *new Unmapper;  // its thread may outlive main
  if (!unmaps_in_background || !unmapper.TryAdd(mapping)) UnmapNow(mapping);
}

}  // namespace gneiss

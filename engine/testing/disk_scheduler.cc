// SPDX-License-Identifier: Apache-2.0
#include "engine/testing/disk_scheduler.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <ranges>

#include "engine/testing/comes_true.h"

namespace gneiss::engine::testing {
namespace {

bool IsOtherThreadAwake(const std::filesystem::path& task) {
  if (task.filename() == std::to_string(::gettid())) return false;
  std::string stat;  // "ID (NAME) STATE ...", and empty if the thread has ended
  std::getline(std::ifstream(task / "stat"), stat);
  return !stat.empty() && !stat.contains(") S ");
}

}  // namespace

void DiskScheduler::Await(const std::string& file) {
  const MutexLock lock(mutex_);
  if (!holds_) return;
  bool has_ended = false;
  waiting_.emplace(file, &has_ended);
  while (!has_ended) ended_.Wait(mutex_);
}

void DiskScheduler::Hold() {
  const MutexLock lock(mutex_);
  holds_ = true;
}

void DiskScheduler::Release() {
  const MutexLock lock(mutex_);
  holds_ = false;
  for (const auto& [file, has_ended] : waiting_) *has_ended = true;
  waiting_.clear();
  ended_.NotifyAll();
}

bool DiskScheduler::EndOne(std::size_t choice) {
  const MutexLock lock(mutex_);
  if (waiting_.empty()) return false;
  const auto chosen =
      std::next(waiting_.begin(), static_cast<std::ptrdiff_t>(choice % waiting_.size()));
  *chosen->second = true;
  waiting_.erase(chosen);
  ended_.NotifyAll();
  return true;
}

// Twice, because a thread may wake one that the first pass has already seen.
bool DiskScheduler::AwaitQuiet() {
  const auto is_quiet = [](int /*pass*/) {
    const std::filesystem::directory_iterator tasks("/proc/self/task");
    return std::none_of(begin(tasks), end(tasks), IsOtherThreadAwake);
  };
  return ComesTrue([&] { return std::ranges::all_of(std::views::iota(0, 2), is_quiet); });
}

}  // namespace gneiss::engine::testing

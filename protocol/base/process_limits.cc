// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/process_limits.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <string>
#include <thread>

#include <sched.h>
#include <unistd.h>

#include "protocol/base/process_memory.h"

namespace gneiss {
namespace {

std::size_t CoresOfProcess() {
  if (const char* const given = std::getenv("GNEISS_CORES")) {
    if (const std::size_t cores = ParseCores(given)) return cores;
  }
  std::size_t cores = std::max(1U, std::thread::hardware_concurrency());
  cpu_set_t mask;
  if (::sched_getaffinity(0, sizeof mask, &mask) == 0 &&
      CPU_COUNT(&mask) < ::sysconf(_SC_NPROCESSORS_ONLN))
    cores = static_cast<std::size_t>(CPU_COUNT(&mask));
  return std::min(cores, CpuQuota());
}

}  // namespace

// A cgroup is bound by those above it as well. Inside a container the files at the top are its own.
std::vector<std::filesystem::path> CgroupsOf(std::string_view controller,
                                             const std::filesystem::path& root) {
  std::vector<std::filesystem::path> directories;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {  // 4:cpu,cpuacct:/broker or 0::/broker
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string names = line.substr(first + 1, second - first - 1);
    std::filesystem::path top = root / "sys/fs/cgroup";
    if (!names.empty()) {
      if (!("," + names + ",").contains("," + std::string(controller) + ",")) continue;
      top /= controller;
    }
    directories.push_back(top);
    for (const auto& part : std::filesystem::path(line.substr(second + 1)).relative_path())
      directories.push_back(top /= part);
  }
  return directories;
}

std::size_t CpuQuota(const std::filesystem::path& root) {
  std::size_t cores = SIZE_MAX;
  for (const std::filesystem::path& group : CgroupsOf("cpu", root)) {
    std::int64_t quota = 0, period = 0;  // "max" and -1 are no limit
    if (!(std::ifstream(group / "cpu.max") >> quota >> period)) {
      std::ifstream(group / "cpu.cfs_quota_us") >> quota;
      std::ifstream(group / "cpu.cfs_period_us") >> period;
    }
    if (quota > 0 && period > 0)
      cores = std::min(cores, static_cast<std::size_t>((quota - 1) / period + 1));
  }
  return cores;
}

std::size_t ParseCores(std::string_view text) {
  std::size_t cores = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), cores);
  return parsed.ptr == text.data() + text.size() && cores <= kCoresMax ? cores : 0;
}

std::size_t AffordableThreads() {
  constexpr std::size_t kMemoryPerCore = std::size_t{64} << 20, kAlwaysAffordable = 4;
  static const std::size_t threads =
      std::max(kAlwaysAffordable, AvailableMemory() / kMemoryPerCore);
  return threads;
}

std::size_t UsableCores() {
  static const std::size_t cores = std::min(CoresOfProcess(), AffordableThreads());
  return cores;
}

}  // namespace gneiss

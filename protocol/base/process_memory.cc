// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/process_memory.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <spanstream>
#include <string>
#include <utility>

#include "protocol/base/process_limits.h"

namespace gneiss {
namespace {

namespace fs = std::filesystem;

// Near the ceiling malloc is asked for what it keeps: when the process has grown by this share of
// the limit, or after this time. It holds up the threads that allocate for some milliseconds.
constexpr std::size_t kTrimShare = 32;
constexpr std::chrono::seconds kTrimInterval{5};

// "max", a file that is missing and a number beyond all memory are no limit.
std::size_t LimitIn(const fs::path& file) {
  std::ifstream in(file);
  std::size_t limit = 0;
  return in >> limit ? limit : SIZE_MAX;
}

std::size_t LimitOfContainer(const fs::path& root) {
  std::size_t limit = SIZE_MAX;
  for (const fs::path& group : CgroupsOf("memory", root))
    limit =
        std::min({limit, LimitIn(group / "memory.max"), LimitIn(group / "memory.limit_in_bytes")});
  return limit;
}

std::size_t LimitOfProcess(int resource) {
  rlimit limit{};
  if (::getrlimit(static_cast<__rlimit_resource_t>(resource), &limit) != 0) return SIZE_MAX;
  return limit.rlim_cur == RLIM_INFINITY ? SIZE_MAX : static_cast<std::size_t>(limit.rlim_cur);
}

std::size_t OfMachine() {
  return static_cast<std::size_t>(::sysconf(_SC_PHYS_PAGES)) *
         static_cast<std::size_t>(::sysconf(_SC_PAGE_SIZE));
}

// The file stays open: descriptors may be used up when it is needed. Without it nobody gives way.
std::size_t PrivateBytes() {
  static const int statm = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  std::array<char, 128> text{};
  if (::pread(statm, text.data(), text.size(), 0) <= 0) return 0;
  std::size_t size = 0, resident = 0, mapped = 0;
  std::ispanstream(text) >> size >> resident >> mapped;
  return (resident - std::min(mapped, resident)) *
         static_cast<std::size_t>(::sysconf(_SC_PAGE_SIZE));
}

}  // namespace

std::size_t AvailableMemory(const fs::path& root) {
  return std::min({OfMachine(), LimitOfContainer(root), LimitOfProcess(RLIMIT_DATA),
                   LimitOfProcess(RLIMIT_RSS)});
}

std::size_t FreeHeapBytes() {
#if __GLIBC_PREREQ(2, 33)
  return ::mallinfo2().fordblks;
#else
  // The program may run with a newer glibc than it was built for.
  using MallInfo2 = std::array<std::size_t, 10>;
  constexpr std::size_t kFordblks = 8;
  static const auto newer = reinterpret_cast<MallInfo2 (*)()>(::dlsym(RTLD_DEFAULT, "mallinfo2"));
  return newer != nullptr ? newer()[kFordblks] : static_cast<unsigned>(::mallinfo().fordblks);
#endif
}

ProcessMemory::ProcessMemory(Options options)
    : options_(std::move(options)), ceiling_(options_.limit / 4 * 3), used_(options_.measure()) {}

ProcessMemory& ProcessMemory::Own() {
  static auto& own = *new ProcessMemory(
      {.limit = AvailableMemory(), .measure = PrivateBytes, .trim = [] { ::malloc_trim(0); }});
  return own;
}

std::size_t ProcessMemory::Headroom() { return ceiling_ - std::min(Used(), ceiling_); }

bool ProcessMemory::CanSpare(std::size_t bytes) {
  return Used() + bytes <= ceiling_ + options_.limit / 10;
}

bool ProcessMemory::CanLend(std::size_t bytes) {
  return Used() + bytes <= options_.limit - options_.limit / 10;
}

// Who asks measures, so that an idle broker does not wake for it.
std::size_t ProcessMemory::Used() {
  const TimePoint now = options_.clock->Now();
  if (now >= next_measure_.load(std::memory_order_relaxed) && !measuring_.test_and_set()) {
    Measure(now);
    measuring_.clear();
  }
  return used_.load(std::memory_order_relaxed);
}

void ProcessMemory::Measure(TimePoint now) {
  next_measure_ = now + kMeasureInterval;
  const std::size_t used = used_ = options_.measure();
  const std::size_t step = options_.limit / kTrimShare;
  if (used + step < ceiling_ || (used < used_after_trim_ + step && now < next_trim_)) return;
  options_.trim();
  used_ = used_after_trim_ = options_.measure();
  next_trim_ = now + kTrimInterval;
}

}  // namespace gneiss

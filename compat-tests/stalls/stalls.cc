// SPDX-License-Identifier: Apache-2.0
// Preloaded into a program, this stalls random threads where they lock a mutex or read a clock.
// run.py sets the variables COMPAT_STALL_*; without them it does nothing.
//
// Allocators and signal handlers call these functions too, so nothing here allocates or locks.

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace gneiss::compat {
namespace {

// The file COMPAT_STALL_COUNTERS, which all processes of a run share.
struct Counters {
  std::atomic<std::uint64_t> stalls;
  std::atomic<std::uint64_t> threads;
};

Counters* MapCounters() {
  const char* const path = std::getenv("COMPAT_STALL_COUNTERS");
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) return nullptr;
  void* const page = ::mmap(nullptr, sizeof(Counters), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  return page == MAP_FAILED ? nullptr : static_cast<Counters*>(page);
}

double Setting(const char* name) {
  const char* const text = std::getenv(name);
  return text == nullptr ? 1 : std::max(1.0, std::strtod(text, nullptr));
}

const double kSeed = Setting("COMPAT_STALL_SEED");
const double kOneIn = Setting("COMPAT_STALL_ONE_IN");
const double kGapMs = Setting("COMPAT_STALL_GAP_MS");
const double kMinMs = Setting("COMPAT_STALL_MIN_MS");
const double kMaxMs = Setting("COMPAT_STALL_MAX_MS");
Counters* const kCounters = MapCounters();  // null until the settings above are read

// The C library's own function. A static with a dynamic initializer could take a lock.
template <auto kFunction>
auto Original(const char* name) {
  static constinit std::atomic<void*> address = nullptr;
  if (address == nullptr) address = ::dlsym(RTLD_NEXT, name);
  return reinterpret_cast<decltype(kFunction)>(address.load());
}

double NowMs() {
  timespec now = {};
  Original<&::clock_gettime>("clock_gettime")(CLOCK_MONOTONIC, &now);
  return static_cast<double>(now.tv_sec) * 1e3 + static_cast<double>(now.tv_nsec) / 1e6;
}

// By the system call, since the C library's sleeps are cancellation points.
void SleepMs(double duration) {
  const int saved_errno = errno;
  const auto nanoseconds = static_cast<std::int64_t>(duration * 1e6);
  timespec left = {.tv_sec = nanoseconds / 1'000'000'000, .tv_nsec = nanoseconds % 1'000'000'000};
  while (::syscall(SYS_nanosleep, &left, &left) != 0 && errno == EINTR) continue;
  errno = saved_errno;
}

// Decides when one thread stalls. Threads: that one.
class StallSchedule {
 public:
  void MaybeStall() {
    if (kCounters == nullptr) return;
    if (state_ == 0) state_ = (static_cast<std::uint64_t>(kSeed) << 24) + ++kCounters->threads;
    if (Uniform() * kOneIn >= 1 || NowMs() < next_ms_) return;
    ++kCounters->stalls;
    SleepMs(kMinMs * std::pow(kMaxMs / kMinMs, Uniform()));
    next_ms_ = NowMs() + 2 * kGapMs * Uniform();
  }

 private:
  // In [0, 1), by SplitMix64.
  double Uniform() {
    std::uint64_t bits = state_ += 0x9e3779b97f4a7c15;
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
    return static_cast<double>((bits ^ (bits >> 31)) >> 11) * 0x1p-53;
  }

  std::uint64_t state_ = 0;
  double next_ms_ = 0;  // without a gap, a busy thread would make no progress
};

[[gnu::tls_model("initial-exec")]] constinit thread_local StallSchedule schedule;

// A stall after the call holds the mutex, or makes the time that was read stale.
template <auto kFunction>
int CallWithStalls(const char* name, auto... arguments) {
  schedule.MaybeStall();
  const int result = Original<kFunction>(name)(arguments...);
  schedule.MaybeStall();
  return result;
}

}  // namespace

extern "C" {

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  return CallWithStalls<&::pthread_mutex_lock>("pthread_mutex_lock", mutex);
}

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  return CallWithStalls<&::clock_gettime>("clock_gettime", clock, time);
}

}  // extern "C"

}  // namespace gneiss::compat

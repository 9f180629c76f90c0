// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <mutex>

// Clang's thread-safety analysis: a member says GUARDED_BY(mutex_), a function REQUIRES(mutex_) or
// EXCLUDES(mutex_), and a violation does not compile.
#ifdef __clang__
#define GNEISS_ANALYSIS(x) __attribute__((x))
#else
#define GNEISS_ANALYSIS(x)
#endif
#define CAPABILITY(x) GNEISS_ANALYSIS(capability(x))
#define SCOPED_CAPABILITY GNEISS_ANALYSIS(scoped_lockable)
#define GUARDED_BY(x) GNEISS_ANALYSIS(guarded_by(x))
#define PT_GUARDED_BY(x) GNEISS_ANALYSIS(pt_guarded_by(x))
#define REQUIRES(...) GNEISS_ANALYSIS(requires_capability(__VA_ARGS__))
#define EXCLUDES(...) GNEISS_ANALYSIS(locks_excluded(__VA_ARGS__))
#define ACQUIRE(...) GNEISS_ANALYSIS(acquire_capability(__VA_ARGS__))
#define RELEASE(...) GNEISS_ANALYSIS(release_capability(__VA_ARGS__))
#define TRY_ACQUIRE(...) GNEISS_ANALYSIS(try_acquire_capability(__VA_ARGS__))
#define ASSERT_CAPABILITY(x) GNEISS_ANALYSIS(assert_capability(x))
#define RETURN_CAPABILITY(x) GNEISS_ANALYSIS(lock_returned(x))
#define NO_THREAD_SAFETY_ANALYSIS GNEISS_ANALYSIS(no_thread_safety_analysis)

namespace gneiss {

class CAPABILITY("mutex") Mutex {
 public:
  void lock() ACQUIRE() { mutex_.lock(); }
  void unlock() RELEASE() { mutex_.unlock(); }
  bool try_lock() TRY_ACQUIRE(true) { return mutex_.try_lock(); }

 private:
  friend class CondVar;
  std::mutex mutex_;
};

class SCOPED_CAPABILITY MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ACQUIRE(mutex) : mutex_(mutex) { mutex_.lock(); }
  ~MutexLock() RELEASE() { mutex_.unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mutex_;
};

// A condition variable for Mutex. Wait in a loop on the condition: wake-ups may be spurious.
// Timeouts follow the monotonic clock. Those of std::condition_variable and std::timed_mutex follow
// the system clock if libstdc++ was built for an old glibc, as conda-forge's is.
class CondVar {
 public:
  CondVar() {
    pthread_condattr_t attributes;
    ::pthread_condattr_init(&attributes);
    ::pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    ::pthread_cond_init(&condition_, &attributes);
    ::pthread_condattr_destroy(&attributes);
  }
  ~CondVar() { ::pthread_cond_destroy(&condition_); }
  CondVar(const CondVar&) = delete;
  CondVar& operator=(const CondVar&) = delete;

  void Wait(Mutex& mutex) REQUIRES(mutex) {
    ::pthread_cond_wait(&condition_, mutex.mutex_.native_handle());
  }
  // False when the time ran out first.
  bool WaitFor(Mutex& mutex, std::chrono::nanoseconds timeout) REQUIRES(mutex) {
    using std::chrono::nanoseconds;
    constexpr nanoseconds kLongest = nanoseconds::max() / 2;  // the sum cannot overflow
    const nanoseconds end = std::chrono::steady_clock::now().time_since_epoch() +
                            std::clamp(timeout, nanoseconds::zero(), kLongest);
    const timespec deadline{end.count() / std::nano::den, end.count() % std::nano::den};
    return ::pthread_cond_timedwait(&condition_, mutex.mutex_.native_handle(), &deadline) == 0;
  }
  void NotifyOne() { ::pthread_cond_signal(&condition_); }
  void NotifyAll() { ::pthread_cond_broadcast(&condition_); }

 private:
  pthread_cond_t condition_;
};

}  // namespace gneiss

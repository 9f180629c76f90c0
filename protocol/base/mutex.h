// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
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
class CondVar {
 public:
  void Wait(Mutex& mutex) REQUIRES(mutex) {
    std::unique_lock<std::mutex> lock(mutex.mutex_, std::adopt_lock);
    condition_.wait(lock);
    lock.release();
  }
  // False when the time ran out first.
  bool WaitFor(Mutex& mutex, std::chrono::nanoseconds timeout) REQUIRES(mutex) {
    std::unique_lock<std::mutex> lock(mutex.mutex_, std::adopt_lock);
    const bool in_time = condition_.wait_for(lock, timeout) == std::cv_status::no_timeout;
    lock.release();
    return in_time;
  }
  void NotifyOne() { condition_.notify_one(); }
  void NotifyAll() { condition_.notify_all(); }

 private:
  std::condition_variable condition_;
};

}  // namespace gneiss

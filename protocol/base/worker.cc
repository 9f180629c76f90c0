// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/worker.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "protocol/base/thread_name.h"

namespace gneiss {
namespace {

TimePoint DeadlineAfter(Worker::Duration time) {
  const TimePoint now = TimePoint::clock::now();
  return now + std::min(time, TimePoint::max() - now);
}

// False if `until` has passed.
bool WaitOnce(CondVar& condition, Mutex& mutex, TimePoint until) REQUIRES(mutex) {
  const TimePoint now = TimePoint::clock::now();
  if (now >= until) return false;
  condition.WaitFor(mutex, std::min<Worker::Duration>(until - now, std::chrono::days(1)));
  return true;
}

}  // namespace

Worker::Worker(std::string name) : Worker(std::move(name), Options()) {}

Worker::Worker(std::string name, Options options) : name_(std::move(name)), options_(options) {}

Worker::~Worker() { Stop(); }

Status Worker::Post(Task&& task) try {
  const MutexLock lock(mutex_);
  if (is_stopping_) return Fail(Errc::kShuttingDown, name_ + " is shutting down");
  if (queue_.size() >= options_.queued_max) {
    return Fail(Errc::kResourceExhausted, "the queue of " + name_ + " is full");
  }
  Enqueue(std::move(task));
  return {};
} catch (const std::system_error& error) {
  return Fail(Errc::kResourceExhausted, "cannot start thread " + name_ + ": " + error.what(),
              error.code().value());
}

bool Worker::Start(Task&& task) {
  const MutexLock lock(mutex_);
  if (is_stopping_) return false;
  Enqueue(std::move(task));
  return true;
}

void Worker::Enqueue(Task&& task) {
  if (threads_.size() < std::min(options_.threads_max, busy_ + queue_.size() + 1)) {
    try {
      Threads added(1);
      added.front() = std::thread(&Worker::Run, this, added.begin());
      threads_.splice(threads_.end(), added);
    } catch (const std::system_error&) {
      if (threads_.empty()) throw;
    }
  }
  queue_.push_back(std::move(task));
  queue_changed_.NotifyOne();
}

void Worker::Run(Threads::iterator self) {
  NameThisThread(name_);
  mutex_.lock();
  while (Task task = TakeTask()) {
    ++busy_;
    mutex_.unlock();
    task();
    task = nullptr;  // destructors may use the worker
    mutex_.lock();
    --busy_;
  }
  std::thread previous = std::exchange(ended_, std::move(*self));
  threads_.erase(self);
  thread_ended_.NotifyAll();
  mutex_.unlock();
  if (previous.joinable()) previous.join();
}

Worker::Task Worker::TakeTask() {
  const TimePoint until = DeadlineAfter(options_.idle_max);
  while (queue_.empty()) {
    if (is_stopping_ || !WaitOnce(queue_changed_, mutex_, until)) return nullptr;
  }
  Task task = std::move(queue_.front());
  queue_.pop_front();
  return task;
}

bool Worker::Wait(TimePoint until) {
  const MutexLock lock(mutex_);
  while (!is_stopping_ && !is_woken_ && WaitOnce(interrupted_, mutex_, until)) {
  }
  is_woken_ = false;
  return !is_stopping_;
}

bool Worker::WaitFor(Duration time) { return Wait(DeadlineAfter(time)); }

bool Worker::Sleep(Duration time) {
  const TimePoint until = DeadlineAfter(time);
  const MutexLock lock(mutex_);
  while (!is_stopping_ && WaitOnce(interrupted_, mutex_, until)) {
  }
  return !is_stopping_;
}

void Worker::Wake() {
  const MutexLock lock(mutex_);
  if (!std::exchange(is_woken_, true)) interrupted_.NotifyAll();
}

void Worker::RequestStop() {
  const MutexLock lock(mutex_);
  is_stopping_ = true;
  interrupted_.NotifyAll();
  queue_changed_.NotifyAll();
}

void Worker::Stop() {
  RequestStop();
  const MutexLock lock(mutex_);
  while (!threads_.empty()) thread_ended_.Wait(mutex_);
  if (ended_.joinable()) ended_.join();
}

}  // namespace gneiss

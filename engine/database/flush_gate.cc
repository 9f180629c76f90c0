// SPDX-License-Identifier: Apache-2.0
#include "engine/database/flush_gate.h"

#include <rocksdb/system_clock.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

namespace gneiss::engine {
namespace {

constexpr std::chrono::milliseconds kWakeInterval{200};
// A job may have taken its request and wait for the WAL, which the failing writer still holds.
constexpr std::chrono::seconds kStartWaitMax{1};

// Resume returns at the first wake-up if it knows of the error, which may have come just before it.
constexpr int kWakesInResumeMax = 5;

thread_local bool is_in_job = false;
thread_local bool is_starting_job = false;
thread_local bool is_in_resume = false;

// Whoever waits for a flush notices an error only when a job ends, which a held one does not.
void WakeWaiters(rocksdb::DB& db) {
  db.DisableManualCompaction();
  db.EnableManualCompaction();
}

}  // namespace

struct FlushGate::Job {
  FlushGate* gate;
  void (*function)(void*);
  void (*unschedule)(void*);
  void* arg;
};

class FlushGate::Listener final : public rocksdb::EventListener {
 public:
  explicit Listener(FlushGate& gate) : gate_(gate) {}

  void OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo&) override {
    gate_.HasTakenRequest();
  }
  // RocksDB calls this without its mutex, and stores the error afterwards.
  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* error) override {
    gate_.HasTakenRequest();
    if (error->IsNoSpace() && error->severity() == rocksdb::Status::kHardError) gate_.BeforeStop();
  }

 private:
  FlushGate& gate_;
};

// A job that fails sleeps for a second. Resume would wait that long for each queued request.
class FlushGate::JobClock final : public rocksdb::SystemClockWrapper {
 public:
  explicit JobClock(FlushGate& gate)
      : SystemClockWrapper(gate.target()->GetSystemClock()), gate_(gate) {}

  const char* Name() const override { return "FlushGateClock"; }
  void SleepForMicroseconds(int micros) override {
    if (is_in_job) {
      const MutexLock lock(gate_.mutex_);
      if (gate_.is_draining_) return;
    }
    target_->SleepForMicroseconds(micros);
  }

 private:
  FlushGate& gate_;
};

FlushGate::FlushGate(std::unique_ptr<rocksdb::Env> base)
    : EnvWrapper(std::move(base)),
      holder_("held-flush", {.threads_max = 8, .idle_max = std::chrono::seconds(10)}) {
  file_system_ = target()->GetFileSystem();  // by default it is an adapter to Env's older interface
  system_clock_ = std::make_shared<JobClock>(*this);
}

FlushGate::~FlushGate() {
  const MutexLock lock(mutex_);
  while (jobs_ > 0) changed_.Wait(mutex_);
}

std::shared_ptr<rocksdb::EventListener> FlushGate::NewListener() {
  return std::make_shared<Listener>(*this);
}

void FlushGate::Schedule(void (*function)(void*), void* arg, Priority priority, void* tag,
                         void (*unschedule)(void*)) {
  if (priority != HIGH || tag == nullptr) {  // without a tag it deletes obsolete files
    EnvWrapper::Schedule(function, arg, priority, tag, unschedule);
    return;
  }
  {
    const MutexLock lock(mutex_);
    ++jobs_;
    ++jobs_waiting_;
    if (is_in_resume) {  // it flushes now, and returns at the first error
      is_draining_ = false;
      wakes_in_resume_ = 0;
    }
  }
  const auto run = [](void* scheduled) {
    const std::unique_ptr<Job> job(static_cast<Job*>(scheduled));
    job->gate->Arrive(*job);
  };
  const auto cancel = [](void* scheduled) {
    const std::unique_ptr<Job> job(static_cast<Job*>(scheduled));
    if (job->unschedule != nullptr) job->unschedule(job->arg);
    FlushGate& gate = *job->gate;
    const MutexLock lock(gate.mutex_);
    --gate.jobs_waiting_;
    --gate.jobs_;
    gate.changed_.NotifyAll();
  };
  EnvWrapper::Schedule(run, new Job{this, function, unschedule, arg}, priority, tag, cancel);
}

bool FlushGate::IsOpen() const { return errors_ == errors_cleared_ || is_draining_ || is_closing_; }

bool FlushGate::TryPass() {
  if (!IsOpen()) return false;
  --jobs_waiting_;
  ++jobs_starting_;
  return true;
}

void FlushGate::Arrive(const Job& job) {
  {
    const MutexLock lock(mutex_);
    if (!TryPass()) {
      holder_.Start([this, job] { Hold(job); });
      return;
    }
  }
  Run(job);
}

void FlushGate::Hold(const Job& job) {
  while (true) {
    {
      const MutexLock lock(mutex_);
      if (!IsOpen()) changed_.WaitFor(mutex_, kWakeInterval);
      if (TryPass()) break;
      if (wakes_in_resume_ && ++*wakes_in_resume_ >= kWakesInResumeMax) Drain();
    }
    if (rocksdb::DB* const db = db_) WakeWaiters(*db);
  }
  Run(job);
}

void FlushGate::Run(const Job& job) {
  is_in_job = is_starting_job = true;
  job.function(job.arg);
  is_in_job = false;
  HasTakenRequest();  // or has found none
  const MutexLock lock(mutex_);
  --jobs_;
  changed_.NotifyAll();
}

void FlushGate::HasTakenRequest() {
  if (!std::exchange(is_starting_job, false)) return;
  const MutexLock lock(mutex_);
  --jobs_starting_;
  changed_.NotifyAll();
}

void FlushGate::BeforeStop() {
  const auto deadline = std::chrono::steady_clock::now() + kStartWaitMax;
  const MutexLock lock(mutex_);
  ++errors_;
  while (jobs_starting_ > 0 &&
         changed_.WaitFor(mutex_, deadline - std::chrono::steady_clock::now())) {
  }
}

rocksdb::Status FlushGate::Resume() {
  std::uint64_t errors = 0;
  bool has_waiting_jobs = false;
  {
    const MutexLock lock(mutex_);
    errors = errors_;
    has_waiting_jobs = jobs_waiting_ > 0;
    if (!has_waiting_jobs) Drain();  // a stopped database schedules no job
  }
  rocksdb::Status resumed;
  if (has_waiting_jobs) {
    // They may start only once Resume is in progress, and it waits for them. The one sign of that
    // is that a second call gets Busy. Either of the two may be the first.
    std::packaged_task<rocksdb::Status()> call([this] { return ResumeOrDrain(); });
    std::future<rocksdb::Status> other = call.get_future();
    holder_.Start(std::move(call));
    resumed = ResumeOrDrain();
    if (rocksdb::Status others = other.get(); resumed.IsBusy()) resumed = std::move(others);
  } else {
    resumed = ResumeOrDrain();
  }
  const MutexLock lock(mutex_);
  is_draining_ = false;
  wakes_in_resume_.reset();
  if (resumed.ok()) errors_cleared_ = std::max(errors_cleared_, errors);
  if (!resumed.ok() && !resumed.IsBusy()) ++errors_;
  changed_.NotifyAll();
  return resumed;
}

rocksdb::Status FlushGate::ResumeOrDrain() {
  is_in_resume = true;
  rocksdb::Status resumed = db_.load()->Resume();
  is_in_resume = false;
  const MutexLock lock(mutex_);
  if (resumed.IsBusy()) Drain();
  return resumed;
}

void FlushGate::Drain() {
  errors_cleared_ = errors_;
  is_draining_ = true;
  changed_.NotifyAll();
}

void FlushGate::OpenForClose() {
  const MutexLock lock(mutex_);
  is_closing_ = true;
  changed_.NotifyAll();
}

}  // namespace gneiss::engine

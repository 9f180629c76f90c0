// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forwarder.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <pthread.h>

#include "server/upstream/forward/forward_scheduler.h"

namespace gneiss::server {

struct Forwarder::Signal {
  void Wake() {
    const MutexLock lock(mutex);
    if (!std::exchange(is_woken, true)) changed.NotifyAll();
  }

  Mutex mutex;
  CondVar changed;
  bool is_woken GUARDED_BY(mutex) = false;
  bool is_stopped GUARDED_BY(mutex) = false;
  std::optional<std::vector<PartitionPtr>> partitions GUARDED_BY(mutex);
};

Forwarder::Forwarder(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata)
    : client_(client), offsets_(offsets), metadata_(metadata), signal_(std::make_shared<Signal>()) {
  client_.Subscribe([signal = signal_] { signal->Wake(); });
}

Forwarder::~Forwarder() { Stop(); }

void Forwarder::SetLedPartitions(std::vector<PartitionPtr> led) {
  std::erase_if(led,
                [](const PartitionPtr& partition) { return !partition->config->link.IsForward(); });
  const MutexLock lock(signal_->mutex);
  if (signal_->is_stopped || (led.empty() && !thread_.joinable())) return;
  signal_->partitions = std::move(led);
  signal_->is_woken = true;
  signal_->changed.NotifyAll();
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
}

void Forwarder::Stop() {
  {
    const MutexLock lock(signal_->mutex);
    signal_->is_stopped = true;
    signal_->partitions.reset();
    signal_->changed.NotifyAll();
  }
  if (thread_.joinable()) thread_.join();
}

void Forwarder::Run() {
  // A poll visits every partition, so the pause between two grows with their number.
  constexpr std::chrono::microseconds kPausePerPartition{5}, kPauseMax{100'000};
  ::pthread_setname_np(::pthread_self(), "upstream-fwd");
  ForwardScheduler scheduler(client_, offsets_, metadata_, [signal = signal_] { signal->Wake(); });
  std::chrono::microseconds pause{0};
  for (TimePoint deadline; AwaitPoll(deadline);) {
    if (const auto partitions = TakePartitions()) {
      scheduler.SetPartitions(*partitions);
      pause = std::min(kPausePerPartition * std::ssize(*partitions), kPauseMax);
    }
    deadline = scheduler.Poll();
    std::this_thread::sleep_for(pause);
  }
}

bool Forwarder::AwaitPoll(TimePoint deadline) {
  const MutexLock lock(signal_->mutex);
  while (!signal_->is_stopped && !std::exchange(signal_->is_woken, false)) {
    if (deadline == TimePoint::max()) {
      signal_->changed.Wait(signal_->mutex);
    } else if (!signal_->changed.WaitFor(signal_->mutex, deadline - Clock::System().Now())) {
      break;
    }
  }
  return !signal_->is_stopped;
}

std::optional<std::vector<PartitionPtr>> Forwarder::TakePartitions() {
  const MutexLock lock(signal_->mutex);
  return std::exchange(signal_->partitions, std::nullopt);
}

}  // namespace gneiss::server

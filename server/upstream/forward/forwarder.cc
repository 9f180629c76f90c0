// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forwarder.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/upstream/forward/forward_scheduler.h"

namespace gneiss::server {

Forwarder::Forwarder(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata)
    : client_(client), offsets_(offsets), metadata_(metadata) {
  client_.Subscribe([worker = worker_] { worker->Wake(); });
}

Forwarder::~Forwarder() { Stop(); }

void Forwarder::SetLedPartitions(std::vector<PartitionPtr> led) {
  std::erase_if(led,
                [](const PartitionPtr& partition) { return !partition->config->link.IsForward(); });
  const MutexLock lock(mutex_);
  if (worker_->is_stopping() || (led.empty() && !is_started_)) return;
  partitions_ = std::move(led);
  worker_->Wake();
  if (!std::exchange(is_started_, true)) worker_->Start([this] { Run(); });
}

void Forwarder::Stop() {
  worker_->Stop();
  TakePartitions();
}

void Forwarder::Run() {
  // A poll visits every partition, so the pause between two grows with their number.
  constexpr std::chrono::microseconds kPausePerPartition{5}, kPauseMax{100'000};
  ForwardScheduler scheduler(client_, offsets_, metadata_, [worker = worker_] { worker->Wake(); });
  std::chrono::microseconds pause{0};
  for (TimePoint deadline; worker_->Wait(deadline);) {
    if (const auto partitions = TakePartitions()) {
      scheduler.SetPartitions(*partitions);
      pause = std::min(kPausePerPartition * std::ssize(*partitions), kPauseMax);
    }
    deadline = scheduler.Poll();
    worker_->Sleep(pause);
  }
}

std::optional<std::vector<PartitionPtr>> Forwarder::TakePartitions() {
  const MutexLock lock(mutex_);
  return std::exchange(partitions_, std::nullopt);
}

}  // namespace gneiss::server

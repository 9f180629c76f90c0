// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_sender.h"

#include <utility>

#include <pthread.h>

namespace gneiss::server {

ForwardSender::ForwardSender(UpstreamClient& client, BrokerId broker, std::function<void()> on_idle)
    : connection_(client, broker), on_idle_(std::move(on_idle)), thread_([this] { Run(); }) {}

ForwardSender::~ForwardSender() {
  connection_.Interrupt();
  thread_.join();
}

void ForwardSender::Submit(Job job) {
  job_ = std::move(job);
  is_busy_ = true;
  connection_.Wake();
}

void ForwardSender::Run() {
  ::pthread_setname_np(::pthread_self(), "upstream-send");
  while (connection_.Wait() != UpstreamConnection::Event::kInterrupted) {
    if (!is_busy_) continue;
    std::exchange(job_, nullptr)(connection_);
    is_busy_ = false;
    on_idle_();
  }
}

}  // namespace gneiss::server

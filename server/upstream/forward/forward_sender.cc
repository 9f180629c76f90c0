// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_sender.h"

#include <utility>

#include <glog/logging.h>

namespace gneiss::server {

ForwardSender::ForwardSender(UpstreamClient& client, BrokerId broker, std::function<void()> on_idle)
    : connection_(client, broker), on_idle_(std::move(on_idle)) {}

ForwardSender::~ForwardSender() {
  worker_.RequestStop();
  connection_.Interrupt();
}

void ForwardSender::Submit(Job job) {
  CHECK(!is_busy_.exchange(true));
  worker_.Start([this, run = std::move(job)] {
    if (worker_.is_stopping()) return;
    run(connection_);
    is_busy_ = false;
    on_idle_();
  });
}

}  // namespace gneiss::server

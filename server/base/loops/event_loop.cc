// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/event_loop.h"

#include <utility>

#include "protocol/base/unmap.h"

namespace gneiss::server {

EventLoop::EventLoop(std::string name)
    : keep_running_(context_.get_executor()), worker_(std::move(name)) {}

void EventLoop::Start() {
  worker_.Start([this] {
    UnmapInBackgroundForThisThread();  // a response may be the last to hold a deleted file
    context_.run();
  });
}

void EventLoop::Stop() {
  keep_running_.reset();
  context_.stop();
  worker_.Stop();
}

}  // namespace gneiss::server

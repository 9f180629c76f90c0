// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/event_loop.h"

#include <utility>

#include <pthread.h>

#include "protocol/base/unmap.h"

namespace gneiss::server {

EventLoop::EventLoop(std::string name)
    : name_(std::move(name)), keep_running_(context_.get_executor()) {}

void EventLoop::Start() {
  thread_ = std::thread([this] {
    ::pthread_setname_np(::pthread_self(), name_.c_str());
    UnmapInBackgroundForThisThread();  // a response may be the last to hold a deleted file
    context_.run();
  });
}

void EventLoop::Stop() {
  if (!thread_.joinable()) return;
  keep_running_.reset();
  context_.stop();
  thread_.join();
}

}  // namespace gneiss::server

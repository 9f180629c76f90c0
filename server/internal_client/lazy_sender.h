// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/internal_client/request_sender.h"

namespace gneiss::server {

// A RequestSender that is created, with its event loop, on first use. Threads: any.
class LazySender {
 public:
  using Factory = std::function<std::unique_ptr<RequestSender>()>;
  explicit LazySender(Factory make) : make_(std::move(make)) {}

  RequestSender& Get() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (sender_ == nullptr) {
      sender_ = make_();
      if (is_stopped_) sender_->Stop();
    }
    return *sender_;
  }

  void Stop() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    if (sender_ != nullptr) sender_->Stop();
  }

 private:
  const Factory make_;
  Mutex mutex_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::unique_ptr<RequestSender> sender_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/commit_relay.h"

#include <utility>

#include <boost/asio/post.hpp>

namespace gneiss::server {

CommitRelay& CommitRelay::Of(const asio::any_io_executor& executor) {
  asio::execution_context& context = asio::query(executor, asio::execution::context);
  return asio::use_service<CommitRelay>(static_cast<asio::io_context&>(context));
}

void CommitRelay::WakeAfterTurn(engine::CommitBurst& burst) {
  if (committers_.empty()) WakeUp();
  burst.Postpone(committers_);
}

void CommitRelay::Post(std::move_only_function<void()> completion) {
  {
    MutexLock lock(mutex_);
    posted_.push_back(std::move(completion));
    if (is_scheduled_) return;
  }
  if (!engine::CommitBurst::TakeOver(*this)) WakeUp();
}

void CommitRelay::WakeUp() {
  {
    MutexLock lock(mutex_);
    if (std::exchange(is_scheduled_, true)) return;
  }
  try {
    asio::post(loop_, [this] { Run(); });
  } catch (...) {  // out of memory: the next call tries again
    MutexLock lock(mutex_);
    is_scheduled_ = false;
    throw;
  }
}

void CommitRelay::Run() {
  while (!committers_.empty()) {
    Sleeper* const committer = committers_.back();
    committers_.pop_back();
    committer->WakeUp();
  }
  {
    MutexLock lock(mutex_);
    running_.swap(posted_);
    is_scheduled_ = false;
  }
  for (auto& completion : running_) std::exchange(completion, nullptr)();
  running_.clear();
}

void CommitRelay::shutdown() {
  Queue dropped;
  MutexLock lock(mutex_);
  dropped.swap(posted_);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "engine/api/commit_burst.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

namespace asio = boost::asio;

// CommitRelay batches the wake-ups between one event loop and the committers. The appends of all
// requests that are ready in a turn of the loop join one group commit, and the completions of a
// group reach the loop as one handler. It never waits for further requests to arrive.
// Threads: its loop only, except Post.
class CommitRelay final : public asio::execution_context::service,
                          private engine::CommitBurst::Sleeper {
 public:
  using key_type = CommitRelay;  // for asio::use_service
  static inline asio::execution_context::id id;

  explicit CommitRelay(asio::io_context& loop) : service(loop), loop_(loop) {}
  // REQUIRES: `executor` belongs to an io_context.
  static CommitRelay& Of(const asio::any_io_executor& executor);

  // Wakes the committers of `burst` after the handlers that are ready now, and before any
  // completion that is posted from now on. REQUIRES: they live until then.
  void WakeAfterTurn(engine::CommitBurst& burst);
  // Runs `completion` on the loop, in order. It must not throw.
  void Post(std::move_only_function<void()> completion) EXCLUDES(mutex_);

 private:
  using Queue = std::vector<std::move_only_function<void()>>;

  void WakeUp() override EXCLUDES(mutex_);
  void shutdown() override EXCLUDES(mutex_);
  void Run() EXCLUDES(mutex_);

  asio::io_context& loop_;
  std::vector<engine::CommitBurst::Sleeper*> committers_;
  Queue running_;  // empty between runs; swapped with posted_ to reuse its memory
  Mutex mutex_;
  Queue posted_ GUARDED_BY(mutex_);
  bool is_scheduled_ GUARDED_BY(mutex_) = false;  // a Run is going to take posted_
};

}  // namespace gneiss::server

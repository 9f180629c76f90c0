// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <exception>
#include <type_traits>
#include <utility>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/worker.h"
#include "server/base/loops/await_callback.h"

namespace gneiss::server {

namespace asio = boost::asio;

// StoragePool runs what an event loop must not: cold reads, fsyncs, validation of large batches.
// Its queue holds at most one job per request in flight, which limits.h bounds per connection.
// Threads: any.
class StoragePool {
 public:
  // REQUIRES: the io_contexts of all callers outlive it.
  explicit StoragePool(std::size_t threads) : threads_("storage", {.threads_max = threads}) {
    threads_.Start([] {});  // with one thread running, no later Start throws
  }

  // Runs `work` on a pool thread; the caller goes on upon its own loop with what it returned or
  // threw.
  //   auto work = [log, from, limits] { return log->Read(from, limits); };
  //   Result<ReadView> view = co_await ctx.broker().storage().Run(std::move(work));
  template <class Work>
  asio::awaitable<std::invoke_result_t<Work&>> Run(Work work) {
    std::invoke_result_t<Work&> result{};
    std::exception_ptr thrown;
    co_await Suspend([&](Resume resume) {
      Post([&result, &thrown, job = std::move(work), resume = std::move(resume)]() mutable {
        try {
          result = job();
        } catch (...) {
          thrown = std::current_exception();
        }
        resume();
      });
    });
    if (thrown) std::rethrow_exception(thrown);
    co_return result;
  }

  // Runs `work`, which must not throw, on a pool thread; nobody waits for it.
  void Post(Worker::Task work) { threads_.Start(std::move(work)); }

  // Runs everything that is queued and ends the threads; later work is dropped, and a
  // coroutine that calls Run is then destroyed.
  void Join() { threads_.Stop(); }

 private:
  Worker threads_;
};

}  // namespace gneiss::server

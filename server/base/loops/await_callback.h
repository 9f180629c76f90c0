// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include <boost/asio/awaitable.hpp>

namespace gneiss::server {

namespace asio = boost::asio;

// Calls `start` with a function that resumes the caller on its own executor. That function owns the
// suspended caller. No template: Asio's part takes long to compile.
using Resume = std::move_only_function<void()>;
asio::awaitable<void> Suspend(std::move_only_function<void(Resume)> start);

// Suspends the caller until `done(T)` is called, and resumes it on its own executor. `start` is
// called at once with `done`, which may be kept, moved to another thread and called there, exactly
// once; a `done` that is never called leaks the caller. `start` lives until the caller resumes.
//   auto start = [log, batch = std::move(batch)](auto done) mutable { log->Append(..., done); };
//   Result<AppendResult> result = co_await AwaitCallback<Result<AppendResult>>(std::move(start));
template <class T, class Start>
asio::awaitable<T> AwaitCallback(Start start) {
  std::optional<T> result;
  co_await Suspend([&start, &result](Resume resume) {
    start([&result, resume = std::move(resume)](T value) mutable {
      result.emplace(std::move(value));
      resume();
    });
  });
  co_return std::move(*result);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <utility>

#include "protocol/base/result.h"

namespace gneiss::engine {

// Blocks for a call of a log that takes a completion: `call` passes its argument on as that.
template <class T = void, class Call>
Result<T> AwaitLog(const Call& call, const std::function<bool()>& gives_up = nullptr) {
  std::promise<Result<T>> promise;
  std::future<Result<T>> result = promise.get_future();
  call([promise = std::move(promise)](Result<T> done) mutable {
    promise.set_value(std::move(done));
  });
  while (gives_up && result.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
    if (gives_up()) return Fail(Errc::kShuttingDown, "interrupted");
  }
  return result.get();
}

}  // namespace gneiss::engine

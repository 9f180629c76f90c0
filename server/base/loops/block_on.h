// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <utility>

#include <boost/asio/awaitable.hpp>

namespace gneiss::server {

// Runs a coroutine to its end on the calling thread, which must not be an event loop.
void BlockOn(boost::asio::awaitable<void> call);

template <class T>
T BlockOn(boost::asio::awaitable<T> call) {
  const auto store = [](boost::asio::awaitable<T> from,
                        std::optional<T>& to) -> boost::asio::awaitable<void> {
    to.emplace(co_await std::move(from));
  };
  std::optional<T> result;
  BlockOn(store(std::move(call), result));
  return std::move(*result);
}

}  // namespace gneiss::server

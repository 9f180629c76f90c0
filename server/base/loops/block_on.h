// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

namespace gneiss::server {

// Runs a coroutine to its end on the calling thread, which must not be an event loop.
template <class T>
T BlockOn(boost::asio::awaitable<T> call) {
  boost::asio::io_context context(1);
  auto result = boost::asio::co_spawn(context, std::move(call), boost::asio::use_future);
  context.run();
  return result.get();
}

}  // namespace gneiss::server

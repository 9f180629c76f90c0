// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/await_callback.h"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace gneiss::server {

asio::awaitable<void> Suspend(std::move_only_function<void(Resume)> start) {
  auto initiate = [](auto handler, std::move_only_function<void(Resume)> begin) {
    // The tracked executor keeps the loop running meanwhile.
    auto work = asio::prefer(asio::get_associated_executor(handler),
                             asio::execution::outstanding_work.tracked);
    begin([work, caller = std::move(handler)]() mutable { asio::post(std::move(caller)); });
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>(initiate, asio::use_awaitable,
                                                                     std::move(start));
}

}  // namespace gneiss::server

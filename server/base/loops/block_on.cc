// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/block_on.h"

#include <exception>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

namespace gneiss::server {

void BlockOn(boost::asio::awaitable<void> call) {
  boost::asio::io_context context(1);
  std::exception_ptr thrown;
  boost::asio::co_spawn(context, std::move(call),
                        [&](std::exception_ptr end) { thrown = std::move(end); });
  context.run();
  if (thrown) std::rethrow_exception(thrown);
}

}  // namespace gneiss::server

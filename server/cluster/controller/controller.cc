// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/controller.h"

#include <utility>

namespace gneiss::server {

boost::asio::awaitable<void> Controller::Await(ControllerCall call) {
  return Suspend([this, call](Resume done) { Serve(call, std::move(done)); });
}

}  // namespace gneiss::server

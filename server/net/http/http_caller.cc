// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_caller.h"

#include <utility>

namespace gneiss::server {

HttpCaller AnonymousCaller(const HttpPeer& peer, std::function<bool()> broker_is_secured) {
  auto may = [peer, is_secured = std::move(broker_is_secured)](const HttpAction& action) {
    if (peer.is_control_socket || action.is_monitoring()) return true;
    return peer.is_local && !is_secured();
  };
  return {.authentication = HttpCaller::Authentication::kNotRequired, .may = std::move(may)};
}

}  // namespace gneiss::server

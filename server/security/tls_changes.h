// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/config/listener_settings.h"

namespace gneiss::server {

struct InterBrokerTls {
  SecurityProtocol protocol = SecurityProtocol::kSsl;
  std::string host{};  // as advertised
  bool has_peers = true;
  bool has_authorizer = false;
};

// Refuses new TLS settings for the inter-broker listener that would cut this broker off once its
// connections are opened again. The other brokers are assumed to have settings like `before`.
// Reads the key stores and trust stores. Threads: any.
Status CheckInterBrokerTlsChange(const ListenerSettings& before, const ListenerSettings& after,
                                 const InterBrokerTls& listener);

}  // namespace gneiss::server

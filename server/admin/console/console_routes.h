// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "server/admin/console/console_config.h"
#include "server/internal_client/internal_client.h"
#include "server/net/dispatch/broker.h"
#include "server/net/http/http_message.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {

// A request to the console's API that has passed the checks of origin, host and login. The broker
// is serving.
struct ConsoleRequest {
  const HttpRequest& http;
  Broker& broker;
  InternalClient kafka;  // sends as the caller
  Access access;         // the caller's ACLs, for all that does not go through `kafka`
};

// Runs on the console's threads, several at a time; may block briefly.
using ConsoleHandler = std::function<HttpResponse(const ConsoleRequest&)>;

// Where the parts of the console add their routes, before the broker's data is open.
class ConsoleRoutes {
 public:
  virtual ~ConsoleRoutes() = default;

  // `path` as in HttpRoute.
  virtual void Get(std::string path, ConsoleHandler handler) = 0;
  // A POST that only reads, for parameters that are too long for a URL.
  virtual void Query(std::string path, ConsoleHandler handler) = 0;
  // Refused unless console.allow has `action`. The body is at most kConsoleBodyBytesMax.
  virtual void Post(std::string path, ConsoleAction action, ConsoleHandler handler) = 0;
};

inline constexpr std::size_t kConsoleBodyBytesMax = std::size_t{4} << 20;

}  // namespace gneiss::server

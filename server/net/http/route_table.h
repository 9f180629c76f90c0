// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "server/net/http/http_message.h"
#include "server/net/http/http_permission.h"
#include "server/net/http/origin_policy.h"

namespace gneiss::server {

struct HttpRoute {
  std::string method;  // "GET" serves HEAD as well
  std::string path;    // "/topics/{topic}": a parameter matches one non-empty segment
  OriginPolicy origins;
  HttpPermission permission;
  // Runs on the server's handler threads, several at a time; may block.
  std::function<HttpResponse(const HttpRequest&)> handler;
  // A larger body gets 413. With 0, a body of up to limits::kHttpBodyBytesMax is discarded.
  std::size_t body_bytes_max = 0;
  // For liveness probes: the handler runs on the server's event loop, without authentication, so it
  // waits for no other request. It must not block, and the route must be public.
  bool runs_on_loop = false;
  // The handler runs on separate threads with a bounded queue, and delays no other kind of route.
  bool is_interactive = false;
  // Likewise for many clients at once. The check of access runs on those threads too.
  bool is_for_applications = false;
  // Optional, for cheap and frequent requests: runs on the event loop once the request is
  // permitted, which saves two thread switches. If it returns none, the handler runs.
  std::function<std::optional<HttpResponse>(const HttpRequest&)> try_on_loop{};
};

// RouteTable is the HTTP API of one service. Where several routes match a request, the one that was
// added first serves it. Threads: any, once all routes are added.
class RouteTable {
 public:
  struct Match {
    const HttpRoute* route;
    HttpParameters path_parameters;
  };

  // REQUIRES: no earlier route hides this one; the path has the parameter of the permission.
  void Add(HttpRoute route);

  // The route for the request's method, path and peer, or else the 404 or 405 response.
  std::expected<Match, HttpResponse> Find(const HttpRequest& request) const;

 private:
  struct Entry {
    HttpRoute route;
    std::vector<std::string> pattern;  // the segments of its path
  };

  HttpResponse NotFound(const HttpPeer& peer) const;

  std::vector<Entry> entries_;
};

}  // namespace gneiss::server

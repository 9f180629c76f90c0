// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "server/base/limits.h"
#include "server/net/http/http_limits.h"
#include "server/net/http/route_table.h"

namespace gneiss::server {

class HttpSecurity;

struct HttpServerOptions {
  struct Address {
    std::string host;  // empty: every interface
    std::uint16_t port = 0;
  };
  std::optional<Address> address;  // none: no TCP
  RouteTable routes;
  std::size_t handler_threads = limits::kHttpThreads;
  std::size_t interactive_threads = 0;  // REQUIRES: not 0 if a route is interactive
  std::size_t application_threads = 0;  // likewise
  // Of TCP; outlives the server. None: plain text, and nobody logs in.
  HttpSecurity* security = nullptr;
  // How long who could not log in waits for his answer.
  std::chrono::milliseconds failed_login_delay{0};
  HttpLimits capacity{};
  RepeatedParameters repeated_parameters = RepeatedParameters::kRejected;
  // Saves a thread switch for requests without credentials. For cheap permissions only.
  bool checks_permissions_on_loop = false;
  // Both are optional and run on the loop: before a request is routed, and before any response is
  // sent, the server's own errors included.
  std::function<void(HttpTarget&)> rewrite_target{};
  std::function<void(HttpResponse&)> rewrite_response{};
};

// HttpServer serves the routes of one service, over TCP, on a Unix socket in the data directory, or
// both. Each service has a server of its own: they share no threads and no connection limit.
//
// It has threads of its own, one for the connections and some for the answers, so that it neither
// disturbs the event loops nor is kept from answering by them. What a peer may send, and how
// long it may take, is bounded (limits.h). When there are as many connections as may be, the one
// that has not asked for anything for the longest time makes room for a new one.
// Threads: the owner's.
class HttpServer {
 public:
  // Serves over TCP when it returns. Errors are sentences for an operator.
  static Result<std::unique_ptr<HttpServer>> Start(HttpServerOptions options);
  // From now on on the Unix socket in `directory`, too; where the file system has none it goes on
  // without. REQUIRES: the directory is claimed by this process; called once.
  void OpenControlSocket(const std::filesystem::path& directory);
  ~HttpServer();  // waits for answers in the making, cuts the rest

  std::uint16_t port() const;  // of TCP; 0 when off

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace gneiss::server

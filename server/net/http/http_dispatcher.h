// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <optional>

#include <boost/asio/awaitable.hpp>

#include "server/base/loops/work_queue.h"
#include "server/net/http/http_exchange.h"
#include "server/net/http/http_server.h"
#include "server/net/http/http_slots.h"

namespace gneiss::server {

// HttpDispatcher takes each request through its steps: find the route, authenticate, authorize,
// read the body, run the handler, write the response. Threads: the server's loop, except Stop.
class HttpDispatcher {
 public:
  // Both outlive it, and so does the loop.
  HttpDispatcher(const HttpServerOptions& options, HttpSlots& slots)
      : options_(options),
        slots_(slots),
        threads_({"http-handler"}, options.handler_threads),
        interactive_threads_({"http-console"}, options.interactive_threads),
        application_threads_({"http-app"}, options.application_threads) {}

  // Whether the connection's TLS handshake would no longer succeed.
  using IsRevoked = std::function<bool()>;
  // All requests of one connection. One that is revoked is closed at its next request.
  asio::awaitable<void> Serve(HttpStream& stream, HttpPeer peer, IsRevoked is_revoked = {});

  // Ends streamed responses and waits for running handlers.
  void Stop();

 private:
  using MaybeResponse = std::optional<HttpResponse>;

  // None: the client has disconnected.
  asio::awaitable<MaybeResponse> Respond(HttpExchange& exchange, const HttpPeer& peer,
                                         const IsRevoked& is_revoked);
  asio::awaitable<HttpResponse> RespondToApplication(HttpRequest& request, const HttpRoute& route);
  asio::awaitable<void> DelayFailedLogin(const HttpRequest& request) const;
  // Sets the request's caller, and returns the denial if there is one. `route` may be null.
  asio::awaitable<MaybeResponse> CheckAccess(HttpRequest& request, const HttpRoute* route);
  MaybeResponse DenialOf(const HttpRequest& request, const HttpRoute& route) const;
  HttpCaller Authenticate(const HttpPeer& peer) const;
  asio::awaitable<HttpResponse> RunHandler(const HttpRoute& route, const HttpRequest& request);
  // False: the response is incomplete.
  asio::awaitable<bool> Send(HttpExchange& exchange, HttpResponse response);

  const HttpServerOptions& options_;
  HttpSlots& slots_;
  std::atomic<bool> is_stopping_ = false;
  WorkQueue threads_;
  WorkQueue interactive_threads_;
  WorkQueue application_threads_;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/net/http/http_security.h"
#include "server/net/http/http_server.h"
#include "server/registry/service/registry_config.h"

namespace gneiss::registry {
struct RestRoute;
}

namespace gneiss::server {

class Access;
class SchemaRegistry;

// The registry's name in listener.security.protocol.map and in listener.name.* settings.
inline constexpr char kRegistryListener[] = "REGISTRY";

// RestServer serves Confluent's REST API on one entry of schema.registry.listeners.
// Threads: the owner's; security() any.
class RestServer {
 public:
  struct Parts {
    SchemaRegistry& registry;  // outlives the server
    HttpServerOptions::Address address;
    bool uses_tls = false;
    HttpSecurity::Parts security;  // as for the HTTP port; Start sets what differs
    std::chrono::milliseconds failed_login_delay{0};
    std::function<std::string()> cluster_id;
  };

  // Serves when it returns. An error is a sentence for an operator.
  // REQUIRES: the metadata is loaded.
  static Result<std::unique_ptr<RestServer>> Start(Parts parts);

  // The part of it that opens no port.
  static Result<std::unique_ptr<HttpSecurity>> ReadSecurity(HttpSecurity::Parts parts,
                                                            const RegistryListener& listener);

  void Stop() { http_.reset(); }  // waits for running handlers

  std::uint16_t port() const { return http_->port(); }  // until Stop
  HttpSecurity& security() const { return *security_; }

 private:
  explicit RestServer(Parts parts);

  Status Listen();
  RouteTable Routes() const;
  std::optional<HttpResponse> DenialOf(const HttpRequest& request) const;
  Access AccessOf(const HttpRequest& request) const;
  std::optional<HttpResponse> TryOnLoop(const registry::RestRoute& route,
                                        const HttpRequest& request) const;
  HttpResponse Serve(const registry::RestRoute& route, const HttpRequest& request) const;

  const Parts parts_;
  std::unique_ptr<HttpSecurity> security_;
  std::unique_ptr<HttpServer> http_;
};

}  // namespace gneiss::server

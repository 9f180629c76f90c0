// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/admin/metrics/security_metrics.h"
#include "server/admin/pages.h"
#include "server/broker/node_security.h"
#include "server/net/http/http_security.h"
#include "server/net/http/http_server.h"
#include "server/net/listener_set.h"

namespace gneiss::server {

class Broker;
class Console;
class ConsoleGuard;
class HistoryApi;
class LazySender;
class LoopMetrics;
class RequestSender;
class RestServer;
class SchemaRegistry;

// console.access=login needs authentication on the HTTP port.
Status CheckConsoleHasLogin(const BrokerConfig& config, const HttpSecurity& security);

// AdminServer serves a node's pages for operators, at --http_address and on the control socket,
// and the Schema Registry's REST API.
// Threads: the Start functions, OpenControlSocket and Stop the owner's; the rest any.
class AdminServer {
 public:
  // All of it outlives the server.
  struct Parts {
    const BrokerConfig& config;
    const NodeSecurity& security;
    std::function<ListenerSet::Listeners()> listeners;
    std::function<MetadataImagePtr()> image;  // gives null until the metadata is loaded
    std::string address;                      // host:port; empty: no HTTP over TCP
    Broker* broker = nullptr;                 // for the console; null on a controller
    std::function<bool()> lends_credentials = [] { return false; };  // to upstream, for clients
    // Adds routes that are as restricted as the console, in its place.
    std::function<void(RouteTable&, const ConsoleGuard&)> add_guarded_routes{};
    bool upstream_authenticates = false;  // the clients of a proxy
  };
  explicit AdminServer(Parts parts);
  ~AdminServer();

  Status Start(const PageSources& sources);
  // REQUIRES: this process has claimed the metadata directory. Idempotent.
  void OpenControlSocket();
  // REQUIRES: has_console(); the broker is serving.
  void StartConsole(RequestSender& sender, std::vector<const LoopMetrics*> loops);
  // REQUIRES: the broker is serving.
  void StartHistory(LazySender& sender);
  Status StartRegistry(SchemaRegistry& schemas);
  // Comma-separated, with the bound ports; empty if it is off. Not during StartRegistry.
  const std::string& registry_urls() const { return registry_urls_; }
  void Stop();

  bool has_console() const;  // that somebody may use
  bool serves_tcp() const { return !parts_.address.empty(); }
  std::string address() const;  // with the real port; empty: none
  Status CheckSecurity(const ConfigMap& settings) const;
  TlsByListener Tls() const;  // of the node's listeners and of HTTP

 private:
  std::vector<std::shared_ptr<RestServer>> RegistryServers() const EXCLUDES(mutex_);
  HttpSecurity::Parts SecurityParts() const;
  ListenerSecurity SecurityOf(Listener& listener) const;
  bool ListenersAuthenticate() const;
  Status AddConsole(const std::string& host, HttpServerOptions& options);
  void AddHistory(HttpServerOptions& options);

  const Parts parts_;
  std::unique_ptr<HttpSecurity> security_;
  std::unique_ptr<Console> console_;     // null: off
  std::unique_ptr<HistoryApi> history_;  // null: no broker, or no TCP
  std::unique_ptr<HttpServer> http_;
  bool has_control_socket_ = false;
  mutable Mutex mutex_;
  std::vector<std::shared_ptr<RestServer>> registry_servers_ GUARDED_BY(mutex_);
  std::string registry_urls_;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/broker/admin_server.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "engine/stores/descriptors.h"
#include "server/admin/console.h"
#include "server/admin/history/history_api.h"
#include "server/base/address_text.h"
#include "server/config/config_change.h"
#include "server/config/console_keys.h"
#include "server/net/dispatch/broker.h"
#include "server/registry/rest/rest_server.h"
#include "server/registry/service/registry_config.h"

namespace gneiss::server {

Status CheckConsoleHasLogin(const BrokerConfig& config, const HttpSecurity& security) {
  if (ReadConsoleConfig(config.static_values).access == ConsoleAccess::kLogin &&
      !security.demands_login()) {
    return Fail(
        Errc::kInvalidArgument,
        "console.access=login: the HTTP port has no authentication; add HTTP:SASL_SSL or "
        "HTTP:SASL_PLAINTEXT to listener.security.protocol.map, or require client certificates");
  }
  return {};
}

AdminServer::AdminServer(Parts parts) : parts_(std::move(parts)) {}

AdminServer::~AdminServer() = default;

Status AdminServer::Start(const PageSources& sources) {
  HttpServerOptions options;
  options.routes = AdminRoutes(sources);
  if (serves_tcp()) {
    GNEISS_ASSIGN_OR_RETURN(const HostPort asked, ParseHostAndPort(parts_.address));
    options.address = {.host = asked.host, .port = asked.port};
    GNEISS_ASSIGN_OR_RETURN(security_, HttpSecurity::Read(SecurityParts()));
    options.security = security_.get();
    options.failed_login_delay = parts_.config.failed_login_delay;
    GNEISS_RETURN_IF_ERROR(AddConsole(asked.host, options));
    if (parts_.broker != nullptr) AddHistory(options);
  }
  GNEISS_ASSIGN_OR_RETURN(http_, HttpServer::Start(std::move(options)));
  return {};
}

HttpSecurity::Parts AdminServer::SecurityParts() const {
  auto settings = [this] {
    const MetadataImagePtr image = parts_.image();
    return image != nullptr ? parts_.security.SettingsIn(*image) : parts_.security.SettingsOfFile();
  };
  return {.settings = settings,
          .authorizer = parts_.config.authorizer,
          .image = parts_.image,
          .clock = Clock::System(),
          .fetch_tokens = parts_.security.Fetcher(),
          .listeners_authenticate = [this] { return ListenersAuthenticate(); },
          .lends_credentials = parts_.lends_credentials};
}

Status AdminServer::StartRegistry(SchemaRegistry& schemas) {
  GNEISS_ASSIGN_OR_RETURN(const auto config, ReadRegistryConfig(parts_.config.static_values));
  for (const auto& [address, uses_tls] : config.listeners) {
    auto rest = RestServer::Start({.registry = schemas,
                                   .address = {.host = address.host, .port = address.port},
                                   .uses_tls = uses_tls,
                                   .security = SecurityParts(),
                                   .failed_login_delay = parts_.config.failed_login_delay,
                                   .cluster_id = [this] { return parts_.broker->cluster_id(); }});
    if (!rest) return Fail(rest.error().code, "schema.registry.listeners: " + rest.error().detail);
    const std::string url =
        (uses_tls ? "https://" : "http://") + HostAndPort(address.host, (*rest)->port());
    LOG(INFO) << "schema registry at " << url;
    registry_urls_ += (registry_urls_.empty() ? "" : ",") + url;
    const MutexLock lock(mutex_);
    registry_servers_.push_back(std::move(*rest));
  }
  return {};
}

Status AdminServer::AddConsole(const std::string& host, HttpServerOptions& options) {
  ConsoleConfig config = ReadConsoleConfig(parts_.config.static_values);
  if ((parts_.broker == nullptr && !parts_.add_guarded_routes) ||
      config.access == ConsoleAccess::kOff)
    return {};
  GNEISS_RETURN_IF_ERROR(CheckConsoleHasLogin(parts_.config, *security_));
  auto is_secured = [this] {
    return parts_.config.authorizer.enabled || security_->demands_login() ||
           parts_.upstream_authenticates || ListenersAuthenticate();
  };
  const ConsoleGuard guard(std::move(config), host, is_secured);
  if (parts_.add_guarded_routes) {
    parts_.add_guarded_routes(options.routes, guard);
    return {};
  }
  console_ = std::make_unique<Console>(*parts_.broker, guard);
  console_->AddRoutes(options.routes);
  options.interactive_threads = limits::kHttpInteractiveThreads;
  return {};
}

void AdminServer::AddHistory(HttpServerOptions& options) {
  history_ = std::make_unique<HistoryApi>(
      *parts_.broker, console_ != nullptr ? std::optional(console_->guard()) : std::nullopt,
      IsTrueIn(parts_.config.static_values, kHistoryAnonymousKey));
  history_->AddRoute(options.routes);
  options.application_threads = limits::kHttpApplicationThreads;
  // The stores' file descriptors must stay available.
  const auto connections = static_cast<int>(std::clamp<std::uint64_t>(
      engine::DescriptorLimit() / 8, std::uint64_t{2} * limits::kHttpConnectionsMax,
      limits::kHttpBrokerConnectionsMax));
  options.capacity.connections_max = connections;
  options.capacity.application_requests_max = connections - limits::kHttpConnectionsMax;
}

void AdminServer::StartHistory(LazySender& sender) {
  if (history_ != nullptr) history_->Start(sender);
}

bool AdminServer::has_console() const {
  return console_ != nullptr && console_->guard().is_enabled();
}

void AdminServer::StartConsole(RequestSender& sender, std::vector<const LoopMetrics*> loops) {
  console_->Start(sender, std::move(loops));
  const bool is_published = console_->guard().config().access == ConsoleAccess::kContainer;
  LOG(INFO) << "console at " << (security_->tls() != nullptr ? "https://" : "http://")
            << (is_published ? HostAndPort("localhost", http_->port()) : address()) << "/";
}

void AdminServer::Stop() {
  http_.reset();
  if (console_ != nullptr) console_->Stop();
  for (const auto& rest : RegistryServers()) rest->Stop();
}

std::vector<std::shared_ptr<RestServer>> AdminServer::RegistryServers() const {
  const MutexLock lock(mutex_);
  return registry_servers_;
}

void AdminServer::OpenControlSocket() {
  if (std::exchange(has_control_socket_, true)) return;
  http_->OpenControlSocket(parts_.config.metadata_dir());
}

std::string AdminServer::address() const {
  if (http_ == nullptr || http_->port() == 0) return "";
  const Result<HostPort> asked = ParseHostAndPort(parts_.address);
  return HostAndPort(asked ? asked->host : "", http_->port());
}

Status AdminServer::CheckSecurity(const ConfigMap& settings) const {
  for (const auto& rest : RegistryServers())
    GNEISS_RETURN_IF_ERROR(rest->security().Check(settings));
  return security_ == nullptr ? Status() : security_->Check(settings);
}

ListenerSecurity AdminServer::SecurityOf(Listener& listener) const {
  if (parts_.image() != nullptr) listener.RefreshSecurity();  // an idle one misses a renewal
  return listener.security();
}

TlsByListener AdminServer::Tls() const {
  TlsByListener tls;
  for (const auto& listener : parts_.listeners())
    tls[listener->config().name] = SecurityOf(*listener).tls;
  if (security_ != nullptr) tls.try_emplace(kHttpListener, security_->tls());
  for (const auto& rest : RegistryServers()) {
    if (auto context = rest->security().tls())
      tls.try_emplace(kRegistryListener, std::move(context));
  }
  return tls;
}

bool AdminServer::ListenersAuthenticate() const {
  return std::ranges::any_of(parts_.listeners(), [this](const auto& listener) {
    const ListenerSecurity security = SecurityOf(*listener);
    return security.demands_login() || security.refuses_clients;
  });
}

}  // namespace gneiss::server

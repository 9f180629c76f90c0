// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/proxy_server.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

#include <glog/logging.h>
#include <sys/resource.h>
#include <boost/asio/post.hpp>

#include "server/admin/metrics/process_metrics.h"
#include "server/admin/metrics/request_metrics.h"
#include "server/broker/part_options.h"
#include "server/config/properties.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::chrono::seconds kDrainMax{2};

// Each client takes two descriptors.
ConnectionQuotas ProxyQuotasOf(const BrokerConfig& settings) {
  constexpr rlim_t kReservedMax = 1024;
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  const rlim_t clients = (files.rlim_cur - std::min(files.rlim_cur / 8, kReservedMax)) / 2;
  ConnectionQuotas quotas = QuotasOf(settings);
  quotas.total =
      static_cast<std::int32_t>(std::min(clients, static_cast<rlim_t>(settings.max_connections)));
  return quotas;
}

// Those of --add_scram, at every start.
ScramAccounts AccountsOf(const BrokerConfig& settings) {
  return {.users = [&settings](const std::string& name,
                               ScramMechanism mechanism) -> std::optional<ScramCredential> {
    for (const ScramUser& user : settings.first_scram_users) {
      if (user.name == name && user.mechanism == mechanism) return user.credential;
    }
    return std::nullopt;
  }};
}

}  // namespace

Result<std::unique_ptr<ProxyServer>> ProxyServer::Start(ProxyOptions options) {
  GNEISS_ASSIGN_OR_RETURN(ProxyConfig config, ReadProxyConfig(options.config));
  std::unique_ptr<ProxyServer> self(new ProxyServer(std::move(options), std::move(config)));
  if (const std::string& path = self->config_.request_log; !path.empty()) {
    auto log = RequestLog::Open(path);
    if (!log)
      return WrongSetting(kRequestLogKey, path,
                          "it must be stdout or a writable file (" + log.error().detail + ")");
    self->log_ = std::move(*log);
    self->services_.log = self->log_.get();
  }
  for (const ListenerConfig& listen : self->settings_.listeners)
    GNEISS_RETURN_IF_ERROR(self->Open(listen));
  if (self->admin_.serves_tcp()) GNEISS_RETURN_IF_ERROR(self->admin_.Start(self->Sources()));
  for (const auto& listeners : self->listeners_) listeners->Start();
  for (const auto& loop : self->loops_) loop->base.loop.Start();
  self->is_serving_ = true;
  self->nodes_.Start();
  return self;
}

ProxyServer::ProxyServer(ProxyOptions options, ProxyConfig config)
    : settings_(std::move(options.config)),
      config_(std::move(config)),
      counts_(ProxyQuotasOf(settings_)),
      nodes_(NodeParts(!options.http_address.empty())),
      services_{.config = config_,
                .nodes = nodes_,
                .tasks = tasks_,
                .complaints = complaints_,
                .handshakes = handshakes_,
                .limits = LimitsOf(settings_),
                .accounts = AccountsOf(settings_),
                .failed_login_delay = settings_.failed_login_delay},
      admin_({.config = settings_,
              .security = security_,
              .listeners = [this] { return listeners(); },
              .image = [this] { return no_metadata_; },
              .address = options.http_address}) {
  while (loops_.size() < EventLoops(options.event_loops))
    loops_.push_back(std::make_unique<RelayLoop>("loop-" + std::to_string(loops_.size())));
}

ProxyServer::~ProxyServer() {
  admin_.Stop();
  nodes_.Stop();
  if (!is_serving_) return;
  asio::post(loops_.front()->base.loop.context(), [this] {
    for (const auto& listeners : listeners_) listeners->Close();
  });
  const auto for_each_connection = [this](void (*end)(RelayConnection&)) {
    for (const auto& loop : loops_) {
      asio::post(loop->base.loop.context(), [&loop, end] {
        loop->is_closing = true;
        for (RelayConnection* const connection : std::unordered_set(loop->connections))
          end(*connection);
      });
    }
  };
  for_each_connection([](RelayConnection& connection) { connection.Drain(); });
  tasks_.WaitForNone(kDrainMax);
  for_each_connection([](RelayConnection& connection) { connection.Close(CloseReason::kStop); });
  while (!tasks_.WaitForNone(limits::kStopTimeout))
    LOG(WARNING) << "proxy: waiting for connections to end";
  for (const auto& loop : loops_) loop->base.loop.Stop();
}

UpstreamNodes::Parts ProxyServer::NodeParts(bool serves_http) {
  const auto bind_ports = [this](BrokerId node) {
    for (const auto& listeners : listeners_) listeners->AddressOf(node, "");
  };
  const auto leads_to_self = [this](const BlockingClient& connection) {
    return std::ranges::any_of(listeners_,
                               [&](const auto& one) { return one->Accepts(connection); });
  };
  return {config_, bind_ports, leads_to_self, std::chrono::seconds(serves_http ? 2 : 30)};
}

Status ProxyServer::Open(ListenerConfig listen) {
  const bool passes_sasl = UsesSasl(listen.protocol) && !config_.has_own_users;
  if (passes_sasl)
    listen.protocol =
        UsesTls(listen.protocol) ? SecurityProtocol::kSsl : SecurityProtocol::kPlaintext;
  GNEISS_ASSIGN_OR_RETURN(ListenerOptions options,
                          security_.OptionsOf(listen, settings_.static_values));
  options.warns_if_open = false;
  GNEISS_ASSIGN_OR_RETURN(auto opened,
                          NodeListeners::Open({config_, std::move(options), passes_sasl,
                                               std::bind_front(&ProxyServer::Bind, this)}));
  const Listener& bootstrap = *opened->bootstrap();
  if (config_.upstream.has_credentials) {
    LOG(WARNING) << "proxy: "
                 << (bootstrap.security().demands_login() || passes_sasl ? "every user"
                                                                         : "whoever connects")
                 << " uses the proxy's credentials upstream listener=" << bootstrap.Uri();
  } else if (bootstrap.IsOpenToAnyone() && !passes_sasl &&
             config_.authentication != Authentication::kClients) {
    LOG(WARNING) << "proxy: other machines can reach upstream, and only upstream authenticates "
                    "them listener="
                 << bootstrap.Uri();
  }
  listeners_.push_back(std::move(opened));
  return {};
}

Result<std::shared_ptr<Listener>> ProxyServer::Bind(ListenerOptions options, NodeListeners& owner,
                                                    std::optional<BrokerId> node) {
  std::vector<LoopWithConnections*> bases;
  for (const auto& loop : loops_) bases.push_back(&loop->base);
  const auto serve = [this, &owner, node](AcceptedConnection accepted,
                                          LoopWithConnections& target) {
    RelayLoop& loop =
        **std::ranges::find(loops_, &target, [](const auto& one) { return &one->base; });
    asio::post(target.loop.context(),
               [connection = std::make_shared<RelayConnection>(
                    std::move(accepted), owner, node, loop, services_)] { connection->Start(); });
  };
  return Listener::Open(std::move(options), std::move(bases), counts_,
                        {.clock = Clock::System(),
                         .tasks = tasks_,
                         .complaints = complaints_,
                         .storage = [this]() -> StoragePool& { return handshakes_; },
                         .serve = serve});
}

std::vector<std::shared_ptr<Listener>> ProxyServer::listeners() const {
  std::vector<std::shared_ptr<Listener>> all;
  for (const auto& one : listeners_) all.push_back(one->bootstrap());
  return all;
}

PageSources ProxyServer::Sources() {
  const auto readiness = [this]() -> Readiness {
    const Status health = nodes_.health();
    return {.ready = health.has_value(),
            .text = health ? "ready\n" : "not ready\n" + health.error().detail + "\n"};
  };
  const auto refuse = [](const auto&...) {
    return Fail(Errc::kInvalidArgument, "A proxy stores nothing.");
  };
  return {.metrics = [this] { return MetricsText(); },
          .readiness = readiness,
          .snapshot = refuse,
          .flush = refuse};
}

std::string ProxyServer::MetricsText() const {
  std::vector<const LoopMetrics*> loops;
  std::uint64_t buffered = 0;
  for (const auto& loop : loops_) {
    loops.push_back(&loop->base.metrics);
    buffered += loop->buffered_bytes.value();
  }
  MetricFamilies out;
  AddProcessMetrics(out);
  AddRequestMetrics(loops, {}, out);
  AddSecurityMetrics(admin_.Tls(), out);
  out.Gauge("gneiss_proxy_upstream_up", "1 if a broker responded to the last check.")
      .Add({}, nodes_.health() ? 1.0 : 0.0);
  out.Gauge("gneiss_proxy_upstream_nodes", "Brokers that upstream has named.")
      .Add({}, nodes_.size());
  out.Counter("gneiss_proxy_connect_errors_total",
              "Failures to connect or authenticate to upstream.")
      .Add({}, nodes_.connect_errors());
  out.Gauge("gneiss_proxy_buffered_bytes", "Bytes that were read and not yet written.")
      .Add({}, buffered);
  out.Counter("gneiss_proxy_request_log_dropped_total",
              "Lines of the request log that were not written.")
      .Add({}, log_ != nullptr ? log_->dropped() : 0);
  return out.Text();
}

}  // namespace gneiss::server::proxy

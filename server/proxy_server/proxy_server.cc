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
#include "server/admin/metrics/queue_metrics.h"
#include "server/admin/metrics/request_metrics.h"
#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/broker/part_options.h"
#include "server/config/listener_settings.h"
#include "server/config/properties.h"
#include "server/proxy_server/fault_routes.h"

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

// With users of its own, a SASL_SSL listener follows a broker's rule.
void WarnOfIgnoredClientAuth(const ListenerSettings& settings) {
  constexpr char kKey[] = "ssl.client.auth";
  if (settings.FindOwn(kKey) || EqualsIgnoringCase(settings.Text(kKey), "none")) return;
  LOG(WARNING) << "ssl.client.auth does not apply to a SASL_SSL listener with the proxy's own "
                  "users; to ask for certificates there, set "
               << settings.OwnName(kKey);
}

}  // namespace

Status LoadFaultsFile(const ProxyConfig& config, FaultRules& rules) {
  const std::string& path = config.faults_file;
  if (path.empty()) return {};
  const Result<std::string> bytes = ReadFileBytes(path);
  if (!bytes) return WrongSetting(kFaultsFileKey, path, "the file cannot be read");
  const Status loaded = rules.Load(*bytes, FaultRules::Update::kReplace);
  if (!loaded) return WrongSetting(kFaultsFileKey, path, loaded.error().detail);
  return {};
}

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
  if (self->config_.injects_faults) GNEISS_RETURN_IF_ERROR(self->EnableFaults());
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
                .logins = queues_.logins(),
                .limits = LimitsOf(settings_),
                .accounts = AccountsOf(settings_),
                .failed_login_delay = settings_.failed_login_delay},
      admin_(AdminParts(options.http_address)) {
  while (loops_.size() < EventLoops(settings_, options.event_loops))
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
    return std::ranges::count_if(listeners_, [node](const auto& one) {
             return one->AddressOf(node, "").port == 0;
           }) == 0;
  };
  const auto leads_to_self = [this](const BlockingClient& connection) {
    return std::ranges::any_of(listeners_,
                               [&](const auto& one) { return one->Accepts(connection); });
  };
  return {config_, bind_ports, leads_to_self, serves_http,
          !std::ranges::all_of(settings_.listeners, UsesSasl, &ListenerConfig::protocol)};
}

AdminServer::Parts ProxyServer::AdminParts(std::string address) {
  AdminServer::Parts parts{
      .config = settings_,
      .security = security_,
      .listeners = [this] { return listeners(); },
      .image = [this] { return no_metadata_; },
      .address = std::move(address),
      .upstream_authenticates =
          config_.authentication == Authentication::kClients ||
          std::ranges::any_of(settings_.listeners, UsesSasl, &ListenerConfig::protocol)};
  if (config_.injects_faults)
    parts.add_guarded_routes = std::bind_front(&AddFaultRoutes, std::ref(faults_));
  return parts;
}

Status ProxyServer::EnableFaults() {
  GNEISS_RETURN_IF_ERROR(LoadFaultsFile(config_, faults_));
  LOG(WARNING) << "proxy: fault injection is on; use this proxy only for tests";
  services_.faults = &faults_;
  return {};
}

Status ProxyServer::Open(ListenerConfig listen) {
  const bool passes_sasl = PassesSasl(listen, config_);
  listen = AsServed(std::move(listen), config_);
  if (listen.protocol == SecurityProtocol::kSaslSsl)
    WarnOfIgnoredClientAuth(ListenerSettings(settings_.static_values, listen.name));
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
                         .security_files = queues_.security_files(),
                         .serve = serve});
}

std::vector<std::shared_ptr<Listener>> ProxyServer::listeners() const {
  std::vector<std::shared_ptr<Listener>> all;
  for (const auto& one : listeners_) all.push_back(one->bootstrap());
  return all;
}

PageSources ProxyServer::Sources() {
  const auto readiness = [this]() -> Readiness {
    const Status health = nodes_.readiness();
    return {.ready = health.has_value(),
            .text = health ? "ready\n" : "not ready\n" + health.error().detail + "\n"};
  };
  const auto refuse = [](const auto&...) {
    return Fail(Errc::kInvalidArgument, "A proxy stores nothing.");
  };
  return {.metrics = [this] { return MetricsText(); },
          .readiness = readiness,
          .snapshot = refuse,
          .flush = refuse,
          .has_topics = false};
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
  AddQueueMetrics(queues_.Stats(), out);
  AddSecurityMetrics(admin_.Tls(), out);
  out.Gauge("gneiss_proxy_upstream_up", "1 if a broker responded to the last check.")
      .Add({}, nodes_.health() ? 1.0 : 0.0);
  const auto nodes = nodes_.Reachability();
  auto&& node_up = out.Gauge("gneiss_proxy_node_up", "1 if clients can reach this broker.");
  for (const auto& [id, reachable] : nodes) {
    if (reachable) node_up.Add({{"node", std::to_string(id.value())}}, *reachable ? 1.0 : 0.0);
  }
  if (config_.injects_faults)
    out.Counter("gneiss_proxy_faults_total", "Faults that were injected.")
        .Add({}, faults_.injected());
  out.Gauge("gneiss_proxy_upstream_nodes", "Brokers that upstream has named.")
      .Add({}, nodes.size());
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

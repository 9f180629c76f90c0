// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/controller_server.h"

#include <algorithm>
#include <array>
#include <thread>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/post.hpp>

#include "engine/stores/descriptors.h"
#include "server/admin/metrics/process_metrics.h"
#include "server/admin/metrics/queue_metrics.h"
#include "server/admin/metrics/request_metrics.h"
#include "server/broker/bootstrap_access.h"
#include "server/broker/part_options.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/migration/broker_log.h"
#include "server/config/controller_config.h"
#include "server/config/listener_settings.h"
#include "server/config/log_dirs.h"
#include "server/config/properties.h"
#include "server/controller_server/controller_apis.h"
#include "server/controller_server/controller_metrics.h"
#include "server/metadata/metadata_recovery.h"
#include "server/net/client/peer_security.h"

namespace gneiss::server {
namespace {

// Room for the largest batch in a RaftExchange, even if socket.request.max.bytes is set lower.
constexpr std::size_t kControllerRequestBytesMin = 4 * kRaftBatchBytesMax;
// When all nodes stop at once, the brokers that are slowest need the quorum for this long at most.
constexpr std::chrono::seconds kControlledShutdownWaitMax{2};
constexpr std::chrono::milliseconds kControlledShutdownPoll{10};

ConnectionLimits ControllerLimitsOf(const BrokerConfig& config) {
  ConnectionLimits limits = LimitsOf(config);
  limits.request_bytes_max = std::max(limits.request_bytes_max, kControllerRequestBytesMin);
  return limits;
}

ConnectionQuotas ControllerQuotasOf(const BrokerConfig& config) {
  ConnectionQuotas quotas = QuotasOf(config);
  if (config.has_broker_role) {  // whose clients need most of the descriptors
    const int descriptors = engine::ShareDescriptors(engine::DescriptorLimit()).of_clients;
    quotas.total = std::min(quotas.total, descriptors / 4);
  }
  return quotas;
}

RaftOptions RaftOptionsOf(const BrokerConfig& config, const ControllerDirectory& directory) {
  const ControllerConfig& controller = *config.controller;
  const ListenerConfig& own = controller.advertised_listeners.front();
  RaftOptions options;
  options.node_id = config.node_id;
  options.address = {own.host, own.port};
  options.listener_name = own.name;
  options.voters = controller.voters;
  options.initial_directory_ids = controller.initial_directory_ids;
  options.bootstrap_servers = config.quorum->servers;
  options.joins_as_observer = controller.initial_voters == InitialVoters::kNone;
  options.auto_join = controller.auto_join;
  options.cluster_id = config.first_cluster_id;
  options.may_bootstrap =
      !directory.has_cluster_data && controller.initial_voters != InitialVoters::kNone;
  options.election_timeout = controller.election_timeout;
  options.snapshot_interval_bytes =
      std::min(options.snapshot_interval_bytes,
               static_cast<std::size_t>(config.metadata_log_max_record_bytes_between_snapshots));
  return options;
}

// The first batch of a cluster has the features and the first SCRAM users.
bool HasBootstrapRecords(const MetadataImage& image) {
  return image.FeatureLevel(kMetadataVersionFeature) > 0;
}

}  // namespace

Status CheckBootstrapFeatures(const ControllerConfig& controller) {
  const std::vector<Feature> supported = QuorumFeatures();
  for (const auto& [name, level] : controller.bootstrap_features) {
    const std::string text = name + "=" + std::to_string(level);
    const auto feature = std::ranges::find(supported, name, &Feature::name);
    if (feature == supported.end())
      return WrongSetting(kBootstrapFeaturesKey, text, "there is no such feature");
    if (level >= feature->min && level <= feature->max) continue;
    return WrongSetting(kBootstrapFeaturesKey, text,
                        "the level must be from " + std::to_string(feature->min) + " to " +
                            std::to_string(feature->max));
  }
  return {};
}

Status CheckNewVotersCanAuthenticate(const BrokerConfig& config) {
  if (!config.first_scram_users.empty() ||
      !TakeOnlyScramUsers({config.controller->listeners.front()}, config.static_values)) {
    return {};
  }
  return Fail(Errc::kInvalidArgument,
              "no node could authenticate: the controller listener requires SCRAM, and this "
              "controller has no users yet; add that of the nodes with "
              "--add_scram='SCRAM-SHA-256=[name=NAME,password=PASSWORD]'");
}

Result<std::unique_ptr<ControllerServer>> ControllerServer::Start(ControllerServerOptions options) {
  GNEISS_RETURN_IF_ERROR(engine::CheckDescriptors(1, engine::DescriptorLimit()));
  GNEISS_RETURN_IF_ERROR(CheckBootstrapFeatures(*options.config.controller));
  std::unique_ptr<ControllerServer> self(
      new ControllerServer(std::move(options.config), std::move(options.http_address)));
  GNEISS_RETURN_IF_ERROR(self->Bind());
  GNEISS_ASSIGN_OR_RETURN(self->directory_,
                          OpenControllerDirectory(self->config_, options.standalone_data));
  GNEISS_RETURN_IF_ERROR(self->OpenQuorum(std::move(options.on_failure)));
  if (!HasBootstrapRecords(*self->controller_->image()))
    GNEISS_RETURN_IF_ERROR(CheckNewVotersCanAuthenticate(self->config_));
  self->LoadBrokerCheckpoint();
  GNEISS_RETURN_IF_ERROR(self->Serve());
  return self;
}

ControllerServer::ControllerServer(BrokerConfig config, std::string http_address)
    : config_(std::move(config)),
      security_(config_, [this] { return controller_->image(); }),
      quotas_(QuotaWindowsOf(config_), Clock::System()),
      connection_counts_(ControllerQuotasOf(config_)),
      connection_services_{
          .server = *this,
          .clock = Clock::System(),
          .apis = ControllerApis(),
          .request_memory =
              std::make_shared<MemoryBudget>(ControllerLimitsOf(config_).request_bytes_max),
          .response_copy_memory = std::make_shared<MemoryBudget>(PlanOf(config_).answers),
          .complaints = complaints_,
          .tasks = tasks_,
          .limits = ControllerLimitsOf(config_),
          .work_loops = &work_loops_,
          .scram_accounts = Accounts(),
          .failed_login_delay = config_.failed_login_delay},
      loop_("controller-loop", ControllerApis()),
      work_loops_(tasks_, ControllerApis(), {.owner = "controller"}),
      listeners_({.loops = {&loop_},
                  .counts = connection_counts_,
                  .services = connection_services_,
                  .options = std::bind_front(&NodeSecurity::OptionsOf, &security_),
                  .binds_only_at_first = true}),
      admin_({.config = config_,
              .security = security_,
              .listeners = [this] { return listeners_.open(); },
              .image = [this] { return HasLoadedMetadata() ? controller_->image() : nullptr; },
              .address = std::move(http_address)}) {}

ControllerServer::~ControllerServer() {
  if (const Status stopped = Stop(); !stopped) LOG(ERROR) << stopped.error().detail;
}

ScramAccounts ControllerServer::Accounts() {
  ScramAccounts accounts = security_.Accounts();
  accounts.provisional_users = [this](const std::string& name, ScramMechanism mechanism) {
    return HasLoadedMetadata() ? std::nullopt
                               : startup_logins_.Find(*controller_->image(), name, mechanism);
  };
  return accounts;
}

Status ControllerServer::Bind() {
  ControllerConfig& own = *config_.controller;
  GNEISS_ASSIGN_OR_RETURN(const auto bound, listeners_.Bind(own.listeners, config_.static_values));
  listeners_.Become(own.listeners, config_.static_values);
  // Only this node's own addresses can have port 0.
  const auto fill_in = [&bound](std::uint16_t& port, std::size_t listener) {
    if (port == 0) port = bound[listener]->port();
  };
  for (std::size_t i = 0; i < bound.size(); ++i) fill_in(own.advertised_listeners[i].port, i);
  for (auto& [id, address] : own.voters) fill_in(address.port, 0);
  for (HostPort& address : config_.quorum->servers) fill_in(address.port, 0);
  return {};
}

Status ControllerServer::OpenQuorum(RaftService::FailureHandler on_failure) {
  const auto settings = [this] {
    return controller_ != nullptr ? security_.SettingsIn(*controller_->image())
                                  : security_.SettingsOfFile();
  };
  PeerOptions peers{.client_id = "raft-client-" + std::to_string(config_.node_id.value()),
                    .timeout = config_.controller->request_timeout};
  GNEISS_ASSIGN_OR_RETURN(peers.secure, ReadPeerSecurity(ControllerListenerOf(config_), settings));
  raft_ = std::make_unique<RaftService>(RaftOptionsOf(config_, directory_),
                                        engine::MakeQuorumStore(QuorumDirectoryOf(config_)), peers,
                                        on_failure);
  controller_ = std::make_unique<QuorumController>(
      config_, *raft_,
      QuorumController::Options{.advertised_listeners = config_.controller->advertised_listeners,
                                .to_controllers = peers});
  controller_->Subscribe(&NoteCredentialChanges);
  controller_->Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    if (&before.client_quotas() != &after.client_quotas()) quotas_.Set(after.client_quotas());
    if (!HasBootstrapRecords(after)) has_loaded_metadata_ = false;  // the store was set aside
    if (ChangesBrokerConfigs(before, after)) listeners_.RereadSecurity();
  });
  // Until the log is loaded, it may show ACLs that were deleted since.
  controller_->Subscribe(
      [this, on_failure](const MetadataImage&, const MetadataImage& after) mutable {
        const Status enforced = CheckAclsAreEnforced(config_, after);
        if (!enforced && on_failure && HasLoadedMetadata())
          std::exchange(on_failure, nullptr)(enforced.error());
      });
  return controller_->Start();
}

void ControllerServer::LoadBrokerCheckpoint() {
  if (!directory_.has_cluster_data) return;
  if (raft_->status().high_watermark > Offset(0)) return startup_logins_.NoteClusterData(nullptr);
  const Result<EncodedCheckpoint> read = ReadBrokerCheckpoint(config_);
  LOG_IF(ERROR, !read) << "a recovery cannot use this node's metadata checkpoint error="
                       << read.error().detail;
  broker_checkpoint_ = read.value_or(EncodedCheckpoint());
  SourceLog decoded;
  startup_logins_.NoteClusterData(AdoptCheckpoint(broker_checkpoint_, decoded) ? decoded.image
                                                                               : nullptr);
}

Status ControllerServer::Serve() {
  if (!config_.has_broker_role) {
    GNEISS_RETURN_IF_ERROR(admin_.Start(Sources()));
    admin_.OpenControlSocket();
  }
  GNEISS_RETURN_IF_ERROR(listeners_.Listen());
  serving_ = true;
  work_loops_.Start();
  loop_.connections.StartSweeping(loop_.loop.context(), connection_services_);
  loop_.loop.Start();
  listeners_.Start();
  return {};
}

std::string ControllerServer::cluster_id() const {
  const RaftStatus status = raft_->status();
  return status.cluster_id.empty() ? config_.first_cluster_id : status.cluster_id;
}

bool ControllerServer::HasLoadedMetadata() const {
  if (!HasBootstrapRecords(*controller_->image())) return false;
  if (!has_loaded_metadata_ && (controller_->is_active() || raft_->status().is_caught_up)) {
    has_loaded_metadata_ = true;
  }
  return has_loaded_metadata_;
}

bool ControllerServer::LacksQuorum() const {
  const RaftStatus status = raft_->status();
  return status.role != RaftRole::kOffline && status.leader.id < BrokerId(0);
}

Readiness ControllerServer::CheckReadiness() const {
  const RaftStatus status = raft_->status();
  if (!status.is_ready) {
    const std::string denial = HasLoadedMetadata() ? "" : startup_logins_.ExplainDenial();
    return {.ready = false, .text = "not ready\n" + status.waiting_for + "\n" + denial};
  }
  if (!HasLoadedMetadata()) return {.ready = false, .text = "not ready\nloading the metadata\n"};
  if (!IsInRecovery(*controller_->image())) return {.ready = true, .text = "ready\n"};
  return {.ready = true, .text = "ready\n" + std::string(kRecoveryNotice) + "\n"};
}

void ControllerServer::AddMetricsTo(MetricFamilies& out, TlsByListener& tls) const {
  AddRaftMetrics(raft_->status(), out);
  AddControllerMetrics(controller_->stats(), *controller_->image(), out);
  tls.merge(admin_.Tls());
}

std::vector<QueueStats> ControllerServer::Queues() const {
  std::vector<QueueStats> stats = queues_.Stats();
  work_loops_.AddStatsTo(stats);
  return stats;
}

std::string ControllerServer::MetricsText() const {
  MetricFamilies families;
  TlsByListener tls;
  AddProcessMetrics(families);
  AddRequestMetrics(std::array{&loop_.metrics}, work_loops_.metrics(), families);
  AddMetricsTo(families, tls);
  AddQueueMetrics(Queues(), families);
  AddSecurityMetrics(tls, families);
  return families.Text();
}

PageSources ControllerServer::Sources() {
  const auto refuse = [](const auto&...) {
    return Fail(Errc::kInvalidArgument, "This node is only a controller and has no partitions.");
  };
  return {.metrics = [this] { return MetricsText(); },
          .readiness = [this] { return CheckReadiness(); },
          .snapshot = refuse,
          .flush = refuse,
          .has_topics = false};
}

void ControllerServer::AwaitControlledShutdowns() const {
  const auto is_shutting_down = [this](const auto& entry) {
    return entry.first != config_.node_id && entry.second.in_controlled_shutdown &&
           !entry.second.fenced;
  };
  const TimePoint deadline = clock().Now() + kControlledShutdownWaitMax;
  while (clock().Now() < deadline && !LacksQuorum() &&
         std::ranges::any_of(controller_->image()->brokers(), is_shutting_down)) {
    std::this_thread::sleep_for(kControlledShutdownPoll);
  }
}

Status ControllerServer::Stop() {
  admin_.Stop();
  if (serving_) AwaitControlledShutdowns();
  if (controller_ != nullptr) controller_->Stop();  // the leadership transfer needs the listeners
  if (std::exchange(serving_, false)) {
    listeners_.Close();
    asio::post(loop_.loop.context(), [this] { loop_.connections.CloseAll(); });
    if (!tasks_.WaitForNone(limits::kStopTimeout)) {
      return Fail(Errc::kTimedOut, std::to_string(tasks_.count()) +
                                       " requests to the controller did not end in time");
    }
  }
  queues_.Join();
  work_loops_.Stop();
  loop_.loop.Stop();
  return {};
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/broker/broker_impl.h"

#include <glog/logging.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <thread>
#include <utility>

#include "engine/api/disk_health.h"
#include "engine/api/partition_places.h"
#include "engine/stores/descriptors.h"
#include "server/admin/metrics/cluster_metrics.h"
#include "server/admin/metrics/disk_scrape.h"
#include "server/admin/metrics/process_metrics.h"
#include "server/admin/metrics/queue_metrics.h"
#include "server/admin/metrics/security_metrics.h"
#include "server/admin/metrics/upstream_link_metrics.h"
#include "server/backup/backup_service.h"
#include "server/base/address_text.h"
#include "server/base/limits.h"
#include "server/base/loops/bulk_queue.h"
#include "server/broker/bootstrap_access.h"
#include "server/broker/cluster_readiness.h"
#include "server/broker/coordinator_handback.h"
#include "server/broker/coordinator_headroom.h"
#include "server/broker/data_at_start.h"
#include "server/broker/join/join_cluster.h"
#include "server/broker/join/leave_cluster.h"
#include "server/broker/log_start_lookup.h"
#include "server/broker/memory_plan.h"
#include "server/broker/part_options.h"
#include "server/broker/standalone_partitions.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/member/clean_stop.h"
#include "server/cluster/member/lost_placements.h"
#include "server/cluster/member/metadata_warnings.h"
#include "server/cluster/member/node_identity.h"
#include "server/cluster/member/peer_settings.h"
#include "server/config/broker_config_parser.h"
#include "server/config/effective_config.h"
#include "server/config/listener_config.h"
#include "server/config/log_dirs.h"
#include "server/config/open_listeners.h"
#include "server/config/replication_limits.h"
#include "server/config/tiering_rules.h"
#include "server/coordinator/runtime/state_memory.h"
#include "server/internal_client/internal_client.h"
#include "server/metadata/metadata_recovery.h"
#include "server/metadata/topic_link.h"
#include "server/net/dispatch/api_table.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/service/schemas_leader.h"
#include "server/remote/restore.h"
#include "server/remote/store_settings.h"
#include "server/remote/tiered_storage.h"
#include "server/replica/replication/replica_set.h"
#include "server/share/dead_letters/dead_letter_producer.h"
#include "server/share/lag/start_offsets.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/unlinked_cache.h"

namespace gneiss::server {
namespace {

std::vector<std::unique_ptr<LoopWithConnections>> MakeLoops(std::size_t count) {
  std::vector<std::unique_ptr<LoopWithConnections>> loops;
  for (std::size_t i = 0; i < count; ++i) {
    loops.push_back(
        std::make_unique<LoopWithConnections>("loop-" + std::to_string(i), ServedApis()));
  }
  return loops;
}

std::vector<LoopWithConnections*> Pointers(
    const std::vector<std::unique_ptr<LoopWithConnections>>& loops) {
  std::vector<LoopWithConnections*> pointers;
  for (const auto& loop : loops) pointers.push_back(loop.get());
  return pointers;
}

}  // namespace

Result<std::unique_ptr<BrokerImpl>> BrokerImpl::Start(BrokerOptions options) {
  // Before the first event loop, which could not tell what it lacks.
  GNEISS_RETURN_IF_ERROR(engine::CheckDescriptors(1, engine::DescriptorLimit()));
  GNEISS_ASSIGN_OR_RETURN(auto upstream_config, ReadUpstreamConfig(options.config.static_values));
  GNEISS_ASSIGN_OR_RETURN(auto registry_config, ReadRegistryConfig(options.config.static_values));
  if (upstream_config && !options.seed.path.empty()) {
    return Fail(Errc::kInvalidArgument, "--seed cannot be combined with an upstream cluster");
  }
  GNEISS_RETURN_IF_ERROR(seed::SeedMarker::DiscardUnfinished(AllDataDirectories(options.config)));
  GNEISS_ASSIGN_OR_RETURN(engine::FoundData found, RepairAndFindDataOf(options.config));
  if (!options.config.quorum && options.join_mode == JoinMode::kNone) {
    GNEISS_RETURN_IF_ERROR(CheckHasNoQuorumStore(options.config));
  }
  AddFirstUsers(options.config);
  GNEISS_ASSIGN_OR_RETURN(auto seeder, PrepareSeed(options.seed, options.config, found));
  std::unique_ptr<BrokerImpl> broker(new BrokerImpl(std::move(options), std::move(found)));
  broker->seeder_ = std::move(seeder);
  broker->lends_credentials_ = upstream_config && upstream_config->has_credentials;
  // The ports first: a second broker is refused before it touches the data. Unless there is some,
  // which may name other listeners: those that were set while a broker ran on it.
  const auto bound =
      broker->listeners_.Bind(broker->config_.listeners, broker->config_.static_values);
  if (bound) {
    broker->listeners_.Become(broker->config_.listeners, broker->config_.static_values);
  } else if (broker->listeners_are_final_ || broker->found_data_.is_new) {
    return std::unexpected(bound.error());
  }
  // It tells that the broker starts, which may take long after a crash.
  GNEISS_RETURN_IF_ERROR(broker->admin_.Start(broker->Sources()));
  const Status opened = broker->OpenData();
  if (!bound && broker->listeners().empty()) return std::unexpected(bound.error());
  GNEISS_RETURN_IF_ERROR(opened);
  if (upstream_config) broker->OpenUpstream(std::move(*upstream_config));
  broker->OpenRegistry(std::move(registry_config));
  broker->OpenMetrics();
  GNEISS_RETURN_IF_ERROR(broker->Serve());
  return broker;
}

BrokerImpl::BrokerImpl(BrokerOptions options, engine::FoundData found_data)
    : config_(std::move(options.config)),
      memory_plan_(PlanOf(config_)),
      found_data_(std::move(found_data)),
      colocated_(options.colocated_controller),
      listeners_are_final_(options.listeners_are_final),
      join_mode_(options.join_mode),
      restore_(std::move(options.restore)),
      waits_for_room_(options.waits_for_room),
      stores_min_(options.stores_min),
      complaints_(Clock::System()),
      security_(config_, [this] { return metadata_->image(); }),
      quotas_(QuotaWindowsOf(config_), Clock::System()),
      connection_counts_(QuotasOf(config_)),
      connection_services_{
          .server = *this,
          .clock = Clock::System(),
          .apis = ServedApis(),
          .request_memory = std::make_shared<MemoryBudget>(
              RequestMemory(config_, memory_plan_), ProcessMemory::Own(), config_.log_dirs.size()),
          .response_copy_memory = std::make_shared<MemoryBudget>(memory_plan_.answers / 2),
          .complaints = complaints_,
          .tasks = tasks_,
          .limits = LimitsOf(config_),
          .work_loops = &work_loops_,
          .scram_accounts = security_.Accounts(),
          .failed_login_delay = config_.failed_login_delay,
          .serves_peers_only = &serves_peers_only_,
          .pause_detector = &pause_detector_,
          .response_memory = std::make_shared<ResponseMemory>(memory_plan_.answers),
          .replica_request_memory =
              std::make_shared<MemoryBudget>(LimitsOf(config_).request_bytes_max)},
      loops_(MakeLoops(EventLoops(config_, options.event_loops))),
      work_loops_(tasks_, ServedApis(),
                  {.loops = std::max<std::size_t>(3, loops_.size() / 2),
                   .serves_replicas = config_.quorum.has_value(),
                   .memory = connection_services_.response_memory.get()}),
      listeners_({.loops = Pointers(loops_),
                  .counts = connection_counts_,
                  .services = connection_services_,
                  .options =
                      [this](const ListenerConfig& listen, const ConfigMap& settings) {
                        return security_.OptionsOf(listen, settings);
                      },
                  .binds_only_at_first = config_.quorum.has_value()}),
      admin_({.config = config_,
              .security = security_,
              .listeners = [this] { return listeners_.open(); },
              .image = [this] { return data_is_open_ ? metadata_->image() : nullptr; },
              .address = std::move(options.http_address),
              .broker = this,
              .lends_credentials = [this] { return lends_credentials_; }}) {}

BrokerImpl::~BrokerImpl() {
  if (const Status stopped = Stop(); !stopped) LOG(ERROR) << stopped.error().detail;
}

Status BrokerImpl::CheckSecurity(const std::vector<ListenerConfig>& listeners,
                                 const ConfigMap& own) const {
  const ConfigMap settings = security_.SettingsWith(*metadata_->image(), own);
  for (const ListenerConfig& listener : listeners) {
    GNEISS_RETURN_IF_ERROR(ReadListenerSecurity(listener, settings, security_.Fetcher()));
    GNEISS_RETURN_IF_ERROR(security_.CheckBrokersCanConnect(listener, settings));
  }
  GNEISS_RETURN_IF_ERROR(CheckListenersAreClosed(listeners, settings));
  if (config_.quorum) {  // outgoing connections
    BrokerConfig changed = config_;
    changed.static_values = settings;
    GNEISS_RETURN_IF_ERROR(ClusterNode::ToControllers(changed));
  }
  return admin_.CheckSecurity(settings);
}

Status BrokerImpl::CheckListenersAreClosed(std::vector<ListenerConfig> listeners,
                                           ConfigMap settings) const {
  BrokerConfig in_force = config_;
  in_force.listeners = std::move(listeners);
  in_force.static_values = std::move(settings);
  return CheckOpenListeners(in_force, UpstreamCredentials{lends_credentials_});
}

Status BrokerImpl::ApplyJoinMode() {
  if (join_mode_ == JoinMode::kNone) return {};
  const engine::EngineOptions engine = EngineOptionsOf(config_, memory_plan_);
  if (join_mode_ == JoinMode::kOutOfCluster) {
    if (restore_) GNEISS_RETURN_IF_ERROR(remote::CheckRestoreOfMember(config_, engine, *restore_));
    return LeaveCluster({.config = config_, .engine = engine});
  }
  GNEISS_ASSIGN_OR_RETURN(std::vector<ListenerConfig> open, OpenListeners());
  GNEISS_ASSIGN_OR_RETURN(PeerOptions controllers, ClusterNode::ToControllers(config_));
  GNEISS_ASSIGN_OR_RETURN(PeerOptions brokers, ClusterNode::ToBrokers(config_));
  return JoinCluster({.config = config_,
                      .engine = engine,
                      .listeners = std::move(open),
                      .controllers = std::move(controllers),
                      .brokers = std::move(brokers)});
}

Status BrokerImpl::OpenData() {
  GNEISS_RETURN_IF_ERROR(ApplyJoinMode());
  engine::EngineOptions options = EngineOptionsOf(config_, memory_plan_);
  options.segments.close_time_max = limits::kEngineCloseMax;
  if (stores_min_ > 0) options.stores_min = stores_min_;
  options.read_stall = std::bind_front(&WorkQueues::ReadStall, &queues_);
  if (waits_for_room_) options.on_wait_for_room = [this] { lacks_room_ = true; };
  if (restore_ && !config_.quorum)
    GNEISS_RETURN_IF_ERROR(remote::RestoreFromBucket(config_, options, *restore_));
  const auto clean_epoch = config_.quorum ? TakeCleanStop(config_.log_dirs) : std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(engine_, engine::Engine::Open(std::move(options)));
  lacks_room_ = false;
  GNEISS_RETURN_IF_ERROR(CheckIsNotBeingRestored(engine_->metadata_log()));
  // Again under the engine's lock: another process may have begun a seed meanwhile.
  if (seeder_ == nullptr)
    GNEISS_RETURN_IF_ERROR(seed::SeedMarker::CheckAbsent(AllDataDirectories(config_)));
  GNEISS_RETURN_IF_ERROR(config_.quorum ? JoinOthers(clean_epoch) : OpenOwnMetadata());
  const MetadataImagePtr image = metadata_->image();
  const BrokerConfig in_force = ResolveBrokerConfig(config_, *image);
  GNEISS_RETURN_IF_ERROR(CheckListenersAreClosed(in_force.listeners, security_.SettingsIn(*image)));
  GNEISS_RETURN_IF_ERROR(CheckAclsAreEnforced(in_force, *image));
  FollowDynamicConfig();
  WarnOfClusterConfigs(config_, MetadataImage(), *metadata_->image());
  metadata_->Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    deleted_names_.Follow(before, after);
    WarnOfClusterConfigs(config_, before, after);
  });
  GNEISS_RETURN_IF_ERROR(OpenPartitions());
  GNEISS_RETURN_IF_ERROR(HasTieredStorage(config_) ? OpenRemoteTier()
                                                   : remote::CheckBucketSettings(config_));
  LOG_IF(WARNING, remote_tier_ == nullptr && HasRemoteOwner(*metadata_->image()))
      << "tiered storage: this broker backs nothing up without "
         "remote.log.storage.system.enable=true";
  set_aside_ = std::make_unique<SetAsideService>(
      SetAsideService::Parts{.engine = *engine_,
                             .metadata = *metadata_,
                             .self = config_.node_id,
                             .config = config_,
                             .sender = std::bind_front(&LazySender::Get, &sender_)});
  key_indexer_ =
      std::make_unique<KeyIndexer>(config_.metadata_dir(), *engine_, *metadata_, *partitions_);
  OpenCoordinators();
  OpenSharePartitions();
  OpenDelays();
  PrepareLinkedTopics();
  if (remote_tier_ != nullptr)
    backup_ = std::make_unique<BackupService>(*this, *remote_tier_, *offsets_);
  telemetry_ = std::make_unique<ClientTelemetry>(
      *metadata_, Clock::System(), static_cast<std::size_t>(config_.telemetry_max_bytes),
      admin_.serves_tcp() ? ClientTelemetry::Offer::kAdvertised : ClientTelemetry::Offer::kSilent);
  return {};
}

Result<std::vector<ListenerConfig>> BrokerImpl::OpenListeners() const {
  std::vector<ListenerConfig> open;
  for (const auto& listener : listeners()) open.push_back(listener->config());
  if (open.empty()) return Fail(Errc::kInvalidArgument, "No listener could be opened.");
  return open;
}

// The file alone may be of no use any more: its key store was replaced, and is gone.
void BrokerImpl::ListenAsIn(const MetadataImage& image) {
  if (!listeners_.open().empty()) return;
  const std::vector<ListenerConfig> wanted = ResolveBrokerConfig(config_, image).listeners;
  const ConfigMap settings = security_.SettingsIn(image);
  // All of them or none, as with those of the file.
  if (const auto bound = listeners_.Bind(wanted, settings)) listeners_.Become(wanted, settings);
}

// The controllers are told of the listeners, and may want a login: until their metadata are here,
// those count that were kept when this broker was last among them.
Status BrokerImpl::JoinOthers(std::optional<std::int64_t> clean_epoch) {
  if (found_data_.is_new) GNEISS_RETURN_IF_ERROR(ExpectPeerSettings(engine_->metadata_log()));
  if (LacksDirectories(engine_->metadata_log(), config_.log_dirs)) clean_epoch.reset();
  clean_epoch = ConfirmCleanStop(config_.log_dirs, clean_epoch, engine_->Stats(0).stores);
  const auto replayed = ReplayLog(engine_->metadata_log());
  LOG_IF(WARNING, !replayed) << "cluster: dynamic configs are not available yet: "
                             << replayed.error().detail;
  const MetadataImagePtr kept =
      replayed ? replayed->image : std::make_shared<const MetadataImage>();
  ListenAsIn(*kept);
  GNEISS_ASSIGN_OR_RETURN(std::vector<ListenerConfig> open, OpenListeners());
  auto settings = [this, kept] {
    return security_.SettingsIn(data_is_open_ ? *metadata_->image() : *kept);
  };
  if (colocated_ != nullptr) AwaitQuorum();
  GNEISS_ASSIGN_OR_RETURN(cluster_, ClusterNode::Join({.config = config_,
                                                       .log = engine_->metadata_log(),
                                                       .queues = queues_,
                                                       .listeners = std::move(open),
                                                       .settings = std::move(settings),
                                                       .pause_detector = &pause_detector_,
                                                       .clean_epoch = clean_epoch}));
  metadata_ = &cluster_->member();
  controller_ = &cluster_->controller();
  GNEISS_RETURN_IF_ERROR(cluster_->FindBlankReplicas(*engine_, *kept));
  metadata_->Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    preserved_checkpoint_.Follow(engine_->metadata_log(), before, after);
  });
  return preserved_checkpoint_.Open(
      engine_->metadata_log(), *kept, *metadata_->image(),
      [this](const Uuid& topic) { return cluster_->member().IsRemoved(topic); });
}

// Without a time limit: if this node gave up, the others would lack its vote when they come.
void BrokerImpl::AwaitQuorum() {
  constexpr std::chrono::milliseconds kPollInterval{10};
  admin_.OpenControlSocket();
  while (colocated_->LacksQuorum()) std::this_thread::sleep_for(kPollInterval);
}

Status BrokerImpl::OpenOwnMetadata() {
  GNEISS_ASSIGN_OR_RETURN(local_, LocalController::Open(engine_->metadata_log(), config_));
  metadata_ = local_.get();
  controller_ = local_.get();
  if (listeners_are_final_) {
    GNEISS_RETURN_IF_ERROR(local_->ForgetOwnSettings(kListenerSettings));
  }
  const MetadataImagePtr image = local_->image();
  ListenAsIn(*image);
  return CheckBootstrapAccess(ResolveBrokerConfig(config_, *image), security_.SettingsIn(*image),
                              *image);
}

Status BrokerImpl::OpenPartitions() {
  if (cluster_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(RestorePlacements(*engine_, *metadata_->image(), config_.node_id,
                                             cluster_->member().directory_ids()));
    partitions_ = PartitionTable::Open(*engine_, *metadata_, config_, &cluster_->replication());
    GNEISS_ASSIGN_OR_RETURN(group_move_, GroupMove::Begin(*engine_));
    cluster_->DropLeft(*engine_);
    cluster_->Watch(*engine_, queues_, *partitions_);
    return {};
  }
  partitions_ = OpenStandalonePartitions(*engine_, *local_, config_);
  return {};
}

Status BrokerImpl::OpenRemoteTier() {
  const auto on_checked = [this] {  // a cluster's member looks after each fetch of the metadata
    if (local_ != nullptr) local_->Post([this] { partitions_->OpenDeferred(); });
  };
  const auto upload = [this](const auto& ids) { return backup_->UploadTransactions(ids); };
  const auto upload_topic = [this](const auto& topic) { return backup_->UploadTopic(topic); };
  GNEISS_ASSIGN_OR_RETURN(remote_tier_,
                          remote::OpenTieredStorage({.config = config_,
                                                     .cluster_id = cluster_id(),
                                                     .metadata_log = engine_->metadata_log(),
                                                     .metadata = *metadata_,
                                                     .controller = *controller_,
                                                     .partitions = *partitions_,
                                                     .on_checked = on_checked,
                                                     .upload_transactions = upload,
                                                     .upload_topic = upload_topic,
                                                     .cache_bytes = memory_plan_.downloads}));
  return {};
}

void BrokerImpl::OpenShareCoordinator(const std::function<void()>& shed_load) {
  share_coordinator_ = std::make_unique<ShareCoordinator>(
      ShareCoordinator::Parts{.config = config_,
                              .clock = Clock::System(),
                              .metadata = *metadata_,
                              .partitions = *partitions_,
                              .queues = queues_,
                              .timers = loops_.front()->loop.executor(),
                              .shed_load = shed_load});
  share_persister_ = std::make_unique<RoutingSharePersister>(RoutingSharePersister::Parts{
      .config = config_,
      .clock = Clock::System(),
      .metadata = *metadata_,
      .controller = *controller_,
      .coordinator = *share_coordinator_,
      .peers = cluster_ != nullptr ? &cluster_->share_state_peers() : nullptr,
      .tasks = tasks_,
      .loop = loops_.front()->loop.executor()});
}

void BrokerImpl::OpenCoordinators() {
  fetch_sessions_ = std::make_unique<FetchSessionCache>(
      static_cast<std::size_t>(std::max(0, config_.max_incremental_fetch_session_cache_slots)),
      Clock::System());
  producer_ids_ = std::make_unique<ProducerIdAllocator>(*controller_);
  headroom_.emplace(std::bind_front(CoordinatorHeadroom, std::cref(*metadata_)));
  SetStateBytesMax(CoordinatorMemoryOf(config_));
  const auto shed_load = MakeCoordinatorHandback(config_.node_id, *metadata_, *controller_, tasks_,
                                                 loops_.front()->loop.executor());
  OpenShareCoordinator(shed_load);
  const auto to_self = [this] {
    return InternalClient(dead_letter_sender_.Get(),
                          {.client_id = "gneiss-dead-letters", .is_broker = true})
        .ToSelf();
  };
  dead_letters_ = std::make_unique<DeadLetterQueue>(MakeDeadLetterProducer(
      {.config = config_,
       .metadata = *metadata_,
       .controller = *controller_,
       .partitions = *partitions_,
       .to_self = to_self,
       .peers = cluster_ != nullptr ? &cluster_->dead_letter_peers() : nullptr,
       .tasks = tasks_,
       .loop = loops_.front()->loop.executor()}));
  const auto resolve_share_starts =
      std::bind_front(ResolveLatestStarts,
                      ShareLagSources{*metadata_, *partitions_, *share_persister_, peer_calls()},
                      std::cref(config_));
  groups_ = std::make_unique<GroupCoordinator>(
      GroupCoordinator::Parts{.config = config_,
                              .clock = Clock::System(),
                              .metadata = *metadata_,
                              .partitions = *partitions_,
                              .queues = queues_,
                              .timers = loops_.front()->loop.executor(),
                              .share_persister = *share_persister_,
                              .resolve_share_starts = resolve_share_starts,
                              .shed_load = shed_load,
                              .find_log_starts = LogStartLookup({.metadata = *metadata_,
                                                                 .partitions = *partitions_,
                                                                 .persister = *share_persister_,
                                                                 .peers = peer_calls()})});
  TransactionMarkers::Parts markers{.metadata = *metadata_,
                                    .partitions = *partitions_,
                                    .clock = Clock::System(),
                                    .self = config_.node_id};
  TransactionCalls* const others = cluster_ != nullptr ? &cluster_->transaction_calls() : nullptr;
  if (others != nullptr) {
    markers.elsewhere = [others](BrokerId leader, const TransactionMarker& marker,
                                 const std::vector<TopicPartition>& partitions, auto done) {
      others->WriteMarkers(leader, marker, partitions, std::move(done));
    };
    markers.lacks_replicas = [](const Partition& partition) {
      // A stalled disk must not keep the marker from the next leader.
      return LacksReplicas(partition.replicas) || HasLeadershipEnded(partition.replicas);
    };
  }
  transaction_markers_ = std::make_unique<TransactionMarkers>(
      markers, [groups = groups_.get()](PartitionId partition, const TransactionMarker& marker) {
        groups->EndTransaction(partition, marker.producer_id,
                               marker.committed ? TransactionEnd::kCommit : TransactionEnd::kAbort);
      });
  transactions_ = std::make_unique<TransactionCoordinator>(
      TransactionCoordinator::Parts{.config = config_,
                                    .clock = Clock::System(),
                                    .metadata = *metadata_,
                                    .partitions = *partitions_,
                                    .markers = *transaction_markers_,
                                    .producer_ids = *producer_ids_,
                                    .queues = queues_,
                                    .tasks = tasks_,
                                    .loop = loops_.front()->loop.executor(),
                                    .others = others,
                                    .shed_load = shed_load});
}

void BrokerImpl::OpenSharePartitions() {
  const auto source_of = [this](const Partition& copy) -> CopySource* {
    const PartitionPtr now = partitions_->Find(copy.tp.topic, copy.tp.partition);
    const bool is_local = now != nullptr && !now->config->link.IsCopy();
    return upstream_ == nullptr || is_local ? nullptr : &upstream_->copies();
  };
  const auto status_if_unlinked = [this](const Partition& cache) -> std::optional<CopyStatus> {
    if (!IsUnlinkedCache(*this, cache)) return std::nullopt;
    return StatusOfUnlinkedCache(*this, cache);
  };
  share_partitions_ = std::make_unique<SharePartitionManager>(
      SharePartitionManager::Parts{.config = config_,
                                   .metadata = *metadata_,
                                   .partitions = *partitions_,
                                   .services = {.clock = Clock::System(),
                                                .persister = *share_persister_,
                                                .dead_letters = *dead_letters_,
                                                .queues = queues_,
                                                .loop = loops_.front()->loop.executor(),
                                                .source_of = source_of,
                                                .status_if_unlinked = status_if_unlinked}});
}

void BrokerImpl::PrepareLinkedTopics() {
  offsets_ = std::make_unique<BrokerOffsets>(
      BrokerOffsets::Parts{.config = config_,
                           .metadata = *metadata_,
                           .controller = *controller_,
                           .groups = *groups_,
                           .share_persister = *share_persister_,
                           .peers = peer_calls(),
                           .tasks = tasks_,
                           .loop = loops_.front()->loop.executor()});
  cursor_retention_ =
      std::make_unique<CursorRetention>(config_, *metadata_, *partitions_, *offsets_);
  // A promoted topic still has the producer ids of the cluster that it was copied from.
  const auto find_copies = [this](const MetadataImage& before, const MetadataImage& after) {
    for (const auto& [type, name] : ChangedConfigs(before, after)) {
      if (type == ConfigResourceType::kTopic && ReadTopicLink(after, name).IsOrWasCopy()) {
        producer_ids_->UseRandomIds();
      }
    }
  };
  find_copies(MetadataImage(), *metadata_->image());
  metadata_->Subscribe(find_copies);
}

void BrokerImpl::OpenUpstream(UpstreamConfig config) {
  producer_ids_->UseRandomIds();
  const bool has_users = std::ranges::any_of(
      listeners(), [](const auto& one) { return one->security().demands_login(); });
  const bool allows_all = !config_.authorizer.enabled || config_.authorizer.allow_without_acl;
  LOG_IF(WARNING, config.has_credentials && has_users && allows_all)
      << "upstream: every authenticated user can use this broker's upstream credentials; set "
         "authorizer.class.name without allow.everyone.if.no.acl.found, and add ACLs";
  upstream_ = std::make_unique<Upstream>(std::move(config), *this, *offsets_, peer_calls());
}

// Without a controller, only the fetches of the whole ISR show that none of it has been elected.
bool BrokerImpl::MayBeDeposed(const ReplicaSet& replicas) const {
  if (pause_detector_.IsRecent(PauseDetector::Now())) return true;
  if (cluster_->member().is_heard()) return false;
  const auto topic = metadata_->image()->FindTopic(replicas.topic_id());
  if (topic == nullptr) return true;
  const auto index = static_cast<std::size_t>(replicas.tp().partition.value());
  return std::ranges::any_of(topic->partitions[index].isr, [&](BrokerId id) {
    return id != config_.node_id && !replicas.Fetches(id, clock().Now());
  });
}

void BrokerImpl::OpenRegistry(RegistryConfig config) {
  schemas_leader_ =
      std::make_unique<SchemasLeader>(config.topic, *partitions_, Clock::System(),
                                      std::bind_front(&BrokerImpl::MayBeDeposed, this));
  if (!config.enabled) return;
  registry_ = std::make_unique<SchemaRegistry>(
      SchemasTopic::Parts{.config = std::move(config),
                          .broker = *this,
                          .peers = cluster_ != nullptr ? &cluster_->registry_peers() : nullptr});
  registry_->Start();
}

// After the seed, which may bring the topic, as may an upstream cluster. In a cluster the topic's
// leader may start later, so the broker does not wait.
void BrokerImpl::LoadRegistry() {
  if (upstream_ == nullptr) registry_->PrepareTopic();
  if (cluster_ != nullptr) return;
  const Status loaded = registry_->CatchUp();
  LOG_IF(WARNING, !loaded) << "schema registry: not loaded yet: " << loaded.error().detail;
}

// What was changed at run time before is in force from the start.
void BrokerImpl::FollowDynamicConfig() {
  auto apply = [this, listeners = config_.listeners](const MetadataImage& image) mutable {
    const BrokerConfig config = ResolveBrokerConfig(config_, image);
    connection_counts_.SetQuotas(QuotasOf(config));
    engine_->SetCleanerOptions(CleanerOptionsOf(
        config,
        ConfigDouble(BrokerSettingInForce(config_, image, "log.cleaner.io.buffer.load.factor"))));
    queues_.SetIoThreads(BrokerSettingIfGiven(config_, image, "num.io.threads")
                             .transform([](const std::string& text) {
                               return static_cast<std::size_t>(ConfigInteger(text));
                             }));
    engine::PartitionPlaces& places = engine_->places();
    places.SetCordoned(CordonedDirs(config_, image));
    places.SetMovePace({.bytes_per_second = MoveBytesPerSecond(config_, image)});
    if (cluster_ != nullptr) {
      cluster_->replication().SetLimits(ReplicationLimitsOf(config_, image));
    }
    listeners_.RereadSecurity();
    if (config.listeners == listeners) return;
    listeners = config.listeners;
    listeners_.Become(listeners, security_.SettingsIn(image));
  };
  apply(*metadata_->image());
  if (local_ != nullptr)
    local_->SetListenerBinder([this](const std::vector<ListenerConfig>& wanted,
                                     const ConfigMap& own) -> Result<std::shared_ptr<void>> {
      const ConfigMap settings = security_.SettingsWith(*metadata_->image(), own);
      GNEISS_RETURN_IF_ERROR(CheckSecurity(wanted, own));
      GNEISS_ASSIGN_OR_RETURN(ListenerSet::Listeners bound, listeners_.Bind(wanted, settings));
      return std::make_shared<ListenerSet::Listeners>(std::move(bound));
    });
  metadata_->Subscribe(&NoteCredentialChanges);
  quotas_.Set(metadata_->image()->client_quotas());
  metadata_->Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    if (&before.client_quotas() != &after.client_quotas()) quotas_.Set(after.client_quotas());
  });
  metadata_->Subscribe([apply](const MetadataImage& before, const MetadataImage& after) mutable {
    if (ChangesBrokerConfigs(before, after)) apply(after);
  });
}

PageSources BrokerImpl::Sources() {
  return {.metrics = [this] { return MetricsText(); },
          .readiness = [this] { return CheckReadiness(); },
          .snapshot = [this](const std::filesystem::path& to) -> Result<engine::SnapshotReport> {
            if (!data_is_open_) return Fail(Errc::kShuttingDown, "The broker is starting.");
            if (cluster_ != nullptr) cluster_->member().Checkpoint();
            return engine_->Snapshot(to);
          },
          .flush = [this]() -> Status {
            if (!data_is_open_) return Fail(Errc::kShuttingDown, "The broker is starting.");
            return engine_->FlushSegments();
          },
          .set_aside = [this](const HttpParameters& parameters) -> Result<std::string> {
            if (!listeners_are_open_) return Fail(Errc::kShuttingDown, "The broker is starting.");
            return set_aside_->Serve(parameters);
          }};
}

std::vector<QueueStats> BrokerImpl::Queues() const {
  std::vector<QueueStats> stats = queues_.Stats();
  work_loops_.AddStatsTo(stats);
  for (std::size_t i = 0; i < loops_.size(); ++i)
    stats.emplace_back(BulkQueue::Of(loops_[i]->loop.executor()).Stats()).owner =
        "loop-" + std::to_string(i);
  stats.push_back(connection_services_.response_memory->Stats());
  MemoryBudget& requests = *connection_services_.request_memory;
  stats.push_back(requests.waits().Stats("request_memory", clock().Now()));
  if (const auto& of_replicas = connection_services_.replica_request_memory)
    stats.push_back(of_replicas->waits().Stats("replica_request_memory", clock().Now()));
  // The backlogs count neither small requests nor the writes of followers and coordinators.
  std::vector<std::chrono::nanoseconds> stalls(config_.log_dirs.size());
  if (data_is_open_) stalls = engine::WriteStalls(*engine_);
  for (std::size_t dir = 0; dir < config_.log_dirs.size(); ++dir) {
    QueueStats& writes = stats.emplace_back(requests.backlogs().StatsOf(static_cast<int>(dir)));
    writes.owner = config_.log_dirs[dir];
    writes.stall_ns = std::max(writes.stall_ns, static_cast<std::uint64_t>(stalls.at(dir).count()));
  }
  if (data_is_open_ && remote_tier_ != nullptr) {
    const engine::DownloadWaits blocks = remote_tier_->Stats().downloads;
    stats.push_back({.name = "remote_read",
                     .waiting = blocks.waiting,
                     .oldest_wait_ns = blocks.oldest_ns,
                     .started = blocks.ended,
                     .wait_ns = blocks.ended_ns});
  }
  if (colocated_ != nullptr) std::ranges::move(colocated_->Queues(), std::back_inserter(stats));
  return stats;
}

std::string BrokerImpl::DiskMetricsText() const {
  const auto add = [this](MetricFamilies& out) {
    metrics_->AddFromDisksTo(out);
    set_aside_->AddMetricsTo(out);
  };
  const auto longest_stall = [this] {
    const std::chrono::nanoseconds queued(
        std::ranges::max(Queues(), {}, &QueueStats::stall_ns).stall_ns);
    return std::max(queued, std::ranges::max(engine::WriteStalls(*engine_)));
  };
  return ScrapeDisks(queues_.metrics(), add, longest_stall);
}

std::string BrokerImpl::MetricsText() const {
  MetricFamilies families;
  AddProcessMetrics(families);
  if (data_is_open_) {
    metrics_->AddTo(families);
    remote::AddTieredStorageMetrics(remote_tier_.get(), families);
    AddUpstreamMetrics(upstream_ != nullptr ? &upstream_->client() : nullptr, families);
    DiskStats disks = cluster_ != nullptr
                          ? cluster_->disks().stats()
                          : DiskStats{.damaged_replicas = scanner_.damaged_replicas()};
    disks.scanned_bytes = scanner_.scanned_bytes();
    disks.scans = scanner_.scans();
    disks.damaged_replicas += engine::DescribeOfflineLogs(*engine_).size();
    AddDiskMetrics(disks, families);
    ControllerContact contact;
    if (cluster_ != nullptr) {
      contact = {.is_fenced = !cluster_->member().is_serving(),
                 .is_connected = cluster_->member().is_heard()};
    }
    AddClusterMetrics(*metadata_->image(), config_.node_id, contact, families);
  }
  AddQueueMetrics(Queues(), families);
  TlsByListener tls = admin_.Tls();
  if (colocated_ != nullptr) colocated_->AddMetricsTo(families, tls);
  AddSecurityMetrics(tls, families);
  std::string text = families.Text();
  if (data_is_open_) text += DiskMetricsText() + telemetry_->MetricsText();
  return text;
}

Readiness BrokerImpl::CheckReadiness() const {
  if (lacks_room_) {
    return {.ready = false,
            .text = "not ready\nthe disk is full, startup is waiting for disk space\n"};
  }
  if (has_lost_metadata_log_) {
    return {.ready = false,
            .text =
                "not ready\nanother node has a metadata log of this cluster, which this node "
                "lacks: mount its data directory, or list the other voters, and restart\n"};
  }
  if (colocated_ != nullptr) {
    if (Readiness of_controller = colocated_->CheckReadiness(); !of_controller.ready)
      return of_controller;
  }
  if (!listeners_are_open_)
    return {.ready = false, .text = "not ready\nthe data is being opened\n"};
  if (cluster_ != nullptr && cluster_->disks().stats().hung_log_dirs == config_.log_dirs.size())
    return {.ready = false,
            .text = "not ready\na read, write or fsync hangs in each log directory\n"};
  Readiness readiness = ReadinessOf(*engine_, *groups_, *transactions_, connection_counts_);
  if (IsInRecovery(*metadata_->image())) readiness.text += std::string(kRecoveryNotice) + "\n";
  if (cluster_ == nullptr) return readiness;
  readiness = cluster_->AwaitReplicas(std::move(readiness));
  readiness.text += preserved_checkpoint_.Notice(config_.node_id);
  const ClusterMember& member = cluster_->member();
  return AmongOthers(std::move(readiness), *metadata_->image(), config_.node_id,
                     {.is_serving = member.is_serving(),
                      .is_heard = member.reaches_controller(),
                      .lacks_most = cluster_->lacks_most()},
                     std::bind_front(&LedPartitions::Fetches, &cluster_->replication().led()));
}

void BrokerImpl::OpenMetrics() {
  BrokerMetrics::Parts parts{
      .clock = Clock::System(),
      .engine = *engine_,
      .partitions = *partitions_,
      .groups = *groups_,
      .transactions = *transactions_,
      .share_partitions = share_partitions(),
      .share_lag = {*metadata_, *partitions_, share_persister(), peer_calls()},
      .config = config_,
      .dead_letters = *dead_letters_,
      .delays = *delays_,
      .fetch_memory = fetch_memory_,
      .fetch_sessions = *fetch_sessions_,
      .quotas = quotas_,
      .request_memory = *connection_services_.request_memory,
      .response_memory = *connection_services_.response_memory,
      .replication = cluster_ != nullptr ? &cluster_->replication() : nullptr,
      .loops = {},
      .work_loops = {}};
  for (const auto& loop : loops_) parts.loops.push_back({loop->loop.executor(), &loop->metrics});
  parts.work_loops = work_loops_.metrics();
  metrics_ = std::make_unique<BrokerMetrics>(std::move(parts));
  data_is_open_ = true;
  admin_.OpenControlSocket();
}

Status BrokerImpl::Serve() {
  serving_ = true;
  // Consumers that came back now would find no offsets of their groups.
  serves_peers_only_ = group_move_ != nullptr;
  share_coordinator_->Start();
  groups_->Start();
  transactions_->Start();
  cursor_retention_->Start();
  key_indexer_->Start();
  delays_->Start();
  scanner_.Start(config_, *engine_, *metadata_, *partitions_);
  idle_trim_ =
      std::make_unique<IdleTrim>(loops_.front()->loop.context(), tasks_, queues_.background());
  idle_trim_->Start();
  work_loops_.Start();
  for (const auto& loop : loops_) {
    loop->connections.StartSweeping(loop->loop.context(), connection_services_);
    loop->loop.Start();
  }
  // In a cluster other brokers have to hear of some of them, and may start later.
  const bool is_alone = cluster_ == nullptr;
  if (is_alone && !transactions_->WaitUntilSettled(limits::kTransactionSettleMax)) {
    LOG(WARNING) << "still writing markers of transactions that were decided before startup";
  }
  if (seeder_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(seeder_->Apply(*this, sender_.Get()));
    seeder_.reset();
  }
  if (registry_ != nullptr) {
    LoadRegistry();
    GNEISS_RETURN_IF_ERROR(admin_.StartRegistry(*registry_));
  }
  GNEISS_RETURN_IF_ERROR(listeners_.Listen());
  if (upstream_ != nullptr) upstream_->Start();
  listeners_.Start();
  if (cluster_ != nullptr) {
    pause_detector_.Start();
    cluster_->Start();
  }
  if (remote_tier_ != nullptr) remote_tier_->Start();
  if (group_move_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(group_move_->Finish({.metadata = *metadata_,
                                                .brokers = cluster_->peers(),
                                                .self = config_.node_id,
                                                .share_persister = share_persister_.get(),
                                                .partitions = partitions_.get()}));
    group_move_.reset();
    serves_peers_only_ = false;
  }
  if (admin_.has_console()) StartConsole();
  admin_.StartHistory(sender_);
  delays_->OnBrokerReady();
  listeners_are_open_ = true;
  return {};
}

std::unique_ptr<RequestSender> BrokerImpl::MakeSender(bool reaches_peers) {
  HostPort address;
  if (const ListenerSet::Listeners open = listeners(); !open.empty()) {
    address = {.host = open.front()->config().host, .port = open.front()->port()};
  }
  PeerCalls* const peers =
      reaches_peers && cluster_ != nullptr ? &cluster_->console_peers() : nullptr;
  return std::make_unique<RequestSender>(*this, tasks_, peers, std::move(address));
}

void BrokerImpl::StartConsole() {
  std::vector<const LoopMetrics*> metrics = work_loops_.metrics();
  for (const auto& loop : loops_) metrics.push_back(&loop->metrics);
  admin_.StartConsole(sender_.Get(), std::move(metrics));
}

void BrokerImpl::OpenDelays() {
  const auto route_to = [this](BrokerId leader, const std::string& target) {
    if (cluster_ != nullptr && leader != config_.node_id)
      return cluster_->timer_peers(target).To(leader);
    return InternalClient(dead_letter_sender_.Get(),
                          {.client_id = "gneiss-timers", .is_broker = true})
        .To(leader);
  };
  delays_ = std::make_unique<DelayService>(
      DelayService::Parts{*metadata_, *partitions_, key_indexer_->index(), route_to});
}

void BrokerImpl::CloseConnections() {
  listeners_.Close();
  asio::post(loops_.front()->loop.context(), [this] { idle_trim_->Stop(); });
  for (const auto& loop : loops_) {
    asio::post(loop->loop.context(), [&loop] { loop->connections.CloseAll(); });
  }
}

Status BrokerImpl::Stop() {
  if (registry_ != nullptr) registry_->Stop();
  sender_.Stop();
  if (engine_ != nullptr) engine_->EndSnapshots();  // or the next line waits for one
  admin_.Stop();                                    // it asks the engine
  Status stopped;
  if (std::exchange(serving_, false)) {
    delays_->Drain();
    const bool uploads = backup_ != nullptr && listeners_are_open_;
    if (uploads && cluster_ != nullptr) backup_->UploadBeforeStop(/*is_last=*/false);
    if (cluster_ != nullptr) cluster_->Leave(limits::kLeaveMax);
    CloseConnections();
    if (uploads) backup_->UploadBeforeStop(/*is_last=*/true);
    share_partitions_->Stop();
    dead_letter_sender_.Stop();
    dead_letters_->Stop();
    offsets_->Stop();
    cursor_retention_->Stop();
    key_indexer_->Stop();
    groups_->Stop();  // lets go of the requests that wait for a group
    transactions_->Stop();
    share_persister_->Stop();
    share_coordinator_->Stop();
    if (cluster_ != nullptr) cluster_->Stop();  // and of those that wait for other nodes
    delays_->Stop();
    if (upstream_ != nullptr) upstream_->Stop();
    if (!tasks_.WaitForNone(limits::kStopTimeout)) {
      stopped = Fail(Errc::kTimedOut, std::to_string(tasks_.count()) +
                                          " requests did not end in time; stopping without them");
    }
  }
  if (cluster_ != nullptr) cluster_->Stop();
  scanner_.Stop();
  if (registry_ != nullptr) registry_->Join();
  if (backup_ != nullptr) backup_->Stop();
  queues_.Join();  // a read may have outlived its request, and use the remote tier
  if (stopped) {   // or a request may still use them
    backup_.reset();
    remote_tier_.reset();
  }
  if (local_ != nullptr) local_->Stop();
  // Once: a second Close says nothing of what the first has failed to write.
  if (engine_ != nullptr && !std::exchange(is_closed_, true)) {
    if (Status closed = engine_->Close(); !closed && stopped) stopped = std::move(closed);
    if (cluster_ != nullptr && stopped) stopped = cluster_->NoteCleanStop();
  }
  work_loops_.Stop();
  for (const auto& loop : loops_) loop->loop.Stop();
  return stopped;
}

}  // namespace gneiss::server

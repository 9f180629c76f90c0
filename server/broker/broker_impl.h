// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/headroom_policy.h"
#include "engine/api/remote_tier.h"
#include "engine/stores/found_data.h"
#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/admin/metrics/broker_metrics.h"
#include "server/admin/pages.h"
#include "server/admin/telemetry/client_telemetry.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/loops/pause_detector.h"
#include "server/base/loops/work_queues.h"
#include "server/broker/admin_server.h"
#include "server/broker/cluster_node.h"
#include "server/broker/colocated_controller.h"
#include "server/broker/idle_trim.h"
#include "server/broker/join/group_move.h"
#include "server/broker/memory_plan.h"
#include "server/broker/node_security.h"
#include "server/cluster/controller/deleted_names.h"
#include "server/cluster/controller/local_controller.h"
#include "server/cluster/controller/producer_id_allocator.h"
#include "server/cluster/migration/preserved_checkpoint.h"
#include "server/config/broker_config.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/share/routing_share_persister.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/delay/delay_service.h"
#include "server/internal_client/lazy_sender.h"
#include "server/net/complaint_log.h"
#include "server/net/connection.h"
#include "server/net/connection_counts.h"
#include "server/net/dispatch/broker.h"
#include "server/net/listener_set.h"
#include "server/net/work_loops.h"
#include "server/quota/client_quotas.h"
#include "server/registry/service/registry_config.h"
#include "server/remote/restore.h"
#include "server/replica/disks/log_scanner.h"
#include "server/replica/fetch/fetch_memory_budget.h"
#include "server/replica/fetch/fetch_session_cache.h"
#include "server/replica/partitions/key_indexer.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/partitions/transaction_markers.h"
#include "server/seed/seeder.h"
#include "server/set_aside/set_aside_service.h"
#include "server/share/dead_letters/dead_letter_queue.h"
#include "server/share/share_partition_manager.h"
#include "server/upstream/offsets/broker_offsets.h"
#include "server/upstream/offsets/cursor_retention.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

// What becomes of the data before they are served.
enum class JoinMode : std::uint8_t { kNone, kIntoCluster, kOutOfCluster };

struct BrokerOptions {
  BrokerConfig config;
  int event_loops = 0;         // 0: by num.network.threads, or by the cores
  std::string http_address{};  // host:port; empty: no HTTP over TCP
  // The command line says what to listen on: what was set while a broker ran is forgotten.
  bool listeners_are_final = false;
  JoinMode join_mode = JoinMode::kNone;
  seed::SeedOptions seed{};                         // for a standalone broker
  std::optional<remote::RestoreOptions> restore{};  // first, from the bucket
  // The start waits on a full disk. Only for who can end the process meanwhile.
  bool waits_for_room = false;
  std::size_t stores_min = 0;                                 // 0: by the cores
  const ColocatedController* colocated_controller = nullptr;  // outlives the broker
};

// BrokerImpl is a broker: the engine, the network, and a controller of its own, or a place among
// the brokers of a cluster whose controllers are elsewhere. Threads: Start, Stop and the destructor
// the owner's; the accessors any.
class BrokerImpl final : public Broker {
 public:
  // Returns once everything is served. An error is one sentence for an operator.
  static Result<std::unique_ptr<BrokerImpl>> Start(BrokerOptions options);
  ~BrokerImpl() override;

  // Closes the connections, waits for what runs, and closes the engine. An error means that the
  // data is safe but the stop was not clean: end the process without destroying the broker.
  Status Stop();

  // A peer has followed a quorum of this standalone broker's cluster. Not ready until a restart.
  void NoteLostMetadataLog() { has_lost_metadata_log_ = true; }
  bool has_lost_metadata_log() const { return has_lost_metadata_log_; }

  ListenerSet::Listeners listeners() const { return listeners_.open(); }
  std::string http_address() const { return admin_.address(); }
  const std::string& registry_urls() const { return admin_.registry_urls(); }
  const engine::FoundData& found_data() const { return found_data_; }  // before the start

  const BrokerConfig& config() const override { return config_; }
  const std::string& cluster_id() const override {
    return cluster_ != nullptr ? cluster_->member().cluster_id() : local_->cluster_id();
  }
  Clock& clock() const override { return Clock::System(); }
  engine::Engine& engine() const override { return *engine_; }
  MetadataSource& metadata() const override { return *metadata_; }
  Controller& controller() const override { return *controller_; }
  DeletedNames& deleted_names() const override { return deleted_names_; }
  PartitionTable& partitions() const override { return *partitions_; }
  GroupCoordinator& groups() const override { return *groups_; }
  ShareCoordinator& share_coordinator() const override { return *share_coordinator_; }
  SharePartitionManager& share_partitions() const override { return *share_partitions_; }
  SharePersister& share_persister() const override { return *share_persister_; }
  TransactionCoordinator& transactions() const override { return *transactions_; }
  FetchMemoryBudget& fetch_memory() const override { return fetch_memory_; }
  FetchSessionCache& fetch_sessions() const override { return *fetch_sessions_; }
  ProducerIdAllocator& producer_ids() const override { return *producer_ids_; }
  ClientTelemetry& telemetry() const override { return *telemetry_; }
  WorkQueues& queues() const override { return queues_; }
  ClientQuotas& quotas() const override { return quotas_; }
  TransactionMarkers& transaction_markers() const override { return *transaction_markers_; }
  PeerCalls* peer_calls() const override {
    return cluster_ != nullptr ? &cluster_->peers() : nullptr;
  }
  Upstream* upstream() const override { return upstream_.get(); }
  BackupService* backup() const override { return backup_.get(); }
  KeyIndexer* key_indexer() const override { return key_indexer_.get(); }
  const DelayService* delays() const override { return delays_.get(); }
  SchemaRegistry* schema_registry() const override { return registry_.get(); }
  SchemasLeader* schemas_leader() const override { return schemas_leader_.get(); }
  Status CheckSecurity(const std::vector<ListenerConfig>& listeners,
                       const ConfigMap& own) const override;

 private:
  BrokerImpl(BrokerOptions options, engine::FoundData found_data);

  Status OpenData();
  Status CheckListenersAreClosed(std::vector<ListenerConfig> listeners, ConfigMap settings) const;
  Status ApplyJoinMode();
  // Those that other nodes of a cluster are told of: one at least.
  Result<std::vector<ListenerConfig>> OpenListeners() const;
  // Unless the settings of the file have opened some already.
  void ListenAsIn(const MetadataImage& image);
  Status OpenOwnMetadata();
  Status JoinOthers(std::optional<std::int64_t> clean_epoch);
  void AwaitQuorum();
  Status OpenPartitions();
  Status OpenRemoteTier();
  void OpenCoordinators();
  void OpenShareCoordinator(const std::function<void()>& shed_load);
  void OpenSharePartitions();
  void OpenDelays();
  // What linked topics need even in a start without an upstream cluster.
  void PrepareLinkedTopics();
  void OpenUpstream(UpstreamConfig config);
  bool MayBeDeposed(const ReplicaSet& replicas) const;
  void OpenRegistry(RegistryConfig config);
  void LoadRegistry();
  void FollowDynamicConfig();
  void OpenMetrics();
  Status Serve();
  std::unique_ptr<RequestSender> MakeSender(bool reaches_peers);
  void StartConsole();
  // What HTTP asks for, on its threads, from before the data is open until Stop.
  PageSources Sources();
  std::vector<QueueStats> Queues() const;
  std::string DiskMetricsText() const;
  std::string MetricsText() const;
  Readiness CheckReadiness() const;
  void CloseConnections();

  // In order of construction: what is above outlives what is below.
  std::unique_ptr<seed::Seeder> seeder_;  // null unless a seed is still to be applied
  const BrokerConfig config_;
  const MemoryPlan memory_plan_;
  const engine::FoundData found_data_;
  const ColocatedController* const colocated_;  // null unless this is a combined node
  bool lends_credentials_ = false;              // it authenticates to upstream for its clients
  const bool listeners_are_final_;
  const JoinMode join_mode_;
  const std::optional<remote::RestoreOptions> restore_;
  const bool waits_for_room_;
  const std::size_t stores_min_;
  std::atomic<bool> lacks_room_ = false;  // for the start
  std::atomic<bool> has_lost_metadata_log_ = false;
  PreservedCheckpoint preserved_checkpoint_;
  ComplaintLog complaints_;
  NodeSecurity security_;
  LiveTasks tasks_;
  mutable ClientQuotas quotas_;
  mutable DeletedNames deleted_names_{Clock::System()};
  mutable FetchMemoryBudget fetch_memory_{ProcessMemory::Own(), Clock::System()};
  ConnectionCounts connection_counts_;
  std::atomic<bool> serves_peers_only_ = false;
  PauseDetector pause_detector_;
  ConnectionServices connection_services_;
  // The loops' contexts outlive everything that may still post to them.
  std::vector<std::unique_ptr<LoopWithConnections>> loops_;
  WorkLoops work_loops_;
  std::unique_ptr<SetAsideService> set_aside_;
  LazySender sender_{[this] { return MakeSender(/*reaches_peers=*/true); }};  // has a loop too
  // Serves on during a controlled shutdown, as the share partitions do.
  LazySender dead_letter_sender_{[this] { return MakeSender(/*reaches_peers=*/false); }};
  mutable WorkQueues queues_{config_.log_dirs};
  std::unique_ptr<engine::Engine> engine_;
  std::unique_ptr<LocalController> local_;  // one of these two
  std::unique_ptr<ClusterNode> cluster_;
  MetadataSource* metadata_ = nullptr;  // its parts
  Controller* controller_ = nullptr;
  std::unique_ptr<PartitionTable> partitions_;
  std::unique_ptr<engine::RemoteTier> remote_tier_;  // null: off
  std::unique_ptr<KeyIndexer> key_indexer_;
  LogScanner scanner_;
  std::unique_ptr<DelayService> delays_;
  std::unique_ptr<FetchSessionCache> fetch_sessions_;
  std::unique_ptr<ProducerIdAllocator> producer_ids_;
  std::optional<engine::HeadroomPolicy> headroom_;
  std::unique_ptr<ShareCoordinator> share_coordinator_;
  std::unique_ptr<RoutingSharePersister> share_persister_;
  std::unique_ptr<GroupMove> group_move_;  // null: no groups are to come into the cluster
  std::unique_ptr<GroupCoordinator> groups_;
  std::unique_ptr<DeadLetterQueue> dead_letters_;
  std::unique_ptr<SharePartitionManager> share_partitions_;
  std::unique_ptr<TransactionMarkers> transaction_markers_;
  std::unique_ptr<TransactionCoordinator> transactions_;
  std::unique_ptr<BrokerOffsets> offsets_;
  std::unique_ptr<BackupService> backup_;  // with remote_tier_
  std::unique_ptr<CursorRetention> cursor_retention_;
  std::unique_ptr<Upstream> upstream_;  // null: none is configured
  std::unique_ptr<SchemasLeader> schemas_leader_;
  std::unique_ptr<SchemaRegistry> registry_;  // null: off
  std::unique_ptr<ClientTelemetry> telemetry_;
  std::unique_ptr<IdleTrim> idle_trim_;
  std::unique_ptr<BrokerMetrics> metrics_;
  std::atomic<bool> data_is_open_ = false;  // what is above may be asked
  std::atomic<bool> listeners_are_open_ = false;
  ListenerSet listeners_;
  AdminServer admin_;
  bool serving_ = false;
  bool is_closed_ = false;
};

}  // namespace gneiss::server

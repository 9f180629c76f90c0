// SPDX-License-Identifier: Apache-2.0
#include "server/broker/cluster_node.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "engine/api/disk_health.h"
#include "engine/api/partition_places.h"
#include "protocol/base/clock.h"
#include "server/base/loops/work_queues.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/member/clean_stop.h"
#include "server/cluster/member/peer_settings.h"
#include "server/cluster/member/stray_partitions.h"
#include "server/metadata/default_replication.h"
#include "server/net/client/peer_security.h"
#include "server/replica/health/replica_plan.h"

namespace gneiss::server {
namespace {

// A broker that the controllers keep fenced is of no use, but somebody may look into why.
constexpr std::chrono::seconds kServingMax{30};

// Names of connections begin as those of Java brokers do: logs and metrics of either kind show who
// speaks.
PeerOptions OptionsFor(const BrokerConfig& config, const std::string& purpose,
                       const SecureConnection& secure, const std::string& cluster_id = "") {
  return {.client_id = "broker-" + std::to_string(config.node_id.value()) + "-" + purpose,
          .secure = secure,
          .cluster_id = cluster_id};
}

std::deque<PeerCalls> TimerPeers(const PeerCalls::Parts& parts) {
  constexpr std::size_t kCount = 16;
  std::deque<PeerCalls> all;
  while (all.size() < kCount) all.emplace_back(parts);
  return all;
}

}  // namespace

Result<std::unique_ptr<ClusterNode>> ClusterNode::Join(const Parts& parts) {
  GNEISS_ASSIGN_OR_RETURN(const Ways ways, ReadWays(parts.config, parts.settings));
  GNEISS_ASSIGN_OR_RETURN(
      std::unique_ptr<ClusterMember> member,
      ClusterMember::Join({.config = parts.config,
                           .log = parts.log,
                           .listeners = parts.listeners,
                           .peers = OptionsFor(parts.config, "to-controller", ways.to_controllers),
                           .clean_epoch = parts.clean_epoch,
                           .pause_detector = parts.pause_detector,
                           .to_brokers = OptionsFor(parts.config, "cluster-id", ways.to_brokers)}));
  TakeCleanStop(parts.config.log_dirs);  // the registration has another epoch now
  const PeerOptions options =
      OptionsFor(parts.config, "peer-settings", ways.to_brokers, member->cluster_id());
  GNEISS_RETURN_IF_ERROR(AdoptPeerSettings(parts.config, *member->image(), parts.log,
                                           DescribeOverNetwork(parts.config, options)));
  return std::unique_ptr<ClusterNode>(new ClusterNode(parts, std::move(member), ways));
}

Result<PeerOptions> ClusterNode::ToControllers(const BrokerConfig& config) {
  const auto settings = [values = config.static_values] { return values; };
  GNEISS_ASSIGN_OR_RETURN(const Ways ways, ReadWays(config, settings));
  return OptionsFor(config, "to-controller", ways.to_controllers);
}

Result<PeerOptions> ClusterNode::ToBrokers(const BrokerConfig& config) {
  GNEISS_ASSIGN_OR_RETURN(const Ways ways,
                          ReadWays(config, [values = config.static_values] { return values; }));
  return OptionsFor(config, "cluster-id", ways.to_brokers);
}

Result<ClusterNode::Ways> ClusterNode::ReadWays(const BrokerConfig& config,
                                                const std::function<ConfigMap()>& settings) {
  Ways ways;
  GNEISS_ASSIGN_OR_RETURN(ways.to_controllers,
                          ReadPeerSecurity(ControllerListenerOf(config), settings));
  const auto own =
      std::ranges::find(config.listeners, config.inter_broker_listener, &ListenerConfig::name);
  if (own == config.listeners.end()) return ways;
  GNEISS_ASSIGN_OR_RETURN(
      ways.to_brokers,
      ReadPeerSecurity({own->name, own->protocol, "sasl.mechanism.inter.broker.protocol"},
                       settings));
  return ways;
}

ClusterNode::ClusterNode(const Parts& parts, std::unique_ptr<ClusterMember> member,
                         const Ways& ways)
    : config_(parts.config),
      member_(std::move(member)),
      disks_(config_, *member_,
             OptionsFor(config_, "refetch", ways.to_brokers, member_->cluster_id())),
      controller_({.quorum = member_->quorum(),
                   .options = OptionsFor(config_, "forwarding", ways.to_controllers),
                   .metadata = *member_,
                   .self = config_.node_id,
                   .broker_epoch = [this] { return member_->broker_epoch(); }}),
      peers_(
          {.metadata = *member_,
           .listener = config_.inter_broker_listener,
           .options = OptionsFor(config_, "transactions", ways.to_brokers, member_->cluster_id())}),
      marker_peers_({.metadata = *member_,
                     .listener = config_.inter_broker_listener,
                     .options = OptionsFor(config_, "transaction-markers", ways.to_brokers,
                                           member_->cluster_id())}),
      console_peers_(
          {.metadata = *member_,
           .listener = config_.inter_broker_listener,
           .options = OptionsFor(config_, "console", ways.to_brokers, member_->cluster_id())}),
      registry_peers_({.metadata = *member_,
                       .listener = config_.inter_broker_listener,
                       .options = OptionsFor(config_, "schema-registry", ways.to_brokers,
                                             member_->cluster_id())}),
      dead_letter_peers_(
          {.metadata = *member_,
           .listener = config_.inter_broker_listener,
           .options = OptionsFor(config_, "dead-letters", ways.to_brokers, member_->cluster_id())}),
      timer_peers_(TimerPeers(
          {.metadata = *member_,
           .listener = config_.inter_broker_listener,
           .options = OptionsFor(config_, "timers", ways.to_brokers, member_->cluster_id())})),
      share_state_peers_(
          {.metadata = *member_,
           .listener = config_.inter_broker_listener,
           .options = OptionsFor(config_, "share-state", ways.to_brokers, member_->cluster_id())}),
      transaction_calls_(peers_, marker_peers_, config_.transaction_wait_max),
      replication_(
          {.config = config_,
           .metadata = *member_,
           .quorum = member_->quorum(),
           .broker_epoch = [this] { return member_->broker_epoch(); },
           .distrusts_leader = std::bind_front(&ClusterMember::DistrustsLeader, member_.get()),
           .read_producers =
               [&queues = parts.queues](int log_dir, Worker::Task read) {
                 queues.log_dir(log_dir).producer_reads.Post(std::move(read), {"followers"});
               },
           .to_controllers = OptionsFor(config_, "in-sync-replicas", ways.to_controllers),
           .to_brokers = OptionsFor(config_, "fetcher", ways.to_brokers, member_->cluster_id())}),
      catch_up_(parts.log, config_.node_id),
      recovery_(
          {.config = config_,
           .metadata = *member_,
           .quorum = member_->quorum(),
           .catch_up = catch_up_,
           .to_controllers = OptionsFor(config_, "recovery", ways.to_controllers),
           .to_brokers = OptionsFor(config_, "recovery", ways.to_brokers, member_->cluster_id())}),
      log_ends_(
          member_->quorum(), OptionsFor(config_, "log-ends", ways.to_controllers), config_.node_id,
          [this] { return member_->broker_epoch(); }, catch_up_) {}

Status ClusterNode::FindBlankReplicas(const engine::Engine& engine, const MetadataImage& previous) {
  member_->Subscribe(
      [this](const MetadataImage&, const MetadataImage& after) { catch_up_.Follow(after); });
  return catch_up_.Begin(*member_->image(), previous, [&engine](const auto& replica) {
    using enum ReplicaCatchUp::Stored;
    const auto store = engine.StoreOf(replica.topic_id, replica.partition);
    if (!store) return kNothing;
    return store->health == engine::StoreHealth::kOffline ? kOffline : kOnline;
  });
}

Readiness ClusterNode::AwaitReplicas(Readiness readiness) {
  return AwaitCatchUp(std::move(readiness), *member_->image(), config_.node_id, catch_up_.pending(),
                      Clock::System().Now() - started_at_,
                      std::bind_front(&LedPartitions::Fetches, &replication_.led()));
}

void ClusterNode::DropLeft(engine::Engine& engine) {
  const std::set<Uuid> left_behind = TopicsLeftBehind(engine.metadata_log());
  const auto is_removed = [&](const Uuid& topic_id) {
    return member_->IsRemoved(topic_id) || left_behind.contains(topic_id);
  };
  const StrayPartitions strays({.log = engine.metadata_log(),
                                .image = member_->image(),
                                .self = config_.node_id,
                                .is_removed = is_removed,
                                .now = Clock::System().WallMs()},
                               engine.Unclaimed());
  lacks_most_ = strays.are_most();
  std::set<std::pair<Uuid, PartitionId>> kept;
  for (const auto& partition : engine.Unclaimed()) {
    if (!strays.IsStray(partition) || !strays.IsGone(partition)) continue;
    const auto entry = engine.SetAside(partition, engine::SetAsideReason::kStray);
    if (entry) continue;
    kept.emplace(partition.topic_id, partition.partition);
    LOG(WARNING) << "a stray partition stays in its store error=" << entry.error().detail;
  }
  engine.DropUnclaimed([&](const auto& partition) {
    return strays.IsGone(partition) && !kept.contains({partition.topic_id, partition.partition});
  });
}

void ClusterNode::Watch(engine::Engine& engine, const WorkQueues& queues,
                        PartitionTable& partitions) {
  disks_.Start(engine, queues, partitions);
  member_->Watch({.replica_of =
                      [this, &engine, &partitions](const TopicImage& topic, PartitionId id) {
                        return ReplicaOf(engine, partitions, topic, id);
                      },
                  .changes =
                      [this, &engine, &partitions] {
                        stores_.Look(engine.StoreHealths(), Clock::System().Now());
                        return stores_.changes() + disks_.changes() + recovery_.changes() +
                               engine.places().move_stats().finished + partitions.OpenDeferred();
                      },
                  .fail = [&engine] { return engine.FailedLogDirs(); }});
  log_ends_.Start(*member_, [&partitions](const std::string& topic, PartitionId id) {
    const PartitionPtr replica = partitions.FindReplica(topic, id);
    return replica == nullptr ? nullptr : replica->log;
  });
}

std::optional<DirectoryReports::LocalReplica> ClusterNode::ReplicaOf(
    const engine::Engine& engine, const PartitionTable& partitions, const TopicImage& topic,
    PartitionId id) const {
  if (recovery_.WithholdsDirectory(topic, id)) return DirectoryReports::LocalReplica();
  const PartitionPtr replica = partitions.FindReplica(topic.name, id);
  if (replica == nullptr) {
    if (!partitions.IsOffline(topic.name, id)) return std::nullopt;
    return DirectoryReports::LocalReplica{.fitness = StoreFitness::kFailed};
  }
  const auto store = engine.StoreOf(topic.id, id);
  const auto log_dir = static_cast<std::size_t>(replica->log->log_dir_index());
  StoreFitness fitness = store ? stores_.FitnessOf(store->number) : StoreFitness::kFit;
  if (fitness == StoreFitness::kFit) fitness = disks_.FitnessOf(log_dir);
  // A replica's first write waits until its placement is in the metadata store.
  if (fitness == StoreFitness::kFit && replica->log->offsets().log_end == Offset(0))
    fitness = disks_.FitnessOfMetadataDir();
  const engine::ReplicaHealth health = replica->log->health();
  const PartitionImage& partition = topic.partitions[static_cast<std::size_t>(id.value())];
  const ReplicaPlan plan = PlanForReplica(health, partition, config_.node_id, *replica->config);
  return DirectoryReports::LocalReplica{
      .log_dir = log_dir,
      .fitness = fitness,
      .is_damaged = plan.hands_over || disks_.HasDamagedCoordinator(*replica),
      .needs_replacement = plan.leaves_isr,
      .min_insync_replicas = static_cast<std::size_t>(MinIsrOf(*replica->config, partition)),
      .has_intact_peer = health.Has(engine::ReplicaMark::kProvenWrong)};
}

void ClusterNode::Start() {
  started_at_ = Clock::System().Now();
  controller_.Start();  // the last to follow the metadata: its answers say that all others know
  recovery_.Start();
  member_->Start();
  if (!member_->WaitUntilServing(kServingMax)) LOG(WARNING) << "the broker is still fenced";
}

void ClusterNode::Stop() {
  if (std::exchange(stopped_, true)) return;
  member_->Stop();  // first: whoever looks for a controller gives up
  recovery_.Stop();
  log_ends_.Stop();
  replication_.Stop();
  disks_.Stop();
  peers_.Stop();
  marker_peers_.Stop();
  dead_letter_peers_.Stop();
  for (PeerCalls& peers : timer_peers_) peers.Stop();
  share_state_peers_.Stop();
  controller_.Stop();
}

Status ClusterNode::NoteCleanStop() const {
  return server::NoteCleanStop(config_.log_dirs, member_->broker_epoch());
}

}  // namespace gneiss::server

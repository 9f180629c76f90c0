// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "engine/api/metadata_log.h"
#include "protocol/base/result.h"
#include "server/base/loops/pause_detector.h"
#include "server/broker/cluster_readiness.h"
#include "server/cluster/member/cluster_member.h"
#include "server/cluster/member/directory_reports.h"
#include "server/cluster/member/forwarding_controller.h"
#include "server/cluster/member/log_end_reporter.h"
#include "server/cluster/member/peer_calls.h"
#include "server/cluster/member/replica_catch_up.h"
#include "server/cluster/member/store_watch.h"
#include "server/cluster/member/unclean_recovery.h"
#include "server/config/broker_config.h"
#include "server/coordinator/transaction/transaction_calls.h"
#include "server/replica/disks/disk_monitor.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replication.h"

namespace gneiss::server {

// ClusterNode is what a broker has besides when it is one of several: a membership, whose metadata
// others decide about, ways to the controllers and to the other brokers, and copies of partitions.
// Threads: the accessors any, the rest the owner's.
class ClusterNode {
 public:
  // What it stands on; all of it outlives the node.
  struct Parts {
    const BrokerConfig& config;  // has a quorum
    engine::MetadataLog& log;    // keeps who this node is
    WorkQueues& queues;
    std::vector<ListenerConfig> listeners;    // those that are open, with their ports
    std::function<ConfigMap()> settings;      // the broker's, as of now; any thread
    PauseDetector* pause_detector = nullptr;  // hears when the metadata are new
    std::optional<std::int64_t> clean_epoch = std::nullopt;  // as in ClusterMember::Parts
  };

  // Returns when the metadata say that this broker is registered. It is fenced then. Errors are
  // sentences for an operator.
  static Result<std::unique_ptr<ClusterNode>> Join(const Parts& parts);
  // How it speaks to the controllers.
  static Result<PeerOptions> ToControllers(const BrokerConfig& config);
  static Result<PeerOptions> ToBrokers(const BrokerConfig& config);
  ~ClusterNode() { Stop(); }

  ClusterMember& member() { return *member_; }
  ForwardingController& controller() { return controller_; }
  Replication& replication() { return replication_; }
  TransactionCalls& transaction_calls() { return transaction_calls_; }
  const DiskMonitor& disks() const { return disks_; }
  PeerCalls& peers() { return peers_; }
  PeerCalls& console_peers() { return console_peers_; }
  PeerCalls& registry_peers() { return registry_peers_; }
  PeerCalls& dead_letter_peers() { return dead_letter_peers_; }
  PeerCalls& timer_peers(const std::string& target) {
    return timer_peers_[std::hash<std::string>()(target) % timer_peers_.size()];
  }
  PeerCalls& share_state_peers() { return share_state_peers_; }

  // Before partitions are opened. `previous`: the metadata that the last run has stored.
  Status FindBlankReplicas(const engine::Engine& engine, const MetadataImage& previous);
  // Makes it not ready until its replicas have caught up after the start. Any thread.
  Readiness AwaitReplicas(Readiness readiness);

  // Once the partitions that this broker has are open: what else is on its disks goes, if the
  // metadata say so.
  void DropLeft(engine::Engine& engine);
  bool lacks_most() const { return lacks_most_; }  // the metadata, of what is on the disks
  // The controllers hear in which log directories partitions lie, and which of these fail. Before
  // Start.
  void Watch(engine::Engine& engine, const WorkQueues& queues, PartitionTable& partitions);

  // Everybody follows the metadata by now, and clients are served: they may come.
  void Start();
  // Has the controllers move leadership to other brokers, which takes as long as they need to be up
  // to date, or `time_max`.
  void Leave(std::chrono::milliseconds time_max) { member_->Leave(time_max); }
  // Whoever waits for another node is told that this one stops. Its parts may be asked on.
  void Stop();

  // Once all data are on the disk: the next registration may say that nothing was lost.
  Status NoteCleanStop() const;

 private:
  // How connections to the others begin.
  struct Ways {
    SecureConnection to_controllers;
    SecureConnection to_brokers;
  };

  ClusterNode(const Parts& parts, std::unique_ptr<ClusterMember> member, const Ways& ways);
  static Result<Ways> ReadWays(const BrokerConfig& config,
                               const std::function<ConfigMap()>& settings);
  std::optional<DirectoryReports::LocalReplica> ReplicaOf(const engine::Engine& engine,
                                                          const PartitionTable& partitions,
                                                          const TopicImage& topic,
                                                          PartitionId id) const;

  const BrokerConfig& config_;
  StoreWatch stores_;  // of who compares directories
  const std::unique_ptr<ClusterMember> member_;
  DiskMonitor disks_;
  ForwardingController controller_;
  PeerCalls peers_;
  PeerCalls marker_peers_;             // of transaction_calls_
  PeerCalls console_peers_;            // separate, so that the console delays no transaction
  PeerCalls registry_peers_;           // of the Schema Registry, which stops them
  PeerCalls dead_letter_peers_;        // separate, since a Produce may wait long for replicas
  std::deque<PeerCalls> timer_peers_;  // several, so that a slow target delays few others
  PeerCalls share_state_peers_;        // busy with every acknowledgement
  TransactionCalls transaction_calls_;
  Replication replication_;
  ReplicaCatchUp catch_up_;
  UncleanRecovery recovery_;
  LogEndReporter log_ends_;
  TimePoint started_at_;  // set by Start
  bool stopped_ = false;
  bool lacks_most_ = false;  // set before Start
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "engine/api/metadata_log.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"
#include "server/base/loops/pause_detector.h"
#include "server/cluster/member/broker_lifecycle.h"
#include "server/cluster/member/directory_reports.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/cluster/member/peer_directories.h"
#include "server/cluster/member/quorum_follower.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/active_controller.h"

namespace gneiss::server {

// ClusterMember makes this broker a member of a cluster: it finds the quorum of controllers,
// registers, follows their metadata log, and lives there until it leaves. It is to such a broker
// what LocalController is to one that runs alone, except that others decide.
//
// Changes are applied on a thread of its own, so subscribers may take their time. Another one keeps
// the metadata on the disk, which may be slow just when leadership has to move.
// Threads: any, except Join, Subscribe, Start and Stop, which come in this order.
class ClusterMember final : public MetadataSource {
 public:
  struct Parts {
    const BrokerConfig& config;             // has a quorum
    engine::MetadataLog& log;               // keeps who this node is; no records
    std::vector<ListenerConfig> listeners;  // those that are open, with their ports
    PeerOptions peers{};                    // how controllers are spoken to
    // The epoch of the last registration, if it is certain that no record was lost since. Without
    // it the controllers take this broker out of all in-sync replicas.
    std::optional<std::int64_t> clean_epoch = std::nullopt;
    PauseDetector* pause_detector = nullptr;  // hears when the metadata are new
    // For a broker whose data are on their way into the cluster: says whether they may come, before
    // the controllers hear of it. Without it the data directory must be this node's, or new. Errors
    // are sentences for an operator.
    std::function<Status(const std::string& cluster_id, const MetadataImage& image)> admit =
        nullptr;
    PeerOptions to_brokers{};  // for the cluster id, where the controllers do not report it
  };

  // Finds the quorum, registers this broker and reads the metadata up to its registration. Blocks,
  // for initial.broker.registration.timeout.ms at most where it waits for others. The broker is
  // fenced then. What `parts` refer to outlives the member. Errors are sentences for an operator.
  static Result<std::unique_ptr<ClusterMember>> Join(Parts parts);
  ~ClusterMember() override;  // as Stop
  ClusterMember(const ClusterMember&) = delete;
  ClusterMember& operator=(const ClusterMember&) = delete;

  const std::string& cluster_id() const { return cluster_id_; }
  std::int64_t broker_epoch() const { return lifecycle_->epoch(); }          // of the registration
  const std::vector<Uuid>& directory_ids() const { return directory_ids_; }  // as log.dirs
  ActiveController& quorum() { return quorum_; }

  // Whether this follower must keep committed records that its leader lacks: a replica has come
  // back with another disk, and nobody has accepted a loss. That need not be the present leader,
  // which may have truncated its own log for it.
  bool DistrustsLeader(const TopicPartition& tp) const;

  // Whether the metadata that were read before Start tell of the removal of this topic.
  bool IsRemoved(const Uuid& topic_id) const { return removed_topics_.contains(topic_id); }

  MetadataImagePtr image() const override EXCLUDES(image_mutex_);
  bool MayBeStale() const override;
  std::function<bool()> AwaitConfirmation() const override;
  void Subscribe(Subscriber subscriber) override { subscribers_.push_back(std::move(subscriber)); }
  // What is known of the log directories. Threads: any, until Stop has returned.
  struct Directories {
    DirectoryReports::ReplicaOf replica_of;
    // Rises when a partition has gone to another one, or its store is fit for more or less.
    std::function<std::uint64_t()> changes;
    std::function<std::vector<bool>()> fail;  // by log.dirs: whether it cannot be used at all
  };
  // Before Start.
  void Watch(Directories directories) EXCLUDES(image_mutex_);

  // Subscribers are complete, and what image() has is applied: changes are applied from now on, and
  // the controllers are asked to let this broker serve.
  void Start();
  // Whether the controllers let clients and leadership come.
  bool is_serving() const { return lifecycle_->is_serving(); }
  bool is_heard() const { return lifecycle_->is_heard(); }  // by a controller
  bool reaches_controller() const { return lifecycle_->reaches_controller(); }
  // Also until the metadata say so: a heartbeat's response can overtake the record, and clients
  // would find no broker here.
  bool WaitUntilServing(std::chrono::milliseconds time_max) EXCLUDES(image_mutex_);
  // Asks to be fenced if one change of the metadata has been in progress for so long, until it is
  // applied. A broker that is blocked there by its disk cannot hand over single partitions.
  void FenceIfBlocked(std::chrono::nanoseconds time_max) EXCLUDES(publishing_mutex_);

  // A controlled shutdown: leadership moves away, which is applied as any change. Blocks until the
  // controllers are content, or for `time_max`.
  void Leave(std::chrono::milliseconds time_max) { lifecycle_->Leave(time_max); }
  // Brings the metadata checkpoint in the data directory up to date. Blocks.
  void Checkpoint() EXCLUDES(kept_mutex_);
  void Stop();

 private:
  enum class Trouble : std::uint8_t { kNone, kSilence, kUnreadable };

  explicit ClusterMember(Parts parts);

  Status FindQuorum();
  Status RefuseForeignCluster(const std::string& theirs) const;
  Status AskBrokersForClusterId();
  // Polls until the image has all that is committed, and what is at `offset`.
  Status ReadUpTo(Offset offset);
  Status Register();
  BrokerLifecycle::LastRun FindLastRun() const;
  BrokerLifecycle::Report ReportForHeartbeat() const;
  void Run();         // the thread that applies metadata
  void KeepImages();  // that which writes them down
  void Publish(const MetadataImagePtr& after);
  // Where partitions lie of which the metadata have changed, or that have moved.
  void ReportPlaces(const MetadataImage& before, const MetadataImage& after);
  std::vector<Uuid> IdsOf(const std::vector<bool>& marked) const;  // of log directories
  void SetPublishing(std::optional<TimePoint> since) EXCLUDES(publishing_mutex_);
  void NoteNews();
  void NoteTrouble(const Error& error);

  const Parts parts_;
  const QuorumConfig& config_;
  ActiveController quorum_;
  QuorumFollower follower_;
  std::string cluster_id_;
  std::vector<Uuid> directory_ids_;
  std::unique_ptr<BrokerLifecycle> lifecycle_;
  std::unique_ptr<DirectoryReports> directory_reports_;
  std::unordered_set<Uuid> removed_topics_;  // complete before Start, as are the subscribers
  std::vector<Subscriber> subscribers_;
  PeerDirectories peer_directories_;
  Mutex kept_mutex_;
  MetadataCheckpoint kept_ GUARDED_BY(kept_mutex_);
  Trouble trouble_ = Trouble::kNone;    // of the applying thread
  std::string why_unreadable_;          // likewise
  std::uint64_t reported_changes_ = 0;  // likewise

  mutable Mutex image_mutex_;
  std::shared_ptr<const Directories> directories_ GUARDED_BY(image_mutex_);  // set before Start
  MetadataImagePtr image_ GUARDED_BY(image_mutex_);
  Offset applied_ GUARDED_BY(image_mutex_){-1};        // all subscribers have acted on it
  bool is_unfenced_ GUARDED_BY(image_mutex_) = false;  // as of applied_
  CondVar has_applied_;
  // Set when a metadata fetch has been applied, counting from when it was sent.
  std::atomic<PauseDetector::Time> fresh_until_ = PauseDetector::Time(0);

  Mutex publishing_mutex_;
  std::optional<TimePoint> publishing_since_ GUARDED_BY(publishing_mutex_);
  bool is_blocked_ GUARDED_BY(publishing_mutex_) = false;
  Worker worker_{"metadata"};
  Worker keeper_{"kept-metadata"};
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/cluster/member/replica_catch_up.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/recovery_plan.h"
#include "server/net/client/controller_channel.h"

namespace gneiss::server {

// Gneiss controllers do it themselves, from what LogEndReporter tells them.
bool ControllersElectLongestLog(const MetadataImage& image, const PartitionImage& partition);

// UncleanRecovery keeps a replica whose log directory was replaced, by an empty disk or a snapshot,
// from leading while another replica has more records
// (docs/decisions/0024-a-replaced-disk-does-not-lead.md).
//
// Such a replica withholds its new directory from the controllers until it is in the ISR. If they
// wait for it as the last leader, it asks all replicas for their log ends and has the longest log
// elected. A broker without such replicas starts no thread.
// Threads: any, except Start and Stop.
class UncleanRecovery {
 public:
  // All of it outlives this object.
  struct Parts {
    const BrokerConfig& config;
    MetadataSource& metadata;
    ActiveController& quorum;
    const ReplicaCatchUp& catch_up;
    PeerOptions to_controllers{};
    PeerOptions to_brokers{};
  };
  explicit UncleanRecovery(Parts parts);
  ~UncleanRecovery() { Stop(); }

  void Start();
  void Stop() EXCLUDES(mutex_);

  // Whether this broker must not yet report the directory of its replica.
  bool WithholdsDirectory(const TopicImage& topic, PartitionId id) const EXCLUDES(mutex_);
  // Rises when that has changed although the metadata have not.
  std::uint64_t changes() const { return changes_; }

 private:
  struct Offline {
    TopicPartition tp;
    Uuid topic_id;
    const PartitionImage* state = nullptr;
    bool allows_unclean = false;
    // So many replicas may have lost their directory, and another one still has all committed
    // records.
    std::int32_t dispensable = 0;
    std::vector<ReplicaLogEnd> logs{};
    BrokerId longest{-1};
  };
  using Offlines = std::vector<Offline>;
  enum class Order : std::uint8_t { kLongestFirst, kOriginal };

  void Run() EXCLUDES(mutex_);
  bool HasReplacedReplicas(const MetadataImage& image) const;
  Offlines FindOffline(const MetadataImage& image) const;
  void Recover(const MetadataImage& image) EXCLUDES(mutex_);
  Status AddLogEnds(const MetadataImage& image, BrokerId broker, Offlines& offlines) const;
  Status Elect(const Offlines& offlines);
  Status ElectFirstReplicas(const Offlines& offlines);
  Status Reorder(const Offlines& offlines, Order order);

  const Parts parts_;
  const BrokerId self_;
  ControllerChannel channel_;
  std::atomic<std::uint64_t> changes_ = 0;
  mutable Mutex mutex_;
  // Where this broker has the longest log after all, and in which leader epoch that was found.
  std::map<std::pair<Uuid, PartitionId>, LeaderEpoch> longest_here_ GUARDED_BY(mutex_);
  Worker worker_{"recovery"};
};

}  // namespace gneiss::server

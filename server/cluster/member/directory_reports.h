// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "server/cluster/member/store_watch.h"
#include "server/metadata/metadata_image.h"
#include "server/net/client/active_controller.h"
#include "server/net/client/controller_channel.h"

namespace gneiss::server {

// DirectoryReports tells the controllers in which log directory of this broker a replica lies,
// where the metadata say otherwise: it was never told, as for new partitions of a broker with
// several, or the partition has moved. They need it to know whom a failed directory concerns
// (KIP-858).
//
// By the same way it hands partitions over whose store takes no records while all others go on:
// a replica in a directory that is lost leaves those in sync and does not lead. Where nobody else
// could lead the partition stays, for its records can still be read.
// Threads: any, one at a time.
class DirectoryReports {
 public:
  // What this broker has of a replica.
  struct LocalReplica {
    std::optional<std::size_t> log_dir{};  // its place in log.dirs; none: it cannot be read either
    StoreFitness fitness = StoreFitness::kFit;
    bool is_damaged = false;         // see ReplicaPlan::hands_over
    bool needs_replacement = false;  // see ReplicaPlan::leaves_isr
    std::size_t min_insync_replicas = 1;
    bool has_intact_peer = false;  // another replica was verified
  };
  // None: it is not there. Called on the thread that calls Compare.
  using ReplicaOf =
      std::function<std::optional<LocalReplica>(const TopicImage& topic, PartitionId)>;

  // `directories`: their ids, in the order of log.dirs. `epoch`: of the registration. `quorum` and
  // what `epoch` uses outlive it.
  DirectoryReports(ActiveController& quorum, PeerOptions options, BrokerId self,
                   std::vector<Uuid> directories, std::function<std::int64_t()> epoch);
  ~DirectoryReports();  // as Stop
  DirectoryReports(const DirectoryReports&) = delete;
  DirectoryReports& operator=(const DirectoryReports&) = delete;

  // Looks at this broker's replicas in what has changed, and reports those that differ soon.
  void Compare(const MetadataImage& before, const MetadataImage& after, const ReplicaOf& replica_of,
               TimePoint now) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  using Replica = std::pair<Uuid, PartitionId>;  // topic id, partition
  using Places = std::map<Replica, Uuid>;        // the directory in which it lies
  // Some partitions, for the log.
  struct Some {
    std::size_t count = 0;
    std::string first;

    void Add(const TopicImage& topic, PartitionId partition);
  };
  // What a comparison finds.
  struct Found {
    Places differing;
    std::vector<Replica> right;
    Some handed_over, kept;
  };

  void Judge(const TopicImage& topic, PartitionId id, const LocalReplica& local, TimePoint now,
             Found& found);
  bool LeavesIsr(const Replica& replica, const PartitionImage& partition, const LocalReplica& local,
                 TimePoint now);
  void Log(const Found& found, bool is_of_all);
  void Run();
  protocol::AssignReplicasToDirsRequest MakeRequest(const Places& places) const;
  bool Send(const Places& places);  // false: it has to be said again

  const BrokerId self_;
  const std::vector<Uuid> directories_;
  const std::function<std::int64_t()> epoch_;
  // Of who compares.
  std::map<Replica, TimePoint> leaving_since_;
  std::map<Replica, TimePoint> handed_over_at_;
  std::size_t kept_ = 0;  // as the log says

  ControllerChannel channel_;
  Mutex mutex_;
  Places to_report_ GUARDED_BY(mutex_);
  Places on_the_way_ GUARDED_BY(mutex_);  // told again if that fails, unless it is right by then
  Worker worker_{"directories"};          // last: it uses all of the above
};

}  // namespace gneiss::server

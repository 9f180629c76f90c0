// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/metadata/metadata_image.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replica_fetcher.h"

namespace gneiss::server {

// How far the partitions are that follow one leader.
struct FollowedLeader {
  BrokerId leader{-1};
  bool connected = false;
  bool ships = false;             // by FetchWriteBatches, not by Fetch
  std::uint64_t refused = 0;      // answers whose records were damaged, or others than asked for
  std::uint64_t cut_records = 0;  // committed ones that the leader does not have
  std::size_t partitions = 0;
  std::size_t behind = 0;  // partitions that lack committed records
  // Of the one that is furthest behind.
  std::int64_t lag_records_max = 0;
  std::chrono::nanoseconds lag_time_max{0};
};

// FollowedPartitions knows which partition here follows whom, and keeps links to these leaders.
// Threads: any; calls that are about the same partition come one after the other.
class FollowedPartitions {
 public:
  struct Options {
    BrokerId own_id{-1};
    std::function<std::int64_t()> broker_epoch;  // of our registration
    // Where other brokers find a broker, as the metadata have it: its inter-broker listener.
    std::function<Result<HostPort>(BrokerId)> address;
    ReplicaFetchSettings settings{};
    PeerOptions peer{};
    std::chrono::milliseconds patience{4000};  // as that of each link
    ReplicationThrottle* throttle = nullptr;   // outlives the links; null: there is none
    ReplicaFetcher::DistrustsLeader distrusts_leader{};
    ReplicaFetcher::PostRead read_producers{};
  };

  explicit FollowedPartitions(Options options) : options_(std::move(options)) {}
  ~FollowedPartitions() { Stop(); }

  // To be told of each change of the partition, after its log has heard of it. Without a leader
  // (-1) nothing is fetched until there is one.
  void BecomeFollower(const PartitionPtr& partition, const PartitionImage& image) EXCLUDES(mutex_);
  // It leads, or is not here any more.
  void Forget(const Uuid& topic_id, PartitionId partition) EXCLUDES(mutex_);

  // So many links to each leader share its partitions (num.replica.fetchers), one at first.
  void SetLinksPerLeader(int links) EXCLUDES(mutex_);

  std::vector<FollowedLeader> Report() const EXCLUDES(mutex_);  // goes through all partitions

  // Nothing is fetched after this, nor followed.
  void Stop() EXCLUDES(mutex_);

 private:
  struct Followed {
    BrokerId leader;
    PartitionPtr partition;
    std::shared_ptr<FollowProgress> progress;
    ReplicaFetcher* link = nullptr;  // null: there is no leader
    bool is_with_another = false;    // link, which is to let go of it first
  };

  FollowProgress::Throttle ThrottleOf(const Partition& partition,
                                      const PartitionImage& image) const;
  ReplicaFetcher* LinkFor(const PartitionKey& key, BrokerId leader) REQUIRES(mutex_);
  std::unique_ptr<ReplicaFetcher> MakeLink(BrokerId leader, int number);
  // A link has let go of it that followed it with this progress.
  void GoOn(const PartitionKey& key, const FollowProgress* progress) EXCLUDES(mutex_);

  const Options options_;
  mutable Mutex mutex_;
  std::unordered_map<PartitionKey, Followed, PartitionKeyHash> followed_ GUARDED_BY(mutex_);
  // By leader and number. A link that has lost its partitions stays: it sleeps, and an election may
  // bring them back.
  using Links = std::map<std::pair<BrokerId, int>, std::unique_ptr<ReplicaFetcher>>;
  Links links_ GUARDED_BY(mutex_);
  int links_per_leader_ GUARDED_BY(mutex_) = 1;
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server

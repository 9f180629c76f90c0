// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/metadata_cache.h"
#include "server/tools/connector.h"
#include "server/tools/consumer/completed_fetch.h"
#include "server/tools/consumer/partition_set.h"
#include "server/tools/java_pattern.h"

namespace gneiss::tools::consumer {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

struct Subscription {
  std::string topic{};
  std::optional<std::string> pattern{};     // instead of the topic
  std::optional<std::int32_t> partition{};  // only this one of the topic,
  std::int64_t offset = client::kLatest;    // from here
};

// Immutable once it is published, so that all threads may read it.
struct ClusterMetadata {
  std::uint64_t request = 0;  // the last RequestMetadata that it answers; 0: not loaded yet
  std::map<std::int32_t, ServerAddress> brokers;
  client::MetadataCache cache;  // the topics of this consumer and its group that have no error
  std::map<Uuid, std::string> topic_names;
  std::vector<std::string> subscribed;  // sorted

  client::Leader LeaderOf(const TopicPartition& partition) const;
  std::int32_t PartitionCount(const std::string& topic) const;  // 0: not known
};

// What a fetcher keeps of a partition.
struct FetchState {
  std::optional<Position> position;      // none: to be reset
  std::optional<std::int64_t> reset_to;  // a timestamp that overrides auto.offset.reset once
  std::optional<std::int64_t> end;       // as of the last response; none after an error
  std::int32_t validated_epoch = -1;     // the leader epoch in which the position is known to exist
  std::int32_t read_replica = -1;        // preferred by the leader (KIP-392)
  steady_clock::time_point read_replica_expires;
  steady_clock::time_point retry_at;
};

struct AssignedPartition {
  std::uint64_t assignment_id = 0;  // tells results for an earlier assignment from current ones
  std::uint64_t revision = 0;       // of `fetch`; two fetchers may overlap when the leader changes
  bool initialized = false;         // the committed offset has been looked up
  bool revoking = false;
  bool processing = false;  // the application has records of it
  FetchState fetch;
  std::optional<Position> consumed;  // after the last record that the application has acknowledged
  std::optional<Position> committed;
};

struct ConsumerMetrics {
  milliseconds rebalance_time{0};
  std::int64_t rebalances = 0;
  std::int64_t fetches = 0;
  std::int64_t commits = 0;
};

// ConsumerState is shared by the threads of a consumer: the application, the metadata updater, the
// group member, and one fetcher per broker. Each of them keeps it alive.
// Threads: any. The mutex is never held during I/O.
struct ConsumerState : std::enable_shared_from_this<ConsumerState> {
  ConsumerState(const ClientConfig& client_config, Subscription what);

  // Runs `work` on a thread of `workers`. What it throws is rethrown by Consumer::Poll.
  void Spawn(std::function<void(ConsumerState&)> work);
  // Logged by Consumer::Poll, since the standard streams are not synchronized.
  void Warn(std::string message) EXCLUDES(mutex);
  bool is_closing() const { return workers.is_stopping(); }  // set under the mutex
  std::shared_ptr<const ClusterMetadata> Metadata() EXCLUDES(mutex);
  PartitionSet Assignment() EXCLUDES(mutex);
  std::uint64_t RequestMetadata() EXCLUDES(mutex);

  // Partitions that stay assigned keep their state.
  void Assign(const PartitionSet& assignment) REQUIRES(mutex);
  // Null if that assignment has ended.
  AssignedPartition* Find(const TopicPartition& partition, std::uint64_t assignment_id)
      REQUIRES(mutex);
  bool HasUncommittedOffsets() const REQUIRES(mutex);

  const ClientConfig config;
  const Connector connector;
  const Subscription subscription;
  const std::optional<JavaPattern> pattern;
  const std::optional<std::string> group_id;
  const bool auto_commit;
  const milliseconds request_timeout;
  const milliseconds retry_backoff;

  Mutex mutex;
  CondVar wake_application;
  CondVar wake_workers;
  std::shared_ptr<const ClusterMetadata> metadata GUARDED_BY(mutex) =
      std::make_shared<ClusterMetadata>();
  std::uint64_t metadata_requests GUARDED_BY(mutex) = 1;
  std::set<std::string> group_topics GUARDED_BY(mutex);  // of all members, for a group's leader
  std::map<TopicPartition, AssignedPartition> partitions GUARDED_BY(mutex);
  std::uint64_t last_assignment_id GUARDED_BY(mutex) = 0;
  std::deque<CompletedFetch> fetches GUARDED_BY(mutex);  // at most one response per broker
  // Set while the application has records that it has not acknowledged.
  std::optional<steady_clock::time_point> processing_since GUARDED_BY(mutex);
  std::vector<std::string> warnings GUARDED_BY(mutex);
  std::optional<Failure> failure GUARDED_BY(mutex);
  ConsumerMetrics metrics GUARDED_BY(mutex);
  bool in_group GUARDED_BY(mutex) = false;
  // Never destroyed: closing does not wait for a long poll, or for a broker that is down.
  Worker& workers = *new Worker("consumer", {.threads_max = SIZE_MAX});
};

Failure TopicAuthorizationFailure(const std::string& topic);
// What Java's consumer throws from its constructor.
Failure ConstructionFailure(const Failure& cause);

}  // namespace gneiss::tools::consumer

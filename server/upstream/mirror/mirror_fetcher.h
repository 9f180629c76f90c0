// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/worker.h"
#include "server/net/client/calls/fetch.h"
#include "server/replica/replication/link_session.h"
#include "server/upstream/client/upstream_connection.h"
#include "server/upstream/mirror/mirrored_partition.h"

namespace gneiss::server {

// MirrorFetcher copies the partitions that one upstream broker leads, as a consumer in a fetch
// session. It has one thread and one connection, and writes a response before it fetches the next.
// Threads: any.
class MirrorFetcher {
 public:
  MirrorFetcher(UpstreamClient& client, BrokerId broker);
  ~MirrorFetcher();  // joins the thread

  // These do not block.
  void Assign(std::vector<MirrorAssignment> assignments) EXCLUDES(mutex_);
  void set_bytes_max(std::int32_t bytes) { bytes_max_ = bytes; }  // of one response
  void Interrupt() { connection_.Interrupt(); }
  bool has_ended() const { return has_ended_; }

 private:
  using Assignments = std::vector<const MirrorAssignment*>;
  using News = std::map<PartitionKey, const MirroredPartition::Fetched*>;
  struct Round {
    Assignments unverified;  // of those that are fetched
    Assignments need_log_start;
    Assignments need_cache_start;
    TimePoint next_retry = TimePoint::max();
  };

  void Run();
  bool HasNewAssignments() EXCLUDES(mutex_);
  void TakeAssignments() EXCLUDES(mutex_);
  Result<TimePoint> RunRound(const MirroredPartition::Writes& writes);  // when the next is due
  Round Plan();
  Status CheckSameConnection() const;

  Status FindCacheBounds(Assignments caches, const MirroredPartition::Writes& writes);
  Status FindLogStarts(Assignments copies, const MirroredPartition::Writes& writes);
  Result<std::map<TopicPartition, Offset>> ListOffsets(const Assignments& of, TimestampMs time);
  Result<Assignments> WithSameSource(const Assignments& candidates);

  Result<TimePoint> Fetch(const Round& round, const MirroredPartition::Writes& writes);
  client::Fetch MakeRequest(const Round& round);
  bool AwaitResponse(std::int32_t wait_ms);
  News ReadNews(const protocol::FetchResponse& response, bool has_ids) const;
  bool Apply(const Round& round, const protocol::FetchResponse& response, bool has_ids,
             const MirroredPartition::Writes& writes);

  UpstreamClient& client_;
  UpstreamConnection connection_;
  std::atomic<std::int32_t> bytes_max_ = 0;
  std::atomic<bool> has_ended_ = false;
  Mutex mutex_;
  std::vector<MirrorAssignment> given_ GUARDED_BY(mutex_);
  bool is_given_new_ GUARDED_BY(mutex_) = false;

  // The thread's own.
  std::map<PartitionKey, MirrorAssignment> assignments_;  // by local topic id
  std::map<Uuid, Uuid> local_id_by_upstream_id_;
  std::map<std::string, Uuid> local_id_by_name_;
  // Those that the next round has to visit, so that idle partitions do not slow down the others.
  std::set<PartitionKey> active_;
  TimePoint idle_visit_due_;
  bool has_topic_ids_ = false;
  LinkSession session_;
  std::uint64_t generation_ = 0;  // of the connection that the verified partitions may use
  std::size_t rotation_ = 0;
  int fruitless_fetches_ = 0;
  Worker worker_{"upstream-fetch"};
};

}  // namespace gneiss::server

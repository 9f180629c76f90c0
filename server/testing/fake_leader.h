// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/error_codes.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/gneiss/fetch_write_batches.h"
#include "protocol/messages/list_offsets.h"
#include "server/testing/fake_node.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server::testing {

// FakeLeader is a node that leads partitions of one topic and lets replicas fetch them, in
// sessions of which each link has its own. Threads: any.
class FakeLeader {
 public:
  FakeLeader(std::string topic, const Uuid& topic_id, int partitions);
  ~FakeLeader() { Stop(); }

  // From now on it serves FetchWriteBatches, too, as a broker of ours does. Each answer goes
  // through `change` before it leaves; false closes the connection instead.
  using ShippedResponse = protocol::FetchWriteBatchesResponse;
  void Ship(std::function<bool(ShippedResponse&)> change = [](ShippedResponse&) { return true; });

  FakeNode& node() { return node_; }
  // Of a partition; changes that a fetch may wait for are to be followed by Wake.
  MemoryPartitionLog& log(std::size_t partition) { return *logs_.at(partition); }
  void Put(std::size_t partition, int records = 1) {
    log(partition).Put(records);
    Wake();
  }
  void Wake();
  void Stop();

  // The next answer for the partition is this error, or has a flipped bit in its records.
  void RefuseOnce(int partition, protocol::ErrorCode error);
  void DamageOnce(int partition);

  // Of all requests so far; each as "0@5 1@6 -2": partitions with their offsets, and forgotten
  // ones.
  std::vector<std::string> requests() const;
  protocol::FetchRequest last_request() const;
  // Returns once a request waits that came when there was no news.
  void AwaitWaiting();

 private:
  using Request = protocol::FetchRequest;
  using Response = protocol::FetchResponse;
  using ShippedRequest = protocol::FetchWriteBatchesRequest;

  struct Wanted {
    Request::FetchPartition partition;
    std::int64_t told_high_watermark = -1;
    Offset shipped_to = kNoOffset;  // by FetchWriteBatches
    LeaderEpoch shipped_epoch = kNoLeaderEpoch;
  };

  struct Session {
    std::map<std::int32_t, Wanted> partitions = {};
    std::map<std::int32_t, std::uint32_t> slots = {};
    int requests = 0;
  };

  std::optional<Response> Fetch(const Request& request);
  std::optional<ShippedResponse> FetchWriteBatches(const ShippedRequest& request);
  // Nothing: a later request has taken its place.
  std::optional<Response> AwaitAnswer(std::int32_t session, std::int32_t max_wait_ms)
      REQUIRES(mutex_);
  // The session that a request goes on with, or begins.
  std::int32_t SessionOf(std::int32_t id, std::int32_t epoch) REQUIRES(mutex_);
  static void TakeProgress(Session& session, const ShippedRequest& request);
  static ShippedResponse Shipped(Session& session, const Response& response);
  void TakeIn(Session& session, const Request& request) REQUIRES(mutex_);
  Response Answer(std::int32_t session) REQUIRES(mutex_);
  std::optional<Response::PartitionData> Read(Wanted& wanted) REQUIRES(mutex_);
  protocol::ListOffsetsResponse ListOffsets(const protocol::ListOffsetsRequest& request);

  const std::string topic_;
  const Uuid topic_id_;
  std::vector<std::shared_ptr<MemoryPartitionLog>> logs_;
  mutable Mutex mutex_;
  CondVar changed_;
  std::map<std::int32_t, Session> sessions_ GUARDED_BY(mutex_);
  std::int32_t last_session_ GUARDED_BY(mutex_) = 0;
  std::vector<std::string> requests_ GUARDED_BY(mutex_);
  Request last_request_ GUARDED_BY(mutex_);
  std::map<std::int32_t, protocol::ErrorCode> refused_ GUARDED_BY(mutex_);
  std::map<std::int32_t, bool> damaged_ GUARDED_BY(mutex_);
  int waiting_ GUARDED_BY(mutex_) = 0;
  std::uint64_t changes_ GUARDED_BY(mutex_) = 0;
  bool stopped_ GUARDED_BY(mutex_) = false;
  FakeNode node_;  // last: its threads end first
};

}  // namespace gneiss::server::testing

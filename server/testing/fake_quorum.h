// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/error_codes.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "server/metadata/metadata_records.h"
#include "server/testing/fake_node.h"

namespace gneiss::server::testing {

// The record of a new topic, without partitions.
inline protocol::TopicRecord Topic(const std::string& name) {
  protocol::TopicRecord record;
  record.name = name;
  record.topic_id = Uuid::Random();
  return record;
}

// FakeQuorum is the only controller of a cluster, as far as a broker sees it. The test writes its
// metadata log; registrations and heartbeats are answered as Kafka's controllers answer them,
// unless the test says otherwise. What else is called is for the test to script on node().
// Threads: any.
class FakeQuorum {
 public:
  static constexpr const char* kClusterId = "the-cluster";
  static constexpr std::int32_t kNodeId = 3000;
  // For what comes soon unless something is broken.
  static constexpr std::chrono::seconds kPatience{20};

  FakeQuorum();
  ~FakeQuorum() { Stop(); }

  FakeNode& node() { return node_; }
  HostPort address() const { return node_.address(); }

  // Appends the records as one batch, and commits everything. Returns the offset of the last.
  Offset Write(const std::vector<MetadataRecord>& records) EXCLUDES(mutex_);
  // Likewise, but nothing is committed before the next Write.
  Offset Propose(const std::vector<MetadataRecord>& records) EXCLUDES(mutex_);
  // The controllers change the way in which they keep their voters.
  void WriteKraftVersion(std::int16_t level) EXCLUDES(mutex_);
  // Another controller is elected, which does not have what was only proposed.
  void LoseProposals() EXCLUDES(mutex_);
  // The controllers were set up anew, under the same cluster id.
  void LoseEverything() EXCLUDES(mutex_);
  // The log begins behind what it has; who needs that is sent a snapshot, in pieces.
  void TakeSnapshot() EXCLUDES(mutex_);

  // kNone: as ever.
  void AnswerRegistrations(protocol::ErrorCode code) { registration_answer_ = code; }
  void AnswerHeartbeats(protocol::ErrorCode code) { heartbeat_answer_ = code; }
  // Who wants to go has to wait for the leadership to move.
  void HoldShutdowns(bool hold) { holds_shutdowns_ = hold; }

  std::vector<protocol::BrokerRegistrationRequest> registrations() const EXCLUDES(mutex_);
  // Blocks until one comes of which this is true; returns it.
  protocol::BrokerHeartbeatRequest WaitForHeartbeat(
      const std::function<bool(const protocol::BrokerHeartbeatRequest&)>& wanted) EXCLUDES(mutex_);

  void Stop() EXCLUDES(mutex_);  // the controller is gone

 private:
  struct Batch {
    Offset last;
    std::string bytes;
  };

  Offset AppendLocked(const std::vector<MetadataRecord>& records) REQUIRES(mutex_);
  void CommitLocked() REQUIRES(mutex_);
  protocol::FetchResponse Answer(const protocol::FetchRequest& request) EXCLUDES(mutex_);
  protocol::FetchSnapshotResponse Answer(const protocol::FetchSnapshotRequest& request)
      EXCLUDES(mutex_);
  protocol::BrokerRegistrationResponse Answer(const protocol::BrokerRegistrationRequest& request)
      EXCLUDES(mutex_);
  protocol::BrokerHeartbeatResponse Answer(const protocol::BrokerHeartbeatRequest& request)
      EXCLUDES(mutex_);

  std::atomic<protocol::ErrorCode> registration_answer_ = protocol::ErrorCode::kNone;
  std::atomic<protocol::ErrorCode> heartbeat_answer_ = protocol::ErrorCode::kNone;
  std::atomic<bool> holds_shutdowns_ = false;

  mutable Mutex mutex_;
  CondVar changed_;
  std::string snapshot_ GUARDED_BY(mutex_);
  Offset log_start_ GUARDED_BY(mutex_){0};
  std::vector<Batch> batches_ GUARDED_BY(mutex_);
  Offset end_ GUARDED_BY(mutex_){0};
  Offset high_watermark_ GUARDED_BY(mutex_){0};
  std::int32_t epoch_ GUARDED_BY(mutex_) = 1;
  std::vector<protocol::BrokerRegistrationRequest> registrations_ GUARDED_BY(mutex_);
  std::vector<protocol::BrokerHeartbeatRequest> heartbeats_ GUARDED_BY(mutex_);
  std::int64_t broker_epoch_ GUARDED_BY(mutex_) = -1;
  bool fenced_ GUARDED_BY(mutex_) = true;
  bool stopping_ GUARDED_BY(mutex_) = false;
  FakeNode node_;  // last: its threads use all of the above
};

}  // namespace gneiss::server::testing

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/tools/consumer/consumer_state.h"
#include "server/tools/consumer/coordinator_client.h"

namespace gneiss::tools::consumer {

// GroupMember is what both group protocols share: committed offsets, the revocation of partitions,
// max.poll.interval.ms and closing. Returned errors are retriable; others are thrown as Failure.
// Threads: its own, so heartbeats go on while the application blocks.
class GroupMember {
 public:
  virtual ~GroupMember() = default;

  // Until the consumer closes. Then it commits and leaves the group.
  void Run();

 protected:
  explicit GroupMember(ConsumerState& consumer) : state(consumer), coordinator(consumer) {}

  // Sends what is due: heartbeats, and the requests of a rebalance.
  virtual Status Maintain() = 0;
  virtual Status Leave() = 0;

  // Gives up all partitions but `kept`, after a commit. Fails while the application has records.
  Status RevokeAllBut(const PartitionSet& kept);
  void CompleteRebalance(const PartitionSet& assignment);
  // After being fenced. Nothing is committed, since others may own the partitions already.
  void LosePartitions();
  void SetInGroup(bool in_group);

  ConsumerState& state;
  CoordinatorClient coordinator;
  const std::optional<std::string> instance_id = state.config.Find("group.instance.id");
  std::string member_id;
  std::int32_t epoch = -1;  // the generation or the member epoch; -1: not a member
  steady_clock::time_point next_heartbeat;

 private:
  Status Step();
  void Close();
  bool IsPollIntervalExceeded();
  Status FetchCommittedOffsets();
  Status Commit();
  Status CheckCommit(const TopicPartition& partition, std::int16_t error_code);

  steady_clock::time_point next_commit_ =
      steady_clock::now() + state.config.Millis("auto.commit.interval.ms");
  std::optional<steady_clock::time_point> rebalance_start_ = steady_clock::now();
};

// JoinGroup and SyncGroup, with client-side assignors. Throws Failure for invalid settings.
std::unique_ptr<GroupMember> MakeClassicMember(ConsumerState& state);
// ConsumerGroupHeartbeat (KIP-848).
std::unique_ptr<GroupMember> MakeConsumerProtocolMember(ConsumerState& state);

}  // namespace gneiss::tools::consumer

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

// Where a group has come to in one partition.
struct CommittedOffset {
  Offset offset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::string metadata{};
  TimestampMs commit_time = kNoTimestamp;
  TimestampMs expire_time = kNoTimestamp;  // asked for by the client (v2-4); -1: the broker decides
  Uuid topic_id{};                         // zero in records of old brokers
  bool is_copied = false;  // from the upstream cluster: the group has not committed here yet

  bool operator==(const CommittedOffset&) const = default;
};

using TopicNameSet = std::unordered_set<std::string>;

// Which offsets of a group are old enough to go.
struct OffsetExpiryRule {
  enum class Base {
    kNever,       // the group is rebalancing, or of a type that does not tell what it reads
    kCommitTime,  // an offset ages from its commit on
    kEmptySince,  // all offsets age from `empty_since` on
  };
  Base base = Base::kNever;
  TimestampMs empty_since = kNoTimestamp;
  std::set<std::string, std::less<>> kept_topics{};  // the members read them
};

// OffsetStore holds the offsets of one group as the log has them. A write shows only when it has
// ended; until then its partition is known as one that has a write on the way, so that whoever
// deletes everything writes a tombstone for it too. So is one with offsets of an open transaction.
// Threads: under the mutex of the group's shard.
class OffsetStore {
 public:
  OffsetStore();
  OffsetStore(OffsetStore&&) noexcept;
  OffsetStore& operator=(OffsetStore&&) noexcept;
  ~OffsetStore();

  // A write (an offset or a tombstone) is on its way to the log, or has ended, well or not.
  void BeginWrite(const TopicPartition& tp);
  void EndWrite(const TopicPartition& tp);

  // What the log has for the partition now, since the record at `written_at`.
  void Set(const TopicPartition& tp, CommittedOffset offset, Offset written_at = kNoOffset);
  // Of open transactions, too.
  void Erase(const TopicPartition& tp);

  // An offset that is part of a producer's open transaction. It shows when that is committed,
  // unless the log has a later one outside of transactions.
  void SetPending(const TopicPartition& tp, ProducerId producer, CommittedOffset offset,
                  Offset written_at);
  void CommitTransaction(ProducerId producer);
  void AbortTransaction(ProducerId producer);
  bool HasPending(const TopicPartition& tp) const;
  std::vector<ProducerId> OpenTransactions() const;

  std::optional<CommittedOffset> Find(std::string_view topic, PartitionId partition) const;
  // `visit(topic, partition, offset)` in the order of topics and partitions.
  void ForEach(const std::function<void(const std::string&, PartitionId, const CommittedOffset&)>&
                   visit) const;

  // Partitions that have an offset or a write on the way: all of them, or those of some topics.
  std::vector<TopicPartition> Partitions() const;
  std::vector<TopicPartition> PartitionsOf(const TopicNameSet& topics) const;
  bool Has(const TopicPartition& tp) const;
  bool HasAnyOf(const TopicNameSet& topics) const;
  bool IsBeingWritten(const TopicPartition& tp) const;
  bool empty() const { return topics_.empty(); }
  // Partitions that have an offset or a write on the way.
  std::size_t size() const;

  // Partitions whose offsets are due to go, except those that are being written.
  std::vector<TopicPartition> Expired(const OffsetExpiryRule& rule,
                                      std::chrono::milliseconds retention, TimestampMs now) const;

 private:
  class Topic;

  Topic& TopicOf(const std::string& name);
  const Topic* FindTopic(std::string_view name) const;
  void DropIfUnused(const TopicPartition& tp);

  std::map<std::string, std::unique_ptr<Topic>, std::less<>> topics_;
  std::map<ProducerId, std::set<TopicPartition>> transactions_;  // open ones
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/coordinator/group/common/group_table.h"

namespace gneiss::server {

struct FetchedOffset {
  TopicPartition tp;
  std::optional<CommittedOffset> offset{};
  bool is_unstable = false;  // an open transaction may change it, and the reader minds
};
struct FetchedOffsets {
  ErrorCode error = ErrorCode::kNone;
  std::vector<FetchedOffset> offsets;
};

struct OffsetDeleteResult {
  ErrorCode error = ErrorCode::kNone;
  std::vector<ErrorCode> partitions;  // as asked for, in order; empty if there is an `error`
};

enum class TransactionEnd : std::uint8_t { kCommit, kAbort };

// GroupOffsets commits, fetches, deletes and expires the offsets of one shard's groups, as Kafka's
// OffsetMetadataManager does. An offset is visible only when its record is durable.
// Threads: under the shard's mutex. Completed writes take it again.
class GroupOffsets {
 public:
  // True if the offset's topic was deleted, even if it has been re-created.
  using IsOrphan = std::function<bool(const TopicPartition&, const CommittedOffset&)>;

  GroupOffsets(GroupTable& groups, std::chrono::milliseconds retention, std::int32_t metadata_max)
      : groups_(groups),
        retention_(retention),
        metadata_max_(static_cast<std::size_t>(metadata_max)) {}

  // True if the commit cannot fit into one batch. Needs no mutex, so other groups do not wait.
  static bool IsTooLarge(const CommitRequest& request, const GroupJournal& journal);
  void Commit(const std::string& name, const CommitRequest& request,
              Responder<std::vector<ErrorCode>> respond, Deliveries& out);
  FetchedOffsets Fetch(const std::string& name, const std::vector<TopicPartition>& wanted,
                       const OffsetReader& reader) const;
  FetchedOffsets FetchAll(const std::string& name, const OffsetReader& reader) const;
  void Delete(const std::string& name, const std::vector<TopicPartition>& partitions,
              Responder<OffsetDeleteResult> respond, Deliveries& out);

  // For a group that was just loaded.
  void TrackOpenTransactions(const GroupEntry& group);
  void EndTransaction(ProducerId producer, TransactionEnd end);

  void ForgetTopics(GroupEntry& group, const TopicNameSet& topics);
  void RemoveOrphans(GroupEntry& group, const IsOrphan& is_orphan);
  // Removes the offsets that are past retention, and the group if nothing is left of it. With
  // `log_starts`, only those below their log start offset; the partitions of the others are added
  // to `kept`.
  using LogStarts = std::map<TopicPartition, Offset>;
  void Expire(GroupEntry& group, const LogStarts* log_starts, std::set<TopicPartition>& kept);

  std::vector<GroupPosition> Positions(const std::string& name, std::size_t positions_max) const;
  void AddMetrics(CoordinatorMetrics& out) const;

 private:
  struct CommitWrite;
  static constexpr std::int64_t kUnreadMaxMs = 300'000;  // the clients' max.poll.interval.ms

  void BeginCommit(GroupEntry& group, const CommitRequest& request, Instant now,
                   CommitWrite& write) const;
  bool IsUnread(const std::string& group, const TopicPartition& tp, Instant now) const;
  // `first`: the log offset of its first record, or why it failed.
  void EndCommit(CommitWrite& write, const Result<Offset>& first);
  void EraseNow(GroupEntry& group, const std::vector<TopicPartition>& partitions);
  void WriteTombstones(GroupEntry& group, const std::vector<TopicPartition>& partitions,
                       Responder<ErrorCode> done);
  void EndTombstones(const std::string& name, std::uint64_t incarnation,
                     const std::vector<TopicPartition>& partitions, ErrorCode error);

  GroupTable& groups_;
  const std::chrono::milliseconds retention_;
  const std::size_t metadata_max_;  // in Java's characters
  // The groups that have offsets in each producer's open transaction.
  std::unordered_map<ProducerId, std::set<std::string>> transactions_;
  // Offsets that an undo has restored and nobody has fetched yet, and until when that matters. A
  // member's position there is still one in the topic that was replaced.
  mutable std::map<std::pair<std::string, TopicPartition>, TimestampMs> unread_;
  GroupCounters counters_;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/control_record.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/record_iterator.h"
#include "server/coordinator/group/records/consumer_group_snapshot.h"
#include "server/coordinator/group/records/group_records.h"

namespace gneiss::server {

// A group as its log tells of it. Without a snapshot it is one that only keeps offsets. It has one
// of the two at most: a group that becomes one of the other kind leaves tombstones.
struct ReplayedGroup {
  std::optional<GroupSnapshot> snapshot;
  std::optional<ConsumerGroupSnapshot> consumer;
  // The latest value by key, for a group type that decodes its own records.
  std::map<std::string, std::string> raw_records;
  OffsetStore offsets;
};
using ReplayedGroups = std::unordered_map<std::string, ReplayedGroup>;

// GroupReplay folds the batches of one partition of __consumer_offsets, oldest first, into the
// groups that they leave.
// Threads: one.
class GroupReplay {
 public:
  GroupReplay() = default;
  // Records of these types go into ReplayedGroup::raw_records; other unknown types are skipped.
  explicit GroupReplay(std::set<std::int16_t> raw_types) : raw_types_(std::move(raw_types)) {}

  // Errors: those of the batch's format. A record that cannot be read is reported in the log and
  // left out: one bad record must not take all groups of the partition away.
  Status Add(const records::RecordBatchView& batch);
  // Groups of which something is left, if only offsets of an open transaction.
  ReplayedGroups Take();
  const ReplayedGroups& groups() const { return groups_; }

 private:
  // Where in the log a record stands.
  struct Position {
    const records::BatchHeader& batch;
    const records::RecordView& record;
  };
  void Apply(StoredGroup record, const Position& position);
  void Apply(StoredOffset record, const Position& position);
  void Apply(StoredConsumerRecord record, const Position& position);
  void Apply(ForeignRecord record, const Position& position);

  void EndTransaction(ProducerId producer, const records::TransactionMarker& marker);

  std::set<std::int16_t> raw_types_;
  ReplayedGroups groups_;
  std::unordered_map<ProducerId, std::set<std::string>> transactions_;  // open ones: their groups
};

}  // namespace gneiss::server

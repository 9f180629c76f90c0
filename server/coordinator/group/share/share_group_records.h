// SPDX-License-Identifier: Apache-2.0
#pragma once

// The records of share groups in __consumer_offsets (types 10 to 15), in Kafka's formats.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "server/coordinator/group/records/consumer_group_snapshot.h"
#include "server/coordinator/group/records/group_record_key.h"
#include "server/coordinator/group/share/share_state_partitions.h"

namespace gneiss::server {

struct ShareMemberMetadata {
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  TopicNames topic_names;

  bool operator==(const ShareMemberMetadata&) const = default;
};

struct ShareGroupMember {
  ShareMemberMetadata metadata;
  PartitionsByTopic target;
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = 0;
  PartitionsByTopic assigned;

  bool operator==(const ShareGroupMember&) const = default;
};

// The durable part of a share group.
struct ShareGroupSnapshot {
  std::int32_t epoch = kFirstGroupEpoch;
  std::int64_t metadata_hash = 0;
  std::int32_t target_epoch = kFirstGroupEpoch;
  TimestampMs assigned_at = 0;
  std::map<std::string, ShareGroupMember> members;
  ShareStatePartitions partitions;

  bool operator==(const ShareGroupSnapshot&) const = default;
};

// In the order in which values are written.
enum class ShareGroupRecord { kMember, kEpoch, kTarget, kTargetEpoch, kAssignment, kPartitions };

GroupRecordKey ShareRecordKey(ShareGroupRecord kind, const std::string& member_id = {});
GroupRecordKeys ShareMemberRecordKeys(const std::string& member_id);
GroupRecordKeys AllShareRecordKeys(const ShareGroupSnapshot& group);
std::set<std::int16_t> ShareGroupRecordTypes();

// The current records for those of `keys` that are a share group's; tombstones if `group` is null.
EncodedChanges EncodeShareGroup(const std::string& group_id, const ShareGroupSnapshot* group,
                                const GroupRecordKeys& keys, std::size_t record_bytes_max);
Result<CoordinatorRecord> ShareMemberRecord(const std::string& group_id,
                                            const std::string& member_id,
                                            const ShareMemberMetadata& metadata);

// From the latest value by key. Empty if none of them is a share group's. Unreadable records are
// logged and skipped.
std::optional<ShareGroupSnapshot> DecodeShareGroup(
    const std::map<std::string, std::string>& records);

}  // namespace gneiss::server

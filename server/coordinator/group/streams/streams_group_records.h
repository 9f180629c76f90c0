// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/messages/group/streams_group_metadata.h"
#include "protocol/messages/group/streams_group_target_assignment_metadata.h"
#include "server/coordinator/group/records/group_record_key.h"
#include "server/coordinator/group/streams/streams_members.h"
#include "server/coordinator/group/streams/streams_topology.h"

namespace gneiss::server {

// The state of a streams group that its records in __consumer_offsets hold.
struct StreamsGroupData {
  StreamsGroupData() { metadata.epoch = target.assignment_epoch = 1; }

  std::optional<StreamsTopology> topology;
  protocol::StreamsGroupMetadataValue metadata;
  protocol::StreamsGroupTargetAssignmentMetadataValue target;
  StreamsMembers members;
};

// In the order in which values are written.
enum class StreamsRecord { kTopology, kMetadata, kMember, kTarget, kTargetMetadata, kAssignment };

GroupRecordKey StreamsRecordKey(StreamsRecord kind, std::string member_id = {});
GroupRecordKeys StreamsMemberKeys(const std::string& member_id);
GroupRecordKeys AllStreamsKeys(const StreamsGroupData& data);
std::set<std::int16_t> StreamsRecordTypes();

// The current records for `keys`; tombstones if `data` is null. A log that ends after any of them
// restores a group that can continue.
EncodedChanges EncodeStreamsRecords(const std::string& group, const StreamsGroupData* data,
                                    const GroupRecordKeys& keys, std::size_t record_bytes_max);

// `records`: the latest value by key. None if no record belongs to a streams group. An unreadable
// record is logged and skipped.
std::optional<StreamsGroupData> DecodeStreamsRecords(
    const std::map<std::string, std::string>& records);

bool FitsRecord(const std::string& group, const StreamsTopology& topology, std::size_t bytes_max);
bool FitsRecord(const std::string& group, const std::string& member_id,
                const StreamsMemberMetadata& metadata, std::size_t bytes_max);

}  // namespace gneiss::server

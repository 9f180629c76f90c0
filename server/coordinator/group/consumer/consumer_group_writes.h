// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "server/coordinator/group/consumer/consumer_group.h"
#include "server/coordinator/group/records/group_record_key.h"

namespace gneiss::server {

GroupRecordKeys ToRecordKeys(const ConsumerGroupKeys& keys);
// Skips the keys of other group types.
ConsumerGroupKeys ToConsumerKeys(const GroupRecordKeys& keys);

// The records that bring the log up to date with the group, in an order in which each beginning of
// them leaves a group that can go on: the group epoch first, so that the rest is assigned anew if
// it is missing; then what is gone, of a member its own record last, as Kafka's brokers want it;
// then members, their targets, the target epoch, and what each holds.
// Without a `state` the group is gone, or of the other kind: all of it gets tombstones.
EncodedChanges EncodeChanges(const std::string& group, const ConsumerGroup* state,
                             const ConsumerGroupKeys& changes, std::size_t record_bytes_max);

// All that is on record of the group.
ConsumerGroupKeys AllKeys(const ConsumerGroup& state);

// Whether one record can hold what the member will have said about itself after this request.
bool FitsRecord(const std::string& group, const ConsumerGroup& state,
                const ConsumerHeartbeatRequest& request, std::size_t record_bytes_max);
bool FitsRecord(const std::string& group, const JoinRequest& request, std::size_t record_bytes_max);

// An expression that stands for more topics than one record can hold keeps those that the group
// knows of it.
void KeepToRecords(const std::string& group, const ConsumerGroup& state, ResolvedRegexes& resolved,
                   std::size_t record_bytes_max);

}  // namespace gneiss::server

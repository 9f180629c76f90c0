// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/state/share_state_records.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/share/share_snapshot.h"
#include "protocol/messages/share/share_update.h"
#include "protocol/records/record_iterator.h"
#include "server/coordinator/share/state/state_merge.h"

namespace gneiss::server {
namespace {

using protocol::ShareSnapshotKey;
using protocol::ShareSnapshotValue;
using protocol::ShareUpdateKey;
using protocol::ShareUpdateValue;

constexpr std::int16_t kShareStateValueVersion = 0;

template <class Key>
Key ToRecordKey(const SharePartitionKey& key) {
  return {key.group_id, key.topic_id, key.partition.value()};
}

// The fields that snapshots and updates have in common.
template <class Value>
Value ToRecordValue(const StoredShareState& stored, const std::vector<ShareStateBatch>& batches) {
  Value value;
  value.snapshot_epoch = stored.snapshot_epoch;
  value.leader_epoch = stored.state.leader_epoch;
  value.start_offset = stored.state.start_offset;
  value.delivery_complete_count = stored.state.delivery_complete_count;
  value.log_epoch = stored.state.log_epoch;
  CopyStateBatches(batches, value.state_batches);
  return value;
}

template <class Key, class Value>
Status ReplayTyped(wire::Reader& in, const records::RecordView& record, Offset base_offset,
                   StoredShareStates& states) {
  GNEISS_ASSIGN_OR_RETURN(Key decoded, Key::Decode(in, kCoordinatorKeyVersion));
  const SharePartitionKey key{std::move(decoded.group_id), decoded.topic_id,
                              PartitionId(decoded.partition)};
  if (!record.value) {
    states.erase(key);
    return {};
  }
  GNEISS_ASSIGN_OR_RETURN(const Value value, DecodeCoordinatorValue<Value>(AsBytes(*record.value)));
  StoredShareState& stored = states[key];
  const std::int32_t leader_epoch = std::max(stored.state.leader_epoch, value.leader_epoch);
  if constexpr (Key::kRecordKey == ShareSnapshotKey::kRecordKey) {
    stored = StoredShareState();
    stored.state.state_epoch = value.state_epoch;
    stored.state.state_id = value.create_timestamp;
  } else {
    stored.update_bytes += record.value->size();
  }
  if (stored.snapshot_offset == kNoOffset) stored.snapshot_offset = base_offset;
  stored.snapshot_epoch = value.snapshot_epoch;
  stored.state.leader_epoch = leader_epoch;
  stored.state.log_epoch = value.log_epoch;
  ShareState update{.start_offset = value.start_offset,
                    .delivery_complete_count = value.delivery_complete_count};
  CopyStateBatches(value.state_batches, update.batches);
  MergeShareState(stored.state, update);
  return {};
}

Status ReplayStateRecord(const records::RecordView& record, Offset base_offset,
                         StoredShareStates& states) {
  if (!record.key) return {};
  wire::Reader in(AsBytes(*record.key));
  const std::int16_t type = in.ReadInt16();
  GNEISS_RETURN_IF_ERROR(in.status());
  if (type == ShareSnapshotKey::kRecordKey) {
    return ReplayTyped<ShareSnapshotKey, ShareSnapshotValue>(in, record, base_offset, states);
  }
  if (type == ShareUpdateKey::kRecordKey) {
    return ReplayTyped<ShareUpdateKey, ShareUpdateValue>(in, record, base_offset, states);
  }
  return {};
}

}  // namespace

Result<CoordinatorRecord> EncodeShareSnapshot(const SharePartitionKey& key,
                                              const StoredShareState& stored, TimestampMs now) {
  auto value = ToRecordValue<ShareSnapshotValue>(stored, stored.state.batches);
  value.state_epoch = stored.state.state_epoch;
  value.create_timestamp = stored.state.state_id;
  value.write_timestamp = now;
  return EncodeRecord(ToRecordKey<ShareSnapshotKey>(key), value, kShareStateValueVersion);
}

Result<CoordinatorRecord> EncodeShareUpdate(const SharePartitionKey& key,
                                            const StoredShareState& stored,
                                            const std::vector<ShareStateBatch>& batches) {
  return EncodeRecord(ToRecordKey<ShareUpdateKey>(key),
                      ToRecordValue<ShareUpdateValue>(stored, batches), kShareStateValueVersion);
}

Result<CoordinatorRecord> EncodeShareStateTombstone(const SharePartitionKey& key) {
  return EncodeTombstone(ToRecordKey<ShareSnapshotKey>(key));
}

Status ReplayShareStates(const records::RecordBatchView& batch, StoredShareStates& states) {
  GNEISS_ASSIGN_OR_RETURN(records::RecordIterator iterator, records::RecordIterator::Open(batch));
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const std::optional<records::RecordView> record, iterator.Next());
    if (!record) return {};
    const Status replayed = ReplayStateRecord(*record, batch.header().base_offset, states);
    if (!replayed) {
      LOG(WARNING) << "skipping unreadable __share_group_state record offset=" << record->offset
                   << " error=" << replayed.error().detail;
    }
  }
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/state/transaction_records.h"

#include <optional>
#include <span>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/txn/transaction_log.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::server {
namespace {

using protocol::TransactionLogKey;
using protocol::TransactionLogValue;

// ON DISK: what Kafka writes below and from transaction.version 1 on.
constexpr std::int16_t kPlainVersion = 0;
constexpr std::int16_t kFlexibleVersion = 1;

std::vector<TransactionLogValue::PartitionsSchema> ByTopic(
    const std::set<TopicPartition>& partitions) {
  std::vector<TransactionLogValue::PartitionsSchema> topics;
  for (const TopicPartition& tp : partitions) {
    if (topics.empty() || topics.back().topic != tp.topic) topics.emplace_back().topic = tp.topic;
    topics.back().partition_ids.push_back(tp.partition.value());
  }
  return topics;
}

TransactionLogValue ToValue(const TransactionSnapshot& snapshot, std::int16_t version) {
  TransactionLogValue value;
  value.producer_id = snapshot.producer.id.value();
  value.producer_epoch = snapshot.producer.epoch;
  value.transaction_timeout_ms = static_cast<std::int32_t>(snapshot.timeout.count());
  value.transaction_status = static_cast<std::int8_t>(snapshot.phase);
  value.transaction_partitions.reset();
  if (snapshot.phase != TransactionPhase::kEmpty) {
    value.transaction_partitions = ByTopic(snapshot.partitions);
  }
  value.transaction_last_update_timestamp_ms = snapshot.updated;
  value.transaction_start_timestamp_ms = snapshot.started;
  if (version >= kFlexibleVersion) {
    value.previous_producer_id = snapshot.previous_id.value();
    value.next_producer_id = snapshot.next_id.value();
    value.client_transaction_version = snapshot.client_version;
  }
  return value;
}

Result<TransactionSnapshot> FromValue(const TransactionLogValue& value) {
  const std::int8_t phase = value.transaction_status;
  if (phase < static_cast<std::int8_t>(TransactionPhase::kEmpty) ||
      phase > static_cast<std::int8_t>(TransactionPhase::kCompleteAbort)) {
    return Fail(Errc::kMalformed, "transaction status " + std::to_string(phase));
  }
  TransactionSnapshot snapshot{.producer = {ProducerId(value.producer_id), value.producer_epoch},
                               .previous_id = ProducerId(value.previous_producer_id),
                               .next_id = ProducerId(value.next_producer_id),
                               .timeout = std::chrono::milliseconds(value.transaction_timeout_ms),
                               .phase = static_cast<TransactionPhase>(phase),
                               .updated = value.transaction_last_update_timestamp_ms,
                               .started = value.transaction_start_timestamp_ms,
                               .client_version = value.client_transaction_version};
  if (!value.transaction_partitions) return snapshot;
  for (const auto& topic : *value.transaction_partitions) {
    for (const std::int32_t partition : topic.partition_ids) {
      snapshot.partitions.insert({topic.topic, PartitionId(partition)});
    }
  }
  return snapshot;
}

struct StoredTransaction {
  std::string transactional_id;
  std::optional<TransactionSnapshot> snapshot;  // none: a tombstone
};

// None for a key of a type that is not known.
Result<std::optional<StoredTransaction>> Parse(const records::RecordView& record) {
  wire::Reader in(AsBytes(*record.key));
  const std::int16_t type = in.ReadInt16();
  GNEISS_RETURN_IF_ERROR(in.status());
  if (type != TransactionLogKey::kRecordKey) return std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(TransactionLogKey key,
                          TransactionLogKey::Decode(in, kCoordinatorKeyVersion));
  StoredTransaction stored{std::move(key.transactional_id), std::nullopt};
  if (!record.value) return stored;
  GNEISS_ASSIGN_OR_RETURN(const TransactionLogValue value,
                          DecodeCoordinatorValue<TransactionLogValue>(AsBytes(*record.value)));
  GNEISS_ASSIGN_OR_RETURN(stored.snapshot, FromValue(value));
  return stored;
}

}  // namespace

Result<CoordinatorRecord> TransactionRecord(const std::string& transactional_id,
                                            const TransactionSnapshot& snapshot,
                                            std::int16_t cluster_version) {
  const TransactionLogKey key{.transactional_id = transactional_id};
  if (snapshot.phase == TransactionPhase::kDead) return EncodeTombstone(key);
  const std::int16_t version = cluster_version > 0 ? kFlexibleVersion : kPlainVersion;
  return EncodeRecord(key, ToValue(snapshot, version), version);
}

bool EndsTransaction(std::string_view batch_records) {
  wire::Reader in(AsBytes(batch_records));
  in.ReadVarint();                                        // length
  in.ReadInt8();                                          // attributes
  in.ReadVarlong();                                       // timestamp delta
  in.ReadVarint();                                        // offset delta
  in.ReadRaw(static_cast<std::size_t>(in.ReadVarint()));  // key
  const auto value = DecodeCoordinatorValue<TransactionLogValue>(
      in.ReadRaw(static_cast<std::size_t>(in.ReadVarint())));
  return value && value->transaction_status > std::to_underlying(TransactionPhase::kOngoing);
}

Status TransactionReplay::Add(const records::RecordBatchView& batch) {
  GNEISS_ASSIGN_OR_RETURN(records::RecordIterator iterator, records::RecordIterator::Open(batch));
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const std::optional<records::RecordView> record, iterator.Next());
    if (!record) return {};
    if (!record->key) continue;
    Result<std::optional<StoredTransaction>> stored = Parse(*record);
    if (!stored.has_value()) {
      LOG(WARNING) << "skipping unreadable __transaction_state record offset=" << record->offset
                   << " error=" << stored.error().detail;
    } else if (stored->has_value() && (*stored)->snapshot) {
      snapshots_.insert_or_assign(std::move((*stored)->transactional_id),
                                  std::move(*(*stored)->snapshot));
    } else if (stored->has_value()) {
      snapshots_.erase((*stored)->transactional_id);
    }
  }
}

}  // namespace gneiss::server

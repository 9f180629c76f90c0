// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <span>

#include "protocol/base/clock.h"
#include "protocol/error_codes.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/murmur2.h"
#include "server/base/burst_log.h"
#include "server/net/client/calls/produce.h"
#include "server/replica/partitions/partition_table.h"
#include "server/seed/apply.h"

namespace gneiss::seed {
namespace {

constexpr std::size_t kSeedBatchBytes = std::size_t{64} << 10;

using RecordSpan = std::span<const Record* const>;
using ProduceResult = client::Produce::Produced;

// Takes records from the front until it is full.
records::BatchBuilder FillBatch(RecordSpan pending, records::Codec codec, TimestampMs now) {
  records::BatchBuilder batch(records::BatchOptions{.codec = codec});
  for (const Record* const record : pending) {
    std::vector<records::HeaderView> headers;
    for (const auto& [key, value] : record->headers) headers.push_back({key, value});
    batch.Add(
        records::NewRecord{record->timestamp.value_or(now), record->key, record->value, headers});
    if (batch.size_in_bytes() >= kSeedBatchBytes) break;
  }
  return batch;
}

Result<ProduceResult> SendBatch(const TopicPartition& partition, records::BatchBuilder batch,
                                const Target& target) {
  GNEISS_ASSIGN_OR_RETURN(std::string bytes, batch.Build());
  const client::Produce call{.partitions = {{partition, SharedBytes::Own(std::move(bytes))}},
                             .acks = 1};
  GNEISS_ASSIGN_OR_RETURN(const auto reply, target.client.ToSelf().Call(call));
  return reply.partitions[0];
}

bool IsTooLarge(const ProduceResult& result) {
  return result.error_code == ToWire(protocol::ErrorCode::kMessageTooLarge) ||
         result.error_code == ToWire(protocol::ErrorCode::kRecordListTooLarge);
}

Status RefuseRecord(const Record& record, const ProduceResult& result, TimestampMs now) {
  if (IsTooLarge(result)) {
    return record.source.Refuse(
        "value", "the record exceeds max.message.bytes or segment.bytes of " + record.topic);
  }
  const std::string text = ErrorText(result.error_code, client::ErrorMessageOf(result));
  const protocol::ErrorCode code{result.error_code};
  if (code == protocol::ErrorCode::kInvalidTimestamp) {
    const std::string limit = record.timestamp > now ? "future than message.timestamp.after.max.ms"
                                                     : "past than message.timestamp.before.max.ms";
    return record.source.Refuse(
        "timestamp",
        "further in the " + limit + " allows; raise that config, or give the topic restore: true");
  }
  const bool blames_key = code == protocol::ErrorCode::kInvalidRecord && text.contains(" key");
  return record.source.Refuse(blames_key ? "key" : "value", text);
}

// A refused batch is halved until it fits, or until the record at fault is alone.
Status ProduceToPartition(const TopicPartition& partition, RecordSpan pending, const Target& target,
                          TimestampMs now) {
  while (!pending.empty()) {
    records::BatchBuilder batch = FillBatch(pending, records::Codec::kNone, now);
    const RecordSpan sent = pending.first(static_cast<std::size_t>(batch.record_count()));
    pending = pending.subspan(sent.size());
    GNEISS_ASSIGN_OR_RETURN(ProduceResult result, SendBatch(partition, std::move(batch), target));
    if (sent.size() == 1 && IsTooLarge(result)) {  // an exported record may only fit compressed
      GNEISS_ASSIGN_OR_RETURN(
          result, SendBatch(partition, FillBatch(sent, records::Codec::kGzip, now), target));
    }
    if (result.error_code == 0) continue;
    const bool is_invalid = IsTooLarge(result) || !result.record_errors.empty();
    if (sent.size() == 1 || !is_invalid) return RefuseRecord(*sent[0], result, now);
    GNEISS_RETURN_IF_ERROR(ProduceToPartition(partition, sent.first(sent.size() / 2), target, now));
    GNEISS_RETURN_IF_ERROR(
        ProduceToPartition(partition, sent.subspan(sent.size() / 2), target, now));
  }
  return {};
}

void WarnOfReplacedTimestamps(const TopicPartition& partition, RecordSpan pending,
                              const Target& target) {
  const auto found = target.broker.partitions().Find(partition.topic, partition.partition);
  if (found == nullptr || found->config->timestamp_type != records::TimestampType::kLogAppendTime)
    return;
  for (const Record* const record : pending) {
    if (!record->timestamp) continue;
    LOG_BURST(WARNING, "seed")
        << ": "
        << record->source
               .Refuse("timestamp",
                       "replaced, since the topic has LogAppendTime; restore: true keeps it")
               .error()
               .detail;
    return;
  }
}

}  // namespace

Status ProduceRecords(std::span<const Record> entries, const Target& target) {
  std::map<TopicPartition, std::vector<const Record*>> by_partition;
  for (const Record& record : entries) {
    GNEISS_ASSIGN_OR_RETURN(const std::int32_t count,
                            PartitionCount(target, record.source, record.topic, record.partition));
    const auto hash = static_cast<std::int32_t>(record.key ? records::Murmur2(*record.key) : 0);
    by_partition[{record.topic, PartitionId(record.partition.value_or(hash % count))}].push_back(
        &record);
  }
  const TimestampMs now = target.broker.clock().WallMs();
  for (const auto& [partition, pending] : by_partition) {
    WarnOfReplacedTimestamps(partition, pending, target);
    GNEISS_RETURN_IF_ERROR(ProduceToPartition(partition, pending, target, now));
  }
  return {};
}

}  // namespace gneiss::seed

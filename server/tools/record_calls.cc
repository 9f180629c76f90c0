// SPDX-License-Identifier: Apache-2.0
#include "server/tools/record_calls.h"

#include "protocol/base/clock.h"
#include "protocol/records/batch_builder.h"
#include "server/net/client/calls/produce.h"

namespace gneiss::tools {
namespace {

constexpr std::int32_t kRecordFetchBytes = 256 << 10;

Status CopyBatch(const records::RecordBatchView& batch, records::AbortedFilter& aborted,
                 FetchedRecords& fetched) {
  GNEISS_RETURN_IF_ERROR(batch.VerifyCrc());
  fetched.end = batch.header().next_offset().value();
  if (aborted.IsAborted(batch.header()) || batch.header().is_control()) return {};
  GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(batch));
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    if (!record) return {};
    if (record->offset.value() < fetched.first) continue;
    OwnedRecord& copy = fetched.by_offset[record->offset.value()];
    copy.key = record->key;
    copy.value = record->value;
    copy.timestamp = record->timestamp;
    for (const auto& header : record->headers) copy.headers.emplace_back(header.key, header.value);
  }
}

Status CopyBatches(client::FetchedBatches batches, FetchedRecords& fetched) {
  records::BatchScanner scanner(batches.bytes.view());
  while (true) {
    const auto batch = scanner.Next();
    // The last batch of a response may be truncated, but not the first.
    if (!batch && fetched.end == fetched.first) return std::unexpected(batch.error());
    if (!batch || !*batch) return {};
    GNEISS_RETURN_IF_ERROR(CopyBatch(**batch, batches.aborted, fetched));
  }
}

// After NETWORK_EXCEPTION the batch may be stored, and it has no producer id to deduplicate by.
bool IsRetriableWrite(protocol::ErrorCode code) {
  return code != protocol::ErrorCode::kNetworkException && IsRetriableForAdmin(code);
}

// False: the batch is too large for the topic.
bool ProduceOneBatch(Cluster& cluster, const TopicPartition& partition,
                     std::span<const OwnedRecord> owned, records::Codec codec) {
  records::BatchBuilder builder(records::BatchOptions{.codec = codec});
  for (const OwnedRecord& record : owned) {
    std::vector<records::HeaderView> headers;
    for (const auto& [key, value] : record.headers) headers.push_back({key, value});
    builder.Add(records::NewRecord{record.timestamp.value_or(Clock::System().WallMs()), record.key,
                                   record.value, headers});
  }
  const client::Produce call{
      .partitions = {{partition.ForCall(), SharedBytes::Own(ValueOrThrow(builder.Build()))}},
      .timeout_ms = cluster.timeout_ms()};
  return cluster.Retry({.timeout = cluster.call_time(), .is_retriable = IsRetriableWrite}, [&] {
    const auto result = cluster.Call(call, cluster.LeaderOf(partition.ForCall())).partitions[0];
    if (result.error_code == ToWire(protocol::ErrorCode::kMessageTooLarge)) return false;
    Check(result.error_code, result.error_message);
    return true;
  });
}

}  // namespace

std::size_t OwnedRecord::size_in_bytes() const {
  std::size_t bytes = (key ? key->size() : 0) + (value ? value->size() : 0);
  for (const auto& [name, text] : headers) bytes += name.size() + (text ? text->size() : 0);
  return bytes;
}

client::FetchedBatches FetchBatches(Cluster& cluster, const TopicPartition& partition,
                                    std::int64_t offset, std::int8_t isolation_level) {
  const client::Fetch call{
      {{partition.ForCall(), Offset(offset)}}, isolation_level, kRecordFetchBytes};
  return cluster.Retry([&] {
    const auto data = cluster.Call(call, cluster.LeaderOf(partition.ForCall())).partitions[0];
    Check(data.error_code);
    client::FetchedBatches fetched = client::BatchesOf(data);
    const std::int64_t end =
        isolation_level == server::kReadCommitted ? data.last_stable_offset : data.high_watermark;
    if (!fetched.bytes.empty() || offset >= end) return fetched;
    // Throttled. This code is retriable.
    throw Failure::Of(ToWire(protocol::ErrorCode::kLeaderNotAvailable),
                      "The leader returned no records.");
  });
}

FetchedRecords FetchRecords(Cluster& cluster, const TopicPartition& partition, std::int64_t offset,
                            std::int8_t isolation_level) {
  FetchedRecords fetched{.first = offset, .end = offset};
  try {
    const Status copied =
        CopyBatches(FetchBatches(cluster, partition, offset, isolation_level), fetched);
    if (!copied) throw KafkaError("CorruptRecordException", copied.error().detail);
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kOffsetOutOfRange &&
        failure.code() != protocol::ErrorCode::kUnknownTopicOrPartition)
      throw;
  }
  return fetched;
}

void ProduceRecords(Cluster& cluster, const TopicPartition& partition,
                    std::span<const OwnedRecord> owned) {
  std::size_t count = owned.size();
  while (!owned.empty()) {
    const auto batch = owned.first(std::min(count, owned.size()));
    // A single record may only ever have fitted compressed.
    if (ProduceOneBatch(cluster, partition, batch, records::Codec::kNone) ||
        (batch.size() == 1 && ProduceOneBatch(cluster, partition, batch, records::Codec::kGzip))) {
      owned = owned.subspan(batch.size());
      continue;
    }
    count = batch.size() / 2;
    if (count == 0) throw Failure::Of(ToWire(protocol::ErrorCode::kMessageTooLarge));
  }
}

}  // namespace gneiss::tools

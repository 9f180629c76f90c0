// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/produce_conditions.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <string>
#include <utility>

#include "protocol/base/backoff.h"
#include "protocol/records/event_headers.h"
#include "protocol/records/murmur2.h"
#include "server/base/burst_log.h"
#include "server/base/limits.h"
#include "server/base/text.h"
#include "server/config/event_topics.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/key_indexer.h"

namespace gneiss::server {
namespace {

// Their keys are in memory together, at 56 bytes each.
constexpr std::int64_t kConditionalRecordsPerRequestMax =
    std::int64_t{4} * limits::kEventBatchRecordsMax;
constexpr std::size_t kReportedConflictsMax = 1000;
// Each may cost a read from the page cache, of about 5 microseconds.
constexpr std::int64_t kConditionalRecordsOnLoopMax = 64;
// Also for a producer with acks=0 that has closed its connection already.
constexpr std::chrono::milliseconds kKeyIndexWaitMin{1000};

// After a retriable error, the second batch of a new producer could overtake its first.
void CloseForKeyIndex(RequestContext& ctx, const ProduceBatch& batch) {
  ctx.CloseConnection(
      "a write waited for the key index, which is being rebuilt or is held back by an open "
      "transaction or by replicas, or for the delivery of its key's timer, partition=" +
      batch.partition->tp.ToString());
}

struct KeyedRecordRules {
  const Partition& partition;
  std::size_t partition_count = 0;
  bool is_idempotent = false;
  // A seed brings records whose expectations refer to another log.
  bool ignores_conditions = false;

  // The detail of an error is for the producer.
  Result<engine::KeyedRecord> Check(const records::RecordView& record) const {
    if (!record.key) return Fail(Errc::kInvalidArgument, "the topic needs a key in each record");
    const std::size_t home = records::Murmur2(*record.key) % partition_count;
    if (std::cmp_not_equal(home, partition.tp.partition.value())) {
      return Fail(
          Errc::kInvalidArgument,
          "the key belongs in partition " + std::to_string(home) +
              ": use Java's partitioner, which in librdkafka is partitioner=murmur2_random");
    }
    for (const records::HeaderView& header : record.headers) {
      const auto meant = ignores_conditions ? std::nullopt : records::MisspeltHeader(header.key);
      if (meant)
        return Fail(Errc::kInvalidArgument, "a header must be spelt " + std::string(*meant));
    }
    GNEISS_ASSIGN_OR_RETURN(auto expected, records::ExpectedOffsetOf(record.headers));
    if (ignores_conditions) expected.reset();
    if (expected && !is_idempotent)
      return Fail(Errc::kInvalidArgument, "gneiss.expected.offset needs enable.idempotence=true");
    if (partition.config->events.delay_target) {
      GNEISS_RETURN_IF_ERROR(records::DeliverKeyOf(record.headers));
      GNEISS_ASSIGN_OR_RETURN(const auto time, records::DeliverAtOf(record.headers));
      if (record.value && !time)
        return Fail(Errc::kInvalidArgument, "a timer needs the header gneiss.deliver.at");
    }
    return engine::KeyedRecord{*record.key, !record.value.has_value(), expected};
  }

  // Why a header of the record has no effect, which its writer probably does not intend.
  std::optional<std::string> IneffectiveHeader(const records::RecordView& record) const {
    if (ignores_conditions) return std::nullopt;
    for (const auto& [name, value] : record.headers) {
      if (name == records::kExpectedOffsetHeader || name == records::kDelaySourceHeader) continue;
      if (name != records::kDeliverAtHeader && name != records::kDeliverKeyHeader) {
        if (records::LooksLikeOwnHeader(name))
          return "the header " + Quotable(name) + " is unknown";
      } else if (!partition.config->events.delay_target) {
        return "the header " + std::string(name) + " needs a topic with gneiss.delay.target";
      } else if (!record.value && name == records::kDeliverAtHeader) {
        return "a record without a value cancels its timer, and gneiss.deliver.at does not delay "
               "that";
      }
    }
    return std::nullopt;
  }
};

// Not all clients show the message.
void RefuseMisuse(const RequestContext& ctx, ProduceBatch& batch, std::int32_t index,
                  const std::string& why) {
  Refuse(ErrorCode::kPolicyViolation, *batch.answer);
  batch.answer->error_message = why;
  batch.answer->record_errors.push_back({index, why});
  batch.partition->traffic->misuse_refused_batches.Add(1);
  LOG_BURST(WARNING, "refusing a batch with POLICY_VIOLATION")
      << " partition=" << batch.partition->tp << " client_id=" << Quotable(ctx.client_id()) << ": "
      << why;
}

void ReportIneffectiveHeader(const RequestContext& ctx, ProduceBatch& batch,
                             const std::string& why) {
  if (std::exchange(batch.has_ineffective_header, true)) return;  // before it had to wait
  batch.partition->traffic->ineffective_header_batches.Add(1);
  LOG_EVERY_T(WARNING, 10) << "a header has no effect, and is stored because of "
                           << kStrictHeadersConfig << "=false partition=" << batch.partition->tp
                           << " client_id=" << Quotable(ctx.client_id()) << ": " << why;
}

// Misuse is answered, and is no error here. kWouldBlock: try again. With ReadTier::kMemory it
// answers and reports nothing, and fails instead.
Status PrepareKeysOf(const RequestContext& ctx, const MetadataImage& image, ProduceBatch& batch,
                     engine::ReadTier tier) {
  const Partition& partition = *batch.partition;
  const auto topic = image.FindTopic(partition.topic_id);
  if (topic == nullptr || topic->partitions.empty()) return Fail(Errc::kNotLeader, "no such topic");
  GNEISS_ASSIGN_OR_RETURN(const auto view, records::RecordBatchView::Parse(batch.records.view()));
  GNEISS_ASSIGN_OR_RETURN(
      auto iterator,
      records::RecordIterator::Open(view, {.decompressed_bytes_max = limits::kEventBatchBytesMax}));
  const KeyedRecordRules rules{partition, topic->partitions.size(), view.header().has_producer_id(),
                               ctx.origin() == RequestOrigin::kBroker};
  std::vector<engine::KeyedRecord> keyed;
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    if (!record) break;
    const Result<engine::KeyedRecord> checked = rules.Check(*record);
    const auto doubt = checked ? rules.IneffectiveHeader(*record) : checked.error().detail;
    if (doubt && tier == engine::ReadTier::kMemory) return Fail(Errc::kWouldBlock, *doubt);
    if (doubt && (!checked || partition.config->events.has_strict_headers)) {
      RefuseMisuse(ctx, batch, record->index, *doubt);
      return {};
    }
    if (doubt) ReportIneffectiveHeader(ctx, batch, *doubt);
    keyed.push_back(*checked);
  }
  GNEISS_ASSIGN_OR_RETURN(batch.keys,
                          ctx.broker().key_indexer()->index().Prepare(*partition.log, keyed, tier));
  batch.terms.keys = batch.keys.get();
  return {};
}

bool NeedsKeys(const ProduceBatch& batch) {
  return HasConditions(batch) && batch.answer->error_code == 0;
}

// Returns a batch that has to wait, and then keeps no keys: their pins would keep tails full.
const ProduceBatch* PrepareAllKeys(const RequestContext& ctx, std::vector<ProduceBatch>& batches) {
  const MetadataImagePtr image = ctx.broker().metadata().image();
  std::int64_t count = 0;
  for (ProduceBatch& batch : batches) {
    if (!NeedsKeys(batch)) continue;
    count += (*batch.validated)->header.record_count;
    const Status prepared = count > kConditionalRecordsPerRequestMax
                                ? Fail(Errc::kMessageTooLarge, "too many records")
                                : PrepareKeysOf(ctx, *image, batch, engine::ReadTier::kAll);
    if (prepared) continue;
    if (prepared.error().code == Errc::kWouldBlock) {
      for (ProduceBatch& other : batches) other.keys.reset();
      return &batch;
    }
    Refuse(ToKafka(prepared.error().code), *batch.answer);
  }
  return nullptr;
}

const ProduceBatch* FirstWithoutRoom(Broker& broker, const std::vector<ProduceBatch>& batches) {
  for (const ProduceBatch& batch : batches) {
    const Partition& partition = *batch.partition;
    if (!NeedsKeys(batch) || broker.key_indexer()->index().HasRoom(
                                 *partition.log, (*batch.validated)->header.producer_id))
      continue;
    const PartitionPtr current =
        broker.partitions().Find(partition.tp.topic, partition.tp.partition);
    const bool leads = current != nullptr && current->log == partition.log;
    const KeyIndexer& indexer = *broker.key_indexer();
    if (leads && !indexer.IsDiskFull(*partition.log) && !indexer.FailureOf(*partition.log))
      return &batch;
    Refuse(leads ? ErrorCode::kKafkaStorageError : ErrorCode::kNotLeaderOrFollower, *batch.answer);
  }
  return nullptr;
}

}  // namespace

bool PrepareConditionsOnLoop(const RequestContext& ctx, std::vector<ProduceBatch>& batches) {
  const engine::KeyIndex& index = ctx.broker().key_indexer()->index();
  const MetadataImagePtr image = ctx.broker().metadata().image();
  std::int64_t count = 0;
  const auto prepare = [&](ProduceBatch& batch) {
    if (!HasConditions(batch)) return true;
    if (!*batch.validated) return false;
    const records::ValidatedBatch& valid = **batch.validated;
    count += valid.header.record_count;
    return count <= kConditionalRecordsOnLoopMax &&
           index.HasRoom(*batch.partition->log, valid.header.producer_id) &&
           PrepareKeysOf(ctx, *image, batch, engine::ReadTier::kMemory);
  };
  if (std::ranges::all_of(batches, prepare)) return true;
  for (ProduceBatch& batch : batches) batch.keys.reset();
  return false;
}

asio::awaitable<bool> PrepareConditions(RequestContext& ctx, std::int32_t timeout_ms,
                                        std::vector<ProduceBatch>& batches) {
  using std::chrono::milliseconds;
  Broker& broker = ctx.broker();
  const TimePoint start = Clock::System().Now();
  const auto prepare = [&] {
    const ThreadTime time(ctx);
    return PrepareAllKeys(ctx, batches);
  };
  for (Backoff backoff(milliseconds(1), milliseconds(20));;) {
    const ProduceBatch* waiting = FirstWithoutRoom(broker, batches);
    if (waiting == nullptr)
      waiting = co_await broker.queues().key_index().Run(prepare, KeptClaimOf(ctx));
    if (waiting == nullptr) break;
    if (Clock::System().Now() - start >=
        std::max(milliseconds(ctx.closed() ? 0 : timeout_ms), kKeyIndexWaitMin)) {
      CloseForKeyIndex(ctx, *waiting);
      co_return false;
    }
    if (!backoff.is_at_max()) broker.key_indexer()->Wake();
    asio::steady_timer pause(ctx.executor(), backoff.Next());
    co_await pause.async_wait(asio::use_awaitable);
  }
  std::erase_if(batches, [](const ProduceBatch& batch) { return batch.answer->error_code != 0; });
  co_return true;
}

void RefuseIgnoredHeaders(const RequestContext& ctx, std::vector<ProduceBatch>& batches) {
  std::erase_if(batches, [&ctx](ProduceBatch& batch) {
    const std::int32_t index = (*batch.validated)->event_header_index;
    if (index < 0 || HasConditions(batch) || !batch.partition->config->events.has_strict_headers ||
        ctx.origin() == RequestOrigin::kBroker)
      return false;
    RefuseMisuse(ctx, batch, index,
                 "this ordinary topic would ignore the record's gneiss.* header: create it with "
                 "gneiss.conditional.append or gneiss.delay.target, or set "
                 "gneiss.strict.headers=false to store such headers");
    return true;
  });
}

bool FinishConditions(RequestContext& ctx, std::vector<ProduceBatch>& batches) {
  bool stays_open = true;
  for (ProduceBatch& batch : batches) {
    const std::unique_ptr<engine::PreparedKeys> keys = std::move(batch.keys);
    if (keys == nullptr) continue;
    if (keys->is_outdated && std::exchange(stays_open, false)) CloseForKeyIndex(ctx, batch);
    ProduceAnswer& answer = *batch.answer;
    for (const auto& [index, expected, actual] : keys->conflicts) {
      if (answer.record_errors.size() == kReportedConflictsMax) break;
      const std::string text = "conflict expected=" + std::to_string(expected.value()) +
                               " actual=" + std::to_string(actual.value());
      if (!answer.error_message) answer.error_message = text;
      answer.record_errors.push_back({index, text});
    }
  }
  return stays_open;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/embed/embedded_log.h"

#include <algorithm>
#include <future>
#include <utility>

#include "engine/api/aborted_in_view.h"
#include "protocol/base/lost_pages.h"
#include "protocol/records/aborted_filter.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/record_iterator.h"
#include "server/metadata/validation_rules.h"

namespace gneiss::server {
namespace {

Result<records::ValidatedBatch> EncodeRecords(const std::vector<embed::Record>& all,
                                              const TopicConfig& config) {
  if (all.empty()) return Fail(Errc::kInvalidArgument, "There are no records to append.");
  const TimestampMs now = Clock::System().WallMs();
  records::BatchBuilder builder;
  std::vector<records::HeaderView> headers;
  for (const embed::Record& record : all) {
    if (record.timestamp_ms < -1) return Fail(Errc::kInvalidArgument, "A timestamp is negative.");
    headers.clear();
    for (const embed::Header& header : record.headers)
      headers.push_back({header.key, header.value});
    builder.Add({.timestamp = record.timestamp_ms == -1 ? now : record.timestamp_ms,
                 .key = record.key,
                 .value = record.value,
                 .headers = headers});
    if (std::cmp_greater(builder.size_in_bytes(), config.max_message_bytes)) {
      return Fail(Errc::kInvalidArgument, "The records exceed max.message.bytes=" +
                                              std::to_string(config.max_message_bytes) + ".");
    }
  }
  GNEISS_ASSIGN_OR_RETURN(std::string bytes, builder.Build());
  auto batch = records::ValidateForAppend(SharedBytes::Own(std::move(bytes)),
                                          ValidationRulesOf(config), now);
  if (batch) return std::move(*batch);
  const auto& of_records = batch.error().record_errors;
  return Fail(Errc::kInvalidArgument,
              of_records.empty() ? batch.error().detail : of_records.front().text);
}

Status DecodeRecords(const records::RecordBatchView& batch, Offset from,
                     std::vector<embed::Record>& out) {
  GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(batch));
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto stored, iterator.Next());
    if (!stored) return {};
    if (stored->offset < from) continue;
    embed::Record& record = out.emplace_back();
    record.key = stored->key;
    record.value = stored->value;
    record.timestamp_ms = stored->timestamp;
    record.offset = stored->offset.value();
    for (const records::HeaderView& header : stored->headers) {
      record.headers.push_back({std::string(header.key), std::optional<std::string>(header.value)});
    }
  }
}

Result<embed::ReadResult> ReadCommitted(const engine::PartitionLog& log, Offset from,
                                        const engine::ReadLimits& limits) {
  GNEISS_ASSIGN_OR_RETURN(engine::ReadView view, log.Read(from, limits));
  if (view.batches.empty())
    return embed::ReadResult{.next_offset = std::max(from, limits.upper_bound).value()};
  GNEISS_ASSIGN_OR_RETURN(const auto aborted, engine::AbortedInView(log, from, view));
  records::AbortedFilter filter(aborted);
  GNEISS_ASSIGN_OR_RETURN(const auto last, records::BatchHeader::Parse(view.batches.back().view()));
  embed::ReadResult result{.next_offset = last.next_offset().value()};
  for (const SharedBytes& bytes : view.batches) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(bytes.view()));
    if (!filter.IsAborted(batch.header()) && !batch.header().is_control()) {
      GNEISS_RETURN_IF_ERROR(DecodeRecords(batch, from, result.records));
    }
    if (LostPages::Overlap(bytes.view())) return Fail(Errc::kStorage, "A file cannot be read.");
  }
  return result;
}

class EmbeddedLog final : public embed::Log {
 public:
  EmbeddedLog(std::shared_ptr<EmbeddedStorage> storage, const Partition& partition)
      : storage_(std::move(storage)), tp_(partition.tp), topic_id_(partition.topic_id) {}

  embed::Status Append(const std::vector<embed::Record>& all, std::int64_t* first_offset) override {
    return Use([&](const Partition& partition) -> Status {
      GNEISS_ASSIGN_OR_RETURN(auto batch, EncodeRecords(all, *partition.config));
      std::promise<Result<engine::AppendResult>> promise;
      auto future = promise.get_future();
      partition.log->Append(std::move(batch), [done = std::move(promise)](
                                                  Result<engine::AppendResult> result) mutable {
        done.set_value(std::move(result));
      });
      GNEISS_ASSIGN_OR_RETURN(const engine::AppendResult appended, future.get());
      if (first_offset != nullptr) *first_offset = appended.base_offset.value();
      return {};
    });
  }

  embed::Status Read(std::int64_t offset, std::size_t max_bytes,
                     embed::ReadResult* result) const override {
    return Use([&](const Partition& partition) -> Status {
      const engine::PartitionLog& log = *partition.log;
      while (true) {
        const engine::LogOffsets before = log.offsets();
        const engine::ReadLimits limits{.bytes_max = max_bytes, .upper_bound = before.last_stable};
        GNEISS_ASSIGN_OR_RETURN(auto read, ReadCommitted(log, Offset(offset), limits));
        if (engine::WereRecordsRemoved(Offset(offset), before, log.offsets())) continue;
        *result = std::move(read);
        return {};
      }
    });
  }

  embed::Status GetOffsets(embed::OffsetRange* offsets) const override {
    return Use([&](const Partition& partition) {
      const engine::LogOffsets now = partition.log->offsets();
      *offsets = {.start = now.log_start.value(), .end = now.last_stable.value()};
      return Status();
    });
  }

 private:
  // Looked up each time, since a change of the topic's settings replaces the Partition.
  embed::Status Use(const std::function<Status(const Partition&)>& call) const {
    return storage_->Use([&](const EmbeddedStorage::Parts& parts) -> Status {
      const PartitionPtr partition = parts.partitions->Find(tp_.topic, tp_.partition);
      if (partition != nullptr && partition->topic_id == topic_id_) return call(*partition);
      return Fail(Errc::kNotFound, "The topic " + tp_.topic + " was deleted.");
    });
  }

  const std::shared_ptr<EmbeddedStorage> storage_;
  const TopicPartition tp_;
  const Uuid topic_id_;
};

}  // namespace

std::unique_ptr<embed::Log> NewEmbeddedLog(std::shared_ptr<EmbeddedStorage> storage,
                                           const Partition& partition) {
  return std::make_unique<EmbeddedLog>(std::move(storage), partition);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/produce_schema_ids.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "server/base/loops/await_callback.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/net/dispatch/claim.h"
#include "server/registry/serde/schema_id.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/parsing.h"
#include "server/registry/store/queries.h"

namespace gneiss::server {
namespace {

// A compressed batch is decompressed whole.
constexpr std::size_t kSchemaCheckedBytesMax = std::size_t{64} << 20;
constexpr std::size_t kSchemaRecordErrorsMax = 100;

// Checks the keys or the values of one batch. Threads: one, not an event loop.
class SchemaIdCheck {
 public:
  SchemaIdCheck(SchemaRegistry& schemas, const Partition& partition, registry::RecordPart part)
      : schemas_(schemas),
        topic_(partition.tp.topic),
        part_(part),
        rule_(part == registry::RecordPart::kKey ? partition.config->key_schema
                                                 : partition.config->value_schema) {}

  // Says nothing about other subjects, which the producer may not be allowed to describe.
  std::optional<std::string> ProblemOf(const records::RecordView& record) {
    if (!rule_.enabled || !registry::BytesOf(record, part_)) return std::nullopt;
    const auto data = registry::ReadSchemaId(record, part_);
    if (!data) return "The " + registry::RecordPartName(part_) + " has no schema id.";
    if (accepted_.contains({data->id, data->guid})) return std::nullopt;
    if (schemas_.Read([&](const registry::State& state) { return IsInSubject(state, *data); }))
      return std::nullopt;
    return "Schema id " + data->IdText() + " of the " + registry::RecordPartName(part_) +
           " is not registered under subject " + SubjectFor("<record name>") + ".";
  }

 private:
  std::string SubjectFor(const std::string& record_name) const {
    if (rule_.strategy == SubjectNameStrategy::kTopicName)
      return registry::TopicSubject(topic_, part_);
    return rule_.strategy == SubjectNameStrategy::kRecordName ? record_name
                                                              : topic_ + "-" + record_name;
  }

  bool IsInSubject(const registry::State& state, const registry::SerializedData& data) {
    const registry::State::Entries& versions =
        data.guid ? state.WithGuid(*data.guid) : state.WithId(registry::kDefaultContext, data.id);
    if (versions.empty()) return false;
    std::string record_name;
    bool depends_on_payload = false;
    if (rule_.strategy != SubjectNameStrategy::kTopicName) {
      const auto schema = registry::ParseEntry(state, *versions.begin());
      if (!schema) return false;
      record_name = (*schema)->RecordName(data.after_id);
      depends_on_payload = (*schema)->type() == registry::SchemaType::kProtobuf;
    }
    const std::string subject = registry::ResolveAlias(state, SubjectFor(record_name));
    const bool is_found = std::ranges::any_of(
        versions, [&](const registry::EntryPtr& entry) { return entry->subject == subject; });
    if (is_found && !depends_on_payload) accepted_.emplace(data.id, data.guid);
    return is_found;
  }

  SchemaRegistry& schemas_;
  const std::string& topic_;
  const registry::RecordPart part_;
  const SchemaValidation rule_;
  std::set<std::pair<std::int32_t, std::optional<Uuid>>> accepted_;
};

Result<std::vector<records::RecordError>> SchemaIdErrors(SchemaRegistry& schemas,
                                                         const ProduceBatch& batch) {
  GNEISS_ASSIGN_OR_RETURN(const auto view, records::RecordBatchView::Parse(batch.records.view()));
  GNEISS_ASSIGN_OR_RETURN(
      auto iterator,
      records::RecordIterator::Open(view, {.decompressed_bytes_max = kSchemaCheckedBytesMax}));
  SchemaIdCheck keys(schemas, *batch.partition, registry::RecordPart::kKey);
  SchemaIdCheck values(schemas, *batch.partition, registry::RecordPart::kValue);
  std::vector<records::RecordError> errors;
  while (errors.size() < kSchemaRecordErrorsMax) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    if (!record) break;
    std::optional<std::string> problem = keys.ProblemOf(*record);
    if (!problem) problem = values.ProblemOf(*record);
    if (problem) errors.push_back({record->index, std::move(*problem)});
  }
  return errors;
}

struct UncheckedBatch {
  ProduceBatch* batch;
  records::ValidationFailure failure;  // unless a further check passes
};

// Removes the batches that pass. True if none is left.
bool CheckSchemaIds(SchemaRegistry& schemas, std::vector<UncheckedBatch>& unchecked) {
  for (const UncheckedBatch& one : std::exchange(unchecked, {})) {
    const auto errors = SchemaIdErrors(schemas, *one.batch);
    if (!errors) {
      unchecked.push_back({one.batch, {.code = errors.error().code}});
    } else if (!errors->empty()) {
      unchecked.push_back({one.batch, {.message = errors->front().text, .record_errors = *errors}});
    }
  }
  return unchecked.empty();
}

}  // namespace

asio::awaitable<void> ValidateSchemaIds(RequestContext& ctx, std::vector<ProduceBatch>& batches) {
  SchemaRegistry* const schemas = ctx.broker().schema_registry();
  std::vector<UncheckedBatch> unchecked;
  for (ProduceBatch& batch : batches) {
    if (NeedsSchemaIds(batch)) unchecked.push_back({&batch, {}});
  }
  const auto check = [&] {
    const ThreadTime time(ctx);
    return CheckSchemaIds(*schemas, unchecked);
  };
  std::optional<records::ValidationFailure> unavailable;
  if (schemas == nullptr) {
    unavailable = records::ValidationFailure{
        .message =
            "The topic has schema validation, but the broker has no schema.registry.listeners."};
  } else if (!co_await ctx.broker().queues().cpu().Run(check, KeptClaimOf(ctx))) {
    // The schema may have been registered at another broker a moment ago.
    const auto catch_up = [schemas](auto done) { schemas->CatchUpAsync(std::move(done)); };
    const Status caught_up = co_await AwaitCallback<Status>(catch_up);
    if (caught_up) {
      co_await ctx.broker().queues().cpu().Run(check, KeptClaimOf(ctx));
    } else {
      unavailable = records::ValidationFailure{.code = Errc::kTimedOut,  // producers retry
                                               .message = "The Schema Registry is not available."};
    }
  }
  for (const UncheckedBatch& one : unchecked)
    one.batch->validated.emplace(std::unexpect, unavailable.value_or(one.failure));
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_decoder.h"

#include <chrono>
#include <map>
#include <utility>

#include "server/admin/console/schema_routes.h"
#include "server/registry/serde/schema_id.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/parsing.h"

namespace gneiss::server::console {
namespace {

// For one request. A scan checks its own, shorter deadline only between batches.
constexpr std::chrono::seconds kDecodeTimeMax{5};
constexpr std::size_t kDecoderSchemasMax = 100;

class RegistryDecoder {
 public:
  RegistryDecoder(const ConsoleRequest& request, std::string topic)
      : request_(request),
        topic_(std::move(topic)),
        deadline_(request.broker.clock().Now() + kDecodeTimeMax) {}

  DecodedRecord operator()(const records::RecordView& record) {
    return {Decode(record, registry::RecordPart::kKey),
            Decode(record, registry::RecordPart::kValue)};
  }

 private:
  struct Found {
    registry::EntryPtr entry{};  // null: unknown, or not authorized
    registry::Outcome<registry::SchemaPtr> schema{};
  };

  std::optional<DecodedField> Decode(const records::RecordView& record, registry::RecordPart part) {
    const auto data = registry::ReadSchemaId(record, part);
    if (!data || request_.broker.clock().Now() >= deadline_) return std::nullopt;
    const auto& [entry, schema] = Find(*data, registry::TopicSubject(topic_, part));
    if (entry == nullptr) return std::nullopt;
    DecodedField field{.schema = SchemaVersionJson(*entry)};
    if (schema) {
      field.json = (*schema)->PayloadToJson(data->Payload());
    } else {
      field.json = Fail(Errc::kInvalidArgument, schema.error().message);
    }
    return field;
  }

  const Found& Find(const registry::SerializedData& data, const std::string& subject) {
    if (found_.size() > kDecoderSchemasMax) found_.clear();
    const auto [known, is_new] = found_.try_emplace({subject, data.IdText()});
    if (!is_new) return known->second;
    SchemaRegistry& schemas = *request_.broker.schema_registry();
    const auto look_up = [&](const registry::State& state) { return LookUp(state, data, subject); };
    known->second = schemas.Read(look_up);
    if (known->second.entry == nullptr && !std::exchange(has_caught_up_, true) &&
        CatchUpBriefly(schemas)) {
      known->second = schemas.Read(look_up);
    }
    return known->second;
  }

  // Prefers the topic's own subject.
  Found LookUp(const registry::State& state, const registry::SerializedData& data,
               const std::string& subject) const {
    Found found;
    for (const registry::EntryPtr& entry : registry::VersionsWithId(state, data, subject)) {
      const bool is_better = found.entry == nullptr || entry->subject == subject;
      if (is_better && MayDescribeSubject(request_, entry->subject)) found.entry = entry;
    }
    if (found.entry != nullptr) found.schema = registry::ParseEntry(state, found.entry);
    return found;
  }

  const ConsoleRequest& request_;
  std::string topic_;
  TimePoint deadline_;
  std::map<std::pair<std::string, std::string>, Found> found_;  // by subject and id
  bool has_caught_up_ = false;
};

}  // namespace

RecordDecoder MakeRecordDecoder(const ConsoleRequest& request, const std::string& topic) {
  if (request.broker.schema_registry() == nullptr) return {};
  return RegistryDecoder(request, topic);
}

}  // namespace gneiss::server::console

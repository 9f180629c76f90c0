// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_decoder.h"

#include <chrono>
#include <map>
#include <utility>

#include "protocol/messages/coordinator_json.h"
#include "protocol/wire/reader.h"
#include "server/admin/console/schema_routes.h"
#include "server/registry/serde/schema_id.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/parsing.h"
#include "server/registry/store/queries.h"

namespace gneiss::server::console {
namespace {

// For one request. A scan checks its own, shorter deadline only between batches.
constexpr std::chrono::seconds kDecodeTimeMax{5};
constexpr std::size_t kDecoderSchemasMax = 100;

// The key begins with the record's type, and the value with its version.
std::optional<DecodedField> DecodeCoordinatorRecord(std::string_view topic,
                                                    const records::RecordView& record,
                                                    registry::RecordPart part) {
  const bool is_key = part == registry::RecordPart::kKey;
  wire::Reader key(AsBytes(record.key.value_or("")));
  wire::Reader value(AsBytes(record.value.value_or("")));
  const std::int16_t type = key.ReadInt16();
  if (!key.ok()) return std::nullopt;
  for (const protocol::CoordinatorMessage& message : protocol::CoordinatorMessages()) {
    if (message.record_key != type || message.topic != topic ||
        message.name.ends_with("Key") != is_key)
      continue;
    return DecodedField{
        .text = is_key ? message.to_json(key, 0) : message.to_json(value, value.ReadInt16()),
        .record_type = message.name};
  }
  return std::nullopt;
}

class TopicDecoder {
 public:
  TopicDecoder(const ConsoleRequest& request, std::string topic, const RenderOptions& options)
      : request_(request),
        topic_(std::move(topic)),
        options_(options),
        deadline_(request.broker.clock().Now() + kDecodeTimeMax) {}

  DecodedRecord operator()(const records::RecordView& record) {
    return {Decode(record, registry::RecordPart::kKey, options_.key_format),
            Decode(record, registry::RecordPart::kValue, options_.value_format)};
  }

 private:
  struct Found {
    registry::EntryPtr entry{};  // null: unknown, or not authorized
    registry::Outcome<registry::SchemaPtr> schema{};
    bool is_of_topic = false;  // under TopicNameStrategy
  };

  std::optional<DecodedField> Decode(const records::RecordView& record, registry::RecordPart part,
                                     FieldFormat format) {
    const std::optional<std::string_view> bytes = registry::BytesOf(record, part);
    if (!bytes) return std::nullopt;
    if (IsFixedWidth(format)) return DecodedField{FixedWidthToText(format, *bytes)};
    if (!UsesSchemas(format)) return std::nullopt;
    if (IsInternalTopic(topic_)) return DecodeCoordinatorRecord(topic_, record, part);
    if (request_.broker.schema_registry() == nullptr) return std::nullopt;
    const auto data = registry::ReadSchemaId(record, part);
    if (!data || request_.broker.clock().Now() >= deadline_) return std::nullopt;
    const Found& found = Find(*data, registry::TopicSubject(topic_, part));
    if (found.entry == nullptr) return std::nullopt;
    DecodedField field{.schema = SchemaVersionJson(*found.entry)};
    if (found.schema) {
      field.parsed_schema = *found.schema;
      field.text = field.parsed_schema->PayloadToJson(data->Payload());
    } else {
      field.text = Fail(Errc::kInvalidArgument, found.schema.error().message);
    }
    // A long from 2^24 up looks like a schema id with three bytes of payload.
    const bool may_be_long =
        format == FieldFormat::kAuto && bytes->size() == sizeof(std::int64_t) && data->body.empty();
    if (!may_be_long || found.is_of_topic || (field.text && IsNamedAfterRecord(found, *data)))
      return field;
    return std::nullopt;
  }

  bool IsNamedAfterRecord(const Found& found, const registry::SerializedData& data) const {
    const std::string name = (*found.schema)->RecordName(data.Payload());
    return found.entry->subject == name || found.entry->subject == topic_ + "-" + name;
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
    if (found.entry == nullptr) return found;
    found.schema = registry::ParseEntry(state, found.entry);
    found.is_of_topic = registry::SplitSubject(found.entry->subject).name == subject ||
                        found.entry->subject == registry::ResolveAlias(state, subject);
    return found;
  }

  const ConsoleRequest& request_;
  std::string topic_;
  RenderOptions options_;
  TimePoint deadline_;
  std::map<std::pair<std::string, std::string>, Found> found_;  // by subject and id
  bool has_caught_up_ = false;
};

}  // namespace

RecordDecoder MakeRecordDecoder(const ConsoleRequest& request, const std::string& topic,
                                const RenderOptions& options) {
  const bool has_schemas = request.broker.schema_registry() != nullptr || IsInternalTopic(topic);
  for (const FieldFormat format : {options.key_format, options.value_format}) {
    if (IsFixedWidth(format) || (has_schemas && UsesSchemas(format)))
      return TopicDecoder(request, topic, options);
  }
  return {};
}

}  // namespace gneiss::server::console

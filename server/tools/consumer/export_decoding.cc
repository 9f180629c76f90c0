// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/export_decoding.h"

#include "protocol/base/utf8.h"
#include "server/registry/serde/schema_id.h"
#include "server/registry/store/parsing.h"
#include "server/registry/store/queries.h"

namespace gneiss::tools {
namespace {

void DecodeExportedField(const registry::State& state, const std::string& subject,
                         seed::NullableBytes& bytes, seed::Serialization& serialization) {
  if (!bytes) return;
  const auto data = registry::ReadSchemaIdPrefix(*bytes);
  if (!data || data->guid) return;
  const auto entry = registry::GetById(state, data->id, registry::ResolveAlias(state, subject));
  if (!entry) return;
  const registry::SchemaPtr schema = registry::ParseEntry(state, *entry).value_or(nullptr);
  if (schema == nullptr) return;
  const std::string json = schema->PayloadToJson(data->after_id).value_or("");
  if (!json.starts_with('{') || !IsUtf8(json)) return;  // other text could be taken for a string
  // Without the subject, a seed takes it for plain Avro, which 0.3.0 exported.
  seed::SchemaChoice choice{
      .subject = subject, .id = data->id, .message = schema->RecordName(data->after_id)};
  if (choice.message == schema->RecordName("")) choice.message.clear();
  const Result<registry::Json> value = registry::ParseJson(json);
  const registry::PayloadOptions options{.message = choice.message};
  if (!value || registry::SerializeValue(*schema, data->id, *value, options).value_or("") != *bytes)
    return;
  bytes = json;
  serialization.schema = std::make_shared<const seed::SchemaChoice>(std::move(choice));
}

}  // namespace

void DecodeForExport(const registry::State& state, seed::Record& record) {
  DecodeExportedField(state, registry::TopicSubject(record.topic, registry::RecordPart::kKey),
                      record.key, record.key_serialization);
  DecodeExportedField(state, registry::TopicSubject(record.topic, registry::RecordPart::kValue),
                      record.value, record.value_serialization);
}

}  // namespace gneiss::tools

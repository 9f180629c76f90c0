// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/key_encodings.h"

#include <algorithm>
#include <vector>

#include "protocol/base/big_endian.h"
#include "protocol/base/text.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/record_decoder.h"
#include "server/admin/console/record_read.h"
#include "server/admin/console/schema_routes.h"
#include "server/registry/serde/schema_id.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/parsing.h"
#include "server/registry/store/queries.h"

namespace gneiss::server::console {
namespace {

// Each form takes a request to each leader.
constexpr std::size_t kKeyVersionsMax = 32;

// Compact JSON as Python's json.dumps writes it.
std::string WithSpacesAfterSeparators(std::string_view json) {
  std::string spaced;
  bool is_in_string = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    spaced += c;
    if (c == '\\') spaced += json.substr(++i, 1);
    if (c == '"') is_in_string = !is_in_string;
    if (!is_in_string && (c == ',' || c == ':')) spaced += ' ';
  }
  return spaced;
}

std::vector<std::string> KeyPayloads(const registry::Schema& schema,
                                     const std::vector<std::string>& texts,
                                     std::string_view message) {
  std::vector<std::string> payloads;
  for (const std::string& text : texts) {
    const Result<registry::Json> value = registry::ParseJson(text);
    if (!value) continue;
    const Result<std::string> payload = schema.ValueToPayload(*value, {.message = message});
    if (!payload) continue;
    payloads.push_back(*payload);
    if (schema.type() == registry::SchemaType::kJson)
      payloads.push_back(WithSpacesAfterSeparators(*payload));
  }
  return payloads;
}

}  // namespace

Result<KeyEncodings> KeyEncodings::Parse(const ConsoleRequest& request, const std::string& text) {
  const std::string_view name = QueryText(request.http.target.query, "key_format");
  GNEISS_ASSIGN_OR_RETURN(const FieldFormat format,
                          ParseFieldFormat(name.empty() ? "auto" : name, "key_format"));
  KeyEncodings key(request, text, format);
  if (UsesSchemas(format)) {
    key.AddGuesses();
    return key;
  }
  std::optional<std::string> bytes = TextToBytes(format, text);
  if (!bytes)
    return Fail(Errc::kInvalidArgument, "the key is not a valid " + std::string(name) + " value");
  key.AddStored(std::move(*bytes));
  if (format == FieldFormat::kUuid) key.AddStored(text);  // Kafka's UUIDSerializer writes text
  return key;
}

void KeyEncodings::AddStored(std::string bytes) {
  if (std::ranges::count(forms_.stored, bytes) == 0) forms_.stored.push_back(std::move(bytes));
}

void KeyEncodings::AddGuesses() {
  AddStored(text_);
  for (const FieldFormat format : {FieldFormat::kLong, FieldFormat::kInt, FieldFormat::kUuid}) {
    const auto bytes = TextToBytes(format, text_);
    // Neither is 007 the number 7, nor 1633837924 the text "abcd".
    if (bytes && !IsPrintableText(*bytes) && *FixedWidthToText(format, *bytes) == LowerCase(text_))
      AddStored(*bytes);
  }
  const bool is_guessed = forms_.stored.size() > 1;
  if (const auto bytes = TextToBytes(FieldFormat::kHex, text_);
      bytes && !is_guessed && !IsPrintableText(*bytes))
    AddStored(*bytes);
  if (!IsPrintableText(text_)) return;
  forms_.decoded = {text_, registry::WriteJson(registry::Json::String(text_))};
  if (const auto json = registry::ParseJson(text_))
    forms_.decoded.push_back(registry::WriteJson(*json));
}

void KeyEncodings::AddVersionsOfSubject(const TopicImage& topic) {
  if (forms_.decoded.empty()) return;
  if (IsInternalTopic(topic.name)) is_complete_ = false;
  AddVersions(registry::TopicSubject(topic.name, registry::RecordPart::kKey), "");
}

void KeyEncodings::AddVersions(const std::string& name, std::string_view message) {
  SchemaRegistry* const schemas = request_->broker.schema_registry();
  if (schemas == nullptr || !added_.emplace(name, message).second) return;
  const bool is_current = CatchUpBriefly(*schemas);
  const bool is_loaded = schemas->is_loaded();
  schemas->Read([&](const registry::State& state) {
    has_schemas_ = !state.subjects().empty();
    const std::string subject = registry::ResolveAlias(state, name);
    const registry::State::Versions& versions = state.VersionsOf(subject);
    if (!is_current && (!is_loaded || !versions.empty()))
      status_ = Fail(Errc::kTimedOut, "the Schema Registry cannot read its topic");
    if (versions.empty() || !MayDescribeSubject(*request_, subject)) return;
    std::size_t left = versions.size();
    for (const auto& [version, entry] : versions) {
      const registry::SchemaPtr schema =
          left-- > kKeyVersionsMax ? nullptr : registry::ParseEntry(state, entry).value_or(nullptr);
      if (schema == nullptr) {
        is_complete_ = false;
        continue;
      }
      std::string prefix(1 + sizeof entry->id, '\0');
      StoreBigEndian(&prefix[1], entry->id);
      for (const std::string& payload : PayloadsFor(*schema, message)) AddStored(prefix + payload);
    }
  });
}

void KeyEncodings::AddSchemasInUse(const TopicImage& topic) {
  if (!has_schemas_) return;
  RecordQuery query;
  query.options = {
      .is_backward = true,
      .isolation = Isolation::kCommitted,
      .limit = 1,
      .render = {.key_format = format_, .value_format = FieldFormat::kHex, .field_bytes_max = 0}};
  const RecordDecoder decode = MakeRecordDecoder(*request_, topic.name, query.options.render);
  query.options.decoder = [&](const records::RecordView& record) {
    const std::optional<DecodedField> key = decode(record).key;
    if (key && key->text && key->parsed_schema) AddLike(topic, record, *key);
    return DecodedRecord();
  };
  constexpr std::size_t kSampledPartitionsMax = 100;
  for (std::size_t i = 0; i < std::min(topic.partitions.size(), kSampledPartitionsMax); ++i)
    query.cursor[static_cast<std::int32_t>(i)].value = StartPosition::kLatestOffset;
  if (const auto page = ReadRecordPage(*request_, topic, std::move(query)); !page)
    status_ = std::unexpected(page.error());
}

void KeyEncodings::AddLike(const TopicImage& topic, const records::RecordView& record,
                           const DecodedField& key) {
  const registry::SerializedData data = *registry::ReadSchemaId(record, registry::RecordPart::kKey);
  const registry::Schema& schema = *key.parsed_schema;
  const std::string message = schema.RecordName(data.Payload());
  if (std::ranges::count(KeyPayloads(schema, {*key.text}, message), data.Payload()) == 0)
    is_complete_ = false;
  const std::string_view stored = *record.key;
  const bool is_id_in_header = data.body.size() == stored.size();
  std::vector<std::string> payloads = PayloadsFor(schema, message);
  const std::string subject(key.schema.at("subject").as_string());
  const bool is_of_topic =
      subject == registry::TopicSubject(topic.name, registry::RecordPart::kKey);
  if (!is_of_topic || schema.type() == registry::SchemaType::kProtobuf)
    AddVersions(subject, message);
  // Under the other strategies, a topic may have keys of several record types.
  if (!is_of_topic && payloads.empty() && forms_.decoded.back().starts_with('{'))
    is_complete_ = false;
  for (std::string& bytes : payloads) {
    AddStored(is_id_in_header
                  ? bytes.erase(0, data.after_id.size())
                  : bytes.insert(0, stored.substr(0, stored.size() - data.after_id.size())));
  }
}

std::vector<std::string> KeyEncodings::PayloadsFor(const registry::Schema& schema,
                                                   std::string_view message) {
  // JSON writers differ in what they escape.
  const auto may_be_escaped = [](char c) {
    return static_cast<std::uint8_t>(c) >= 0x80 || std::string_view("<>&").contains(c);
  };
  if (schema.type() == registry::SchemaType::kJson &&
      std::ranges::any_of(forms_.decoded.back(), may_be_escaped))
    is_complete_ = false;
  return KeyPayloads(schema, forms_.decoded, message);
}

}  // namespace gneiss::server::console

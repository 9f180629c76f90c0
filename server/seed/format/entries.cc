// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/entries.h"

#include <algorithm>
#include <limits>
#include <span>

#include "protocol/base/base64.h"
#include "protocol/base/nearest_name.h"
#include "server/base/text.h"
#include "server/seed/format/timestamp.h"

namespace gneiss::seed {
namespace {

using FieldNames = std::span<const std::string_view>;
constexpr std::string_view kSectionFields[] = {"topics", "records", "offsets", "schemas"};
constexpr std::string_view kTopicFields[] = {"name",       "topic",        "partitions",
                                             "configs",    "records",      "replication_factor",
                                             "key_schema", "value_schema", "restore"};
constexpr std::string_view kRecordFields[] = {
    "topic",   "key",        "value",        "partition",  "timestamp",
    "headers", "key_base64", "value_base64", "key_schema", "value_schema"};
constexpr std::string_view kSchemaFields[] = {"subject", "schema",     "file",
                                              "type",    "references", "compatibility"};
constexpr std::string_view kReferenceFields[] = {"name", "subject", "version"};
constexpr std::string_view kSchemaChoiceFields[] = {"subject", "version", "id", "message"};
constexpr std::string_view kHeaderFields[] = {"key", "value", "value_base64"};
constexpr std::string_view kOffsetFields[] = {"group", "topic", "partition", "offset", "metadata"};
constexpr std::size_t kTopicNameBytesMax = 249;
constexpr std::size_t kWireStringBytesMax = 32'767;

std::string Describe(const Node& node) {
  if (node.is_scalar()) return '"' + server::Quotable(node.text) + '"';
  if (node.kind == Node::Kind::kNull) return "nothing";
  return node.kind == Node::Kind::kList ? "a list" : "a mapping";
}

// The one place where a key, value or header value becomes bytes.
NullableBytes EncodeValue(const Node& node) {
  if (node.kind == Node::Kind::kNull) return std::nullopt;
  return node.is_scalar() ? node.text : ToJson(node);
}

const Node* FindNonNull(const Node& entry, std::string_view name) {
  const Node* const field = entry.Find(name);
  return field != nullptr && field->kind != Node::Kind::kNull ? field : nullptr;
}

// One that a topic cannot have.
bool HasRecordField(const Node& entry) {
  return std::ranges::any_of(kRecordFields, [&](std::string_view name) {
    return entry.Find(name) != nullptr && !server::IsAmong(kTopicFields, name);
  });
}

Serialization::Form FormOf(const Node* field) {
  using enum Serialization::Form;
  if (field == nullptr) return kBytes;
  if (field->is_collection()) return kCollection;
  return field->kind == Node::Kind::kString ? kString : kUnquoted;
}

class EntryReader {
 public:
  EntryReader(std::shared_ptr<const std::string> file, Seed& seed)
      : file_(std::move(file)), seed_(seed) {}

  // The fields tell what kind of entry it is.
  Status AddAny(const Node& node) {
    if (node.kind == Node::Kind::kNull) return {};
    if (node.kind == Node::Kind::kList) {
      for (const Node& entry : node.children) GNEISS_RETURN_IF_ERROR(AddAny(entry));
      return {};
    }
    if (node.Find("group") != nullptr) return AddOffset(node);
    if (node.Find("offset") != nullptr && node.Find("value") == nullptr) return AddOffset(node);
    if (HasRecordField(node)) return AddRecord(node, {});
    if (node.Find("subject") != nullptr) return AddSchema(node);
    if (node.Find("topic") != nullptr || node.Find("name") != nullptr) return AddTopic(node);
    return AddSections(node);
  }

 private:
  std::unexpected<Error> Refuse(const Node& node, std::string_view problem) const {
    return ErrorAt(*file_, node.line, node.name, problem);
  }
  std::unexpected<Error> Expected(const Node& node, const std::string& what) const {
    return Refuse(node, "expected " + what + ", found " + Describe(node));
  }

  Status CheckFields(const Node& entry, const std::string& what, FieldNames names) const {
    if (entry.kind != Node::Kind::kMapping)
      return Expected(entry, what + " with the fields " + Join(names, ", "));
    for (const Node& field : entry.children) {
      if (std::ranges::count(names, field.name) > 0 || field.name.starts_with("x-")) continue;
      const std::string nearest(NearestName(server::Quotable(field.name), names));
      return Refuse(field, "not a field of " + what + "; " +
                               (nearest.empty() ? "expected " + Join(names, ", ")
                                                : "did you mean " + nearest + "?"));
    }
    return {};
  }

  Result<Source> BeginEntry(const Node& entry) const {
    if (seed_.topics.size() + seed_.schemas.size() + seed_.records.size() + seed_.offsets.size() >=
        kSeedEntriesMax) {
      return Refuse(entry, "more than " + std::to_string(kSeedEntriesMax) +
                               " entries; use a snapshot for that much data");
    }
    Source source{.file = file_, .line = entry.line};
    for (const Node& field : entry.children) {
      if (field.line != entry.line) source.field_lines.emplace_back(field.name, field.line);
    }
    return source;
  }

  Result<std::span<const Node>> Children(const Node& entry, std::string_view name,
                                         Node::Kind kind = Node::Kind::kList) const {
    const Node* const field = FindNonNull(entry, name);
    if (field == nullptr) return std::span<const Node>();
    if (field->kind != kind) return Expected(*field, Describe({.kind = kind}));
    return std::span(field->children);
  }

  Result<std::string> Text(const Node& node, std::size_t bytes_max = kWireStringBytesMax) const {
    if (!node.is_scalar()) return Expected(node, "text");
    if (std::max(node.name.size(), node.text.size()) > bytes_max) {
      return Refuse(node, "longer than " + std::to_string(bytes_max) + " bytes");
    }
    return node.text;
  }

  Result<std::string> Name(const Node& entry, std::string_view name,
                           std::size_t bytes_max = kTopicNameBytesMax) const {
    const Node* const field = entry.Find(name);
    if (field == nullptr) return ErrorAt(*file_, entry.line, name, "missing");
    if (field->text.empty()) return Expected(*field, "a name");
    return Text(*field, bytes_max);
  }

  Result<std::string> TextOrEmpty(const Node& entry, std::string_view name) const {
    const Node* const field = FindNonNull(entry, name);
    if (field == nullptr) return std::string();
    return Text(*field);
  }

  Result<std::optional<std::int32_t>> Number(const Node& entry, std::string_view name,
                                             std::int32_t min) const {
    const Node* const field = FindNonNull(entry, name);
    if (field == nullptr) return std::nullopt;
    const auto number = server::ParseJavaNumber<std::int32_t>(field->text);
    if (number && *number >= min) return number;
    return Expected(*field, "a whole number from " + std::to_string(min) + " to " +
                                std::to_string(std::numeric_limits<std::int32_t>::max()));
  }

  // Of the field `name` or `name`_base64.
  Result<NullableBytes> Bytes(const Node& entry, const std::string& name) const {
    const Node* const plain = entry.Find(name);
    const Node* const encoded = entry.Find(name + "_base64");
    if (encoded == nullptr) return plain != nullptr ? EncodeValue(*plain) : std::nullopt;
    if (plain != nullptr) return Refuse(*encoded, "cannot be combined with " + name);
    std::string text = encoded->text;
    std::erase_if(text, [](char c) { return c == ' ' || c == '\n'; });
    text.erase(text.find_last_not_of('=') + 1);
    NullableBytes bytes = FromUnpaddedBase64(text);
    if (!bytes || !encoded->is_scalar()) return Expected(*encoded, "Base64");
    return bytes;
  }

  Result<Headers> HeadersOf(const Node& entry) const {
    Headers headers;
    const Node* const field = FindNonNull(entry, "headers");
    if (field == nullptr) return headers;
    if (!field->is_collection()) return Expected(*field, "a mapping or a list");
    for (const Node& header : field->children) {
      if (field->kind == Node::Kind::kMapping) {
        headers.emplace_back(header.name, EncodeValue(header));
        continue;
      }
      GNEISS_RETURN_IF_ERROR(CheckFields(header, "a header", kHeaderFields));
      if (header.Find("key") == nullptr) return ErrorAt(*file_, header.line, "key", "missing");
      auto& [key, value] = headers.emplace_back();
      GNEISS_ASSIGN_OR_RETURN(key, Text(*header.Find("key"), kSeedBytesMax));
      GNEISS_ASSIGN_OR_RETURN(value, Bytes(header, "value"));
    }
    return headers;
  }

  // Kafka's lists are comma-separated.
  Result<std::string> ConfigValue(Node config) const {
    if (config.kind == Node::Kind::kList &&
        std::ranges::all_of(config.children, &Node::is_scalar)) {
      config.text = Join(config.children, ",", [](const Node& item) { return item.text; });
      config.kind = Node::Kind::kString;
    }
    return Text(config);
  }

  Status AddSections(const Node& node) {
    GNEISS_RETURN_IF_ERROR(CheckFields(node, "a seed", kSectionFields));
    for (const Node& section : node.children) {
      if (!server::IsAmong(kSectionFields, section.name)) continue;
      GNEISS_ASSIGN_OR_RETURN(const auto entries, Children(node, section.name));
      for (const Node& entry : entries) {
        if (section.name == "topics") GNEISS_RETURN_IF_ERROR(AddTopic(entry));
        if (section.name == "records") GNEISS_RETURN_IF_ERROR(AddRecord(entry, {}));
        if (section.name == "schemas") GNEISS_RETURN_IF_ERROR(AddSchema(entry));
        if (section.name == "offsets") GNEISS_RETURN_IF_ERROR(AddOffset(entry));
      }
    }
    return {};
  }

  // A scalar entry is short for a mapping with the one field `name`.
  static Node WithOnlyField(const char* name, Node scalar) {
    scalar.name = name;
    return {.kind = Node::Kind::kMapping, .line = scalar.line, .children = {scalar}};
  }

  Result<std::string> SchemaTypeOf(const Node& entry, const std::string& file) const {
    const Node* const field = FindNonNull(entry, "type");
    if (field == nullptr) return std::string(file.ends_with(".proto") ? "PROTOBUF" : "AVRO");
    for (const char* const type : {"AVRO", "PROTOBUF", "JSON"}) {
      if (LowerCase(field->text) == LowerCase(type)) return std::string(type);
    }
    return Expected(*field, "AVRO, PROTOBUF or JSON");
  }

  Result<SchemaReference> ReferenceOf(const Node& entry) const {
    GNEISS_RETURN_IF_ERROR(CheckFields(entry, "a reference", kReferenceFields));
    SchemaReference reference;
    GNEISS_ASSIGN_OR_RETURN(reference.name, Name(entry, "name", kWireStringBytesMax));
    GNEISS_ASSIGN_OR_RETURN(reference.subject, Name(entry, "subject", kWireStringBytesMax));
    GNEISS_ASSIGN_OR_RETURN(reference.version, Number(entry, "version", 1));
    return reference;
  }

  Status AddSchema(const Node& entry) {
    GNEISS_RETURN_IF_ERROR(CheckFields(entry, "a schema", kSchemaFields));
    Schema schema;
    GNEISS_ASSIGN_OR_RETURN(schema.source, BeginEntry(entry));
    GNEISS_ASSIGN_OR_RETURN(schema.subject, Name(entry, "subject", kWireStringBytesMax));
    GNEISS_ASSIGN_OR_RETURN(schema.file, TextOrEmpty(entry, "file"));
    if (const Node* const text = entry.Find("schema"))
      schema.text = EncodeValue(*text).value_or("");
    if (schema.text.empty() == schema.file.empty())
      return schema.source.Refuse("schema", "expected either schema or file");
    GNEISS_ASSIGN_OR_RETURN(schema.type, SchemaTypeOf(entry, schema.file));
    GNEISS_ASSIGN_OR_RETURN(schema.compatibility, TextOrEmpty(entry, "compatibility"));
    GNEISS_ASSIGN_OR_RETURN(const auto references, Children(entry, "references"));
    for (const Node& reference : references) {
      GNEISS_ASSIGN_OR_RETURN(schema.references.emplace_back(), ReferenceOf(reference));
    }
    seed_.schemas.push_back(std::move(schema));
    return {};
  }

  Result<SchemaChoice> SchemaChoiceOf(const Node& field) const {
    if (field.is_scalar()) return SchemaChoiceOf(WithOnlyField("subject", field));
    GNEISS_RETURN_IF_ERROR(CheckFields(field, "a record's schema", kSchemaChoiceFields));
    SchemaChoice choice;
    GNEISS_ASSIGN_OR_RETURN(choice.subject, TextOrEmpty(field, "subject"));
    GNEISS_ASSIGN_OR_RETURN(choice.version, Number(field, "version", 1));
    GNEISS_ASSIGN_OR_RETURN(choice.id, Number(field, "id", 0));
    GNEISS_ASSIGN_OR_RETURN(choice.message, TextOrEmpty(field, "message"));
    if (choice.id && choice.version) return Refuse(field, "id cannot be combined with version");
    return choice;
  }

  // Keeps a schema of `record` that `entry` does not replace.
  Status ReadSerializations(const Node& entry, Record& record) const {
    for (const std::string& name : {std::string("key"), std::string("value")}) {
      Serialization& how = name == "key" ? record.key_serialization : record.value_serialization;
      how.form = FormOf(entry.Find(name));
      if (const Node* const written = entry.Find(name)) how.spellings = PlainSpellings(*written);
      const Node* const field = FindNonNull(entry, name + "_schema");
      if (field == nullptr) continue;
      if (entry.Find(name) == nullptr && entry.Find("records") == nullptr)
        return Refuse(*field, "needs " + name + " or records beside it");
      GNEISS_ASSIGN_OR_RETURN(SchemaChoice choice, SchemaChoiceOf(*field));
      how.schema = std::make_shared<const SchemaChoice>(std::move(choice));
    }
    return {};
  }

  Status AddTopic(const Node& entry) {
    if (entry.is_scalar()) return AddTopic(WithOnlyField("name", entry));
    GNEISS_RETURN_IF_ERROR(CheckFields(entry, "a topic", kTopicFields));
    const Node* const synonym = entry.Find("topic");
    if (synonym != nullptr && entry.Find("name") != nullptr)
      return Refuse(*synonym, "cannot be combined with name");
    Topic topic;
    GNEISS_ASSIGN_OR_RETURN(topic.source, BeginEntry(entry));
    if (synonym == nullptr) topic.name_field = "name";
    GNEISS_ASSIGN_OR_RETURN(topic.name, Name(entry, topic.name_field));
    GNEISS_ASSIGN_OR_RETURN(topic.partitions, Number(entry, "partitions", 1));
    const Node* const factor = FindNonNull(entry, "replication_factor");
    if (factor != nullptr && factor->text != "1")
      return Expected(*factor, "1, since a seed is for a single broker");
    GNEISS_ASSIGN_OR_RETURN(const auto configs, Children(entry, "configs", Node::Kind::kMapping));
    for (const Node& config : configs) {
      GNEISS_ASSIGN_OR_RETURN(std::string value, ConfigValue(config));
      topic.configs.emplace_back(config.name, std::move(value));
      topic.source.field_lines.emplace_back(config.name, config.line);
    }
    if (const Node* const restore = FindNonNull(entry, "restore")) {
      topic.restore = LowerCase(restore->text) == "true";
      if (!topic.restore && LowerCase(restore->text) != "false")
        return Expected(*restore, "true or false");
    }
    seed_.topics.push_back(topic);
    Record defaults{.topic = topic.name};
    GNEISS_RETURN_IF_ERROR(ReadSerializations(entry, defaults));
    GNEISS_ASSIGN_OR_RETURN(const auto records, Children(entry, "records"));
    for (const Node& record : records) GNEISS_RETURN_IF_ERROR(AddRecord(record, defaults));
    return {};
  }

  // `defaults` has what the enclosing topic gives, if there is one.
  Status AddRecord(const Node& entry, const Record& defaults) {
    if (entry.is_scalar()) {
      const std::string start = entry.text.substr(0, entry.text.find_first_of(":="));
      if (entry.is_plain && start != entry.text &&
          server::IsAmong(kRecordFields, TrimWhitespace(start))) {
        return Refuse(entry, Describe(entry) +
                                 " is read as one value; put a colon and a space after a field's "
                                 "name, or quote the text");
      }
      return AddRecord(WithOnlyField("value", entry), defaults);
    }
    GNEISS_RETURN_IF_ERROR(CheckFields(
        entry, "a record", FieldNames(kRecordFields).subspan(defaults.topic.empty() ? 0 : 1)));
    Record record = defaults;
    GNEISS_ASSIGN_OR_RETURN(record.source, BeginEntry(entry));
    if (record.topic.empty()) {
      GNEISS_ASSIGN_OR_RETURN(record.topic, Name(entry, "topic"));
    }
    if (entry.Find("value") == nullptr && entry.Find("value_base64") == nullptr) {
      return record.source.Refuse("value", "missing; a tombstone has the value null");
    }
    GNEISS_ASSIGN_OR_RETURN(record.partition, Number(entry, "partition", 0));
    GNEISS_ASSIGN_OR_RETURN(record.key, Bytes(entry, "key"));
    GNEISS_ASSIGN_OR_RETURN(record.value, Bytes(entry, "value"));
    GNEISS_RETURN_IF_ERROR(ReadSerializations(entry, record));
    GNEISS_ASSIGN_OR_RETURN(record.headers, HeadersOf(entry));
    if (const Node* const time = FindNonNull(entry, "timestamp")) {
      record.timestamp = ParseTimestamp(time->text);
      if (!record.timestamp)
        return Expected(*time, "a time such as 2026-01-31T10:00:00Z, or milliseconds since 1970");
    }
    seed_.records.push_back(std::move(record));
    return {};
  }

  Result<std::int64_t> OffsetOf(const Node& entry) const {
    const Node* const field = entry.Find("offset");
    if (field == nullptr) return ErrorAt(*file_, entry.line, "offset", "missing");
    if (LowerCase(field->text) == "earliest") return CommittedOffset::kEarliest;
    if (LowerCase(field->text) == "latest") return CommittedOffset::kLatest;
    const auto number = server::ParseJavaNumber<std::int64_t>(field->text);
    if (!number || *number < 0)
      return Expected(*field, "a whole number from 0, earliest or latest");
    return *number;
  }

  Status AddOffset(const Node& entry) {
    GNEISS_RETURN_IF_ERROR(CheckFields(entry, "a committed offset", kOffsetFields));
    CommittedOffset offset;
    GNEISS_ASSIGN_OR_RETURN(offset.source, BeginEntry(entry));
    GNEISS_ASSIGN_OR_RETURN(offset.group, Name(entry, "group", kWireStringBytesMax));
    GNEISS_ASSIGN_OR_RETURN(offset.topic, Name(entry, "topic"));
    GNEISS_ASSIGN_OR_RETURN(offset.partition, Number(entry, "partition", 0));
    GNEISS_ASSIGN_OR_RETURN(offset.offset, OffsetOf(entry));
    GNEISS_ASSIGN_OR_RETURN(offset.metadata, TextOrEmpty(entry, "metadata"));
    seed_.offsets.push_back(std::move(offset));
    return {};
  }

  const std::shared_ptr<const std::string> file_;
  Seed& seed_;
};

}  // namespace

Status AddEntries(const Node& document, std::shared_ptr<const std::string> file, Seed& seed) {
  return EntryReader(std::move(file), seed).AddAny(document);
}

}  // namespace gneiss::seed

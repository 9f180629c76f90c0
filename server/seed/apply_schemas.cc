// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "protocol/base/text.h"
#include "server/base/burst_log.h"
#include "server/base/read_file.h"
#include "server/registry/schema/limits.h"
#include "server/registry/serde/schema_id.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/decisions.h"
#include "server/registry/store/parsing.h"
#include "server/registry/store/queries.h"
#include "server/seed/apply.h"
#include "server/seed/format/document.h"
#include "server/seed/format/yaml_scalar.h"

namespace gneiss::seed {
namespace {

constexpr std::string_view kRegistryIsOff =
    "the Schema Registry is off; set schema.registry.listeners";

Result<std::string> SchemaTextOf(const Schema& schema) {
  if (schema.file.empty()) return schema.text;
  const std::string path = std::filesystem::path(*schema.source.file).parent_path() / schema.file;
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  if (error) return schema.source.Refuse("file", "cannot read " + path + ": " + error.message());
  if (size > registry::kSchemaBytesMax) return schema.source.Refuse("file", path + " is too large");
  Result<std::string> text = server::ReadFileBytes(path);
  if (!text) return schema.source.Refuse("file", "cannot read " + path);
  *text = std::string(WithoutByteOrderMark(*text));
  return text;
}

// `decide(state)` is one of the registry's decisions. Its error is reported for `field`.
template <class Decide>
Status WriteDecision(server::SchemaRegistry& schemas, const Source& source, std::string_view field,
                     const Decide& decide) {
  std::optional<std::string> problem;
  const Status written = schemas.Write([&](const registry::State& state) {
    auto decision = decide(state);
    problem = decision ? std::nullopt : std::optional(decision.error().message);
    return decision ? std::move(decision->records) : server::SchemaRegistry::Records();
  });
  if (!written) return source.Refuse(field, written.error().detail);
  if (problem) return source.Refuse(field, *problem);
  return {};
}

Status RegisterSchema(const Schema& schema, server::SchemaRegistry& schemas) {
  const std::string subject = registry::NormalizeSubject(schema.subject);
  if (!schema.compatibility.empty()) {
    registry::Json config = registry::Json::Object();
    config.Set("compatibility", registry::Json::String(schema.compatibility));
    const auto update = [&](const registry::State& state) {
      return registry::UpdateConfig(state, subject, config);
    };
    GNEISS_RETURN_IF_ERROR(WriteDecision(schemas, schema.source, "compatibility", update));
  }
  registry::SchemaRequest request{.content = {.type = schema.type}};
  GNEISS_ASSIGN_OR_RETURN(request.content.text, SchemaTextOf(schema));
  for (const SchemaReference& one : schema.references) {
    request.content.references.push_back(
        {one.name, one.subject, one.version.value_or(registry::kLatestVersion)});
  }
  return WriteDecision(schemas, schema.source, schema.file.empty() ? "schema" : "file",
                       [&](const registry::State& state) {
                         return registry::Register(state, registry::ResolveAlias(state, subject),
                                                   request);
                       });
}

// Takes those of its scalars off `spellings`.
void AddAlternatives(registry::Json& value, std::string_view& spellings) {
  for (registry::Json& item : value.items()) AddAlternatives(item, spellings);
  for (registry::JsonMember& member : value.members()) AddAlternatives(member.value, spellings);
  if (value.is_array() || value.is_object() || spellings.empty()) return;
  const std::string spelling(spellings.substr(0, spellings.find(' ')));
  spellings.remove_prefix(spelling.size() + 1);
  const std::optional<std::string> json =
      spelling.empty() ? std::nullopt : AlternativeJson(spelling);
  if (!json) return;
  if (auto alternative = registry::ParseJson(*json)) value.SetAlternative(std::move(*alternative));
}

// Text can stand for a JSON string or for a JSON document; the likelier one is tried first.
Result<std::string> SerializeText(const registry::Schema& schema, std::int32_t id,
                                  const std::string& text, const Serialization& how,
                                  const registry::PayloadOptions& options) {
  const auto serialize = [&](const std::string& json) -> Result<std::string> {
    GNEISS_ASSIGN_OR_RETURN(registry::Json value, registry::ParseJson(json));
    std::string_view spellings = how.spellings;
    AddAlternatives(value, spellings);
    return registry::SerializeValue(schema, id, value, options);
  };
  if (how.form == Serialization::Form::kCollection) return serialize(text);
  const std::string_view trimmed = TrimWhitespace(text);
  const bool is_unquoted = how.form == Serialization::Form::kUnquoted;
  const bool is_document = is_unquoted || trimmed.starts_with('{') || trimmed.starts_with('[');
  const std::string document = is_unquoted ? UnquotedToJson(text) : text;
  const Result<std::string> first = serialize(is_document ? document : DoubleQuoted(text));
  if (first) return *first;
  const Result<std::string> second = serialize(is_document ? DoubleQuoted(text) : text);
  return second ? second : first;
}

// Either sign alone may have been added by hand to an export of 0.3.0.
bool IsCurrentExport(const Seed& seed, const std::string& schemas_topic) {
  const auto topic = std::ranges::find(seed.topics, schemas_topic, &Topic::name);
  const auto has_subject_and_id = [](const Serialization& how) {
    return how.schema && how.schema->id && !how.schema->subject.empty();
  };
  return topic != seed.topics.end() && topic->restore &&
         std::ranges::any_of(seed.records, [&](const Record& record) {
           return has_subject_and_id(record.key_serialization) ||
                  has_subject_and_id(record.value_serialization);
         });
}

class RecordSerializer {
 public:
  RecordSerializer(const Seed& seed, server::SchemaRegistry* schemas,
                   const std::string& schemas_topic)
      : schemas_(schemas),
        has_registry_records_(std::ranges::count(seed.records, schemas_topic, &Record::topic) > 0),
        is_current_export_(IsCurrentExport(seed, schemas_topic)) {
    for (const Schema& schema : seed.schemas) subjects_.insert(schema.subject);
  }

  Status Serialize(Record& record, registry::RecordPart part) const {
    const bool is_key = part == registry::RecordPart::kKey;
    NullableBytes& bytes = is_key ? record.key : record.value;
    const Serialization& how = is_key ? record.key_serialization : record.value_serialization;
    if (!bytes || how.form == Serialization::Form::kBytes) return {};
    if (!how.schema && subjects_.empty()) return {};
    SchemaChoice choice = how.schema ? *how.schema : SchemaChoice();
    if (choice.subject.empty()) choice.subject = registry::TopicSubject(record.topic, part);
    if (!how.schema && !subjects_.contains(choice.subject)) return {};

    const std::string field = registry::RecordPartName(part);
    const Result<Chosen> chosen = Choose(choice);
    if (!chosen) return record.source.Refuse(field + "_schema", chosen.error().detail);
    const registry::Entry& entry = *chosen->entry;
    const auto serialize = [&](registry::PayloadOptions options) {
      options.message = choice.message;
      return SerializeText(*chosen->schema, entry.id, *bytes, how, options);
    };
    const auto warn = [&](std::string_view problem) {
      LOG_BURST(WARNING, "seed") << ": " << record.source.Refuse(field, problem).error().detail;
    };
    const bool is_old_export = IsOldExport(record, how, *bytes, entry);
    Result<std::string> serialized = serialize({.decimal_strings_are_bytes = is_old_export});
    if (is_old_export && serialized && serialize({}).value_or(*serialized) != *serialized) {
      warn(
          "a quoted decimal is read as bytes, as export 0.3.0 wrote it; for a number, remove the "
          "quotes");
    }
    if (!serialized) {
      return record.source.Refuse(field, "does not match version " + std::to_string(entry.version) +
                                             " of " + entry.subject + ": " +
                                             serialized.error().detail);
    }
    bytes = std::move(*serialized);
    return {};
  }

 private:
  struct Chosen {
    registry::EntryPtr entry;
    registry::SchemaPtr schema;
  };

  // Release 0.3.0 exported Avro's JSON encoding: as text, with nothing but the id of a schema that
  // came in the registry's topic, and with a partition. One of the last two may have been edited.
  bool IsOldExport(const Record& record, const Serialization& how, const std::string& text,
                   const registry::Entry& entry) const {
    if (is_current_export_ || how.form != Serialization::Form::kString || !text.starts_with('{') ||
        !how.schema || !how.schema->id || !how.schema->subject.empty())
      return false;
    if (subjects_.contains(entry.subject)) return has_registry_records_ && record.partition;
    return has_registry_records_ || record.partition;
  }

  Result<Chosen> Choose(const SchemaChoice& choice) const {
    if (schemas_ == nullptr) return Fail(Errc::kInvalidArgument, std::string(kRegistryIsOff));
    return schemas_->Read([&](const registry::State& state) -> Result<Chosen> {
      const std::string subject = registry::ResolveAlias(state, choice.subject);
      const std::int32_t version = choice.version.value_or(registry::kLatestVersion);
      const auto entry =
          choice.id ? registry::GetById(state, *choice.id, subject)
                    : registry::GetVersion(state, subject, version, registry::Deleted::kExclude);
      if (!entry) return Fail(Errc::kNotFound, entry.error().message);
      const auto schema = registry::ParseEntry(state, *entry);
      if (!schema) return Fail(Errc::kInvalidArgument, schema.error().message);
      return Chosen{*entry, *schema};
    });
  }

  server::SchemaRegistry* schemas_;  // null: off
  const bool has_registry_records_;
  const bool is_current_export_;
  std::set<std::string> subjects_;
};

}  // namespace

Status RegisterSchemas(const Seed& seed, const Target& target) {
  server::SchemaRegistry* const schemas = target.broker.schema_registry();
  if (schemas != nullptr) GNEISS_RETURN_IF_ERROR(schemas->CatchUp());
  for (const Schema& schema : seed.schemas) {
    if (schemas == nullptr) return schema.source.Refuse("subject", kRegistryIsOff);
    GNEISS_RETURN_IF_ERROR(RegisterSchema(schema, *schemas));
  }
  return {};
}

Status SerializeRecords(Seed& seed, const std::string& schemas_topic, const Target& target) {
  const RecordSerializer serializer(seed, target.broker.schema_registry(), schemas_topic);
  for (Record& record : seed.records) {
    GNEISS_RETURN_IF_ERROR(serializer.Serialize(record, registry::RecordPart::kKey));
    GNEISS_RETURN_IF_ERROR(serializer.Serialize(record, registry::RecordPart::kValue));
  }
  return {};
}

}  // namespace gneiss::seed

// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/schema_encoder.h"

#include <utility>

#include "server/admin/console/json_api.h"
#include "server/admin/console/schema_routes.h"
#include "server/base/text.h"
#include "server/registry/schema/json.h"
#include "server/registry/serde/schema_id.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/parsing.h"
#include "server/registry/store/queries.h"

namespace gneiss::server::console {
namespace {

constexpr std::string_view kSchemaFieldMembers[] = {"format", "data", "subject", "version",
                                                    "message"};

struct ChosenSchema {
  registry::EntryPtr entry;
  registry::SchemaPtr schema;
};

Result<ChosenSchema> ChooseSchema(const ConsoleRequest& request, const std::string& subject,
                                  std::int32_t version) {
  GNEISS_ASSIGN_OR_RETURN(SchemaRegistry* const schemas, RegistryOf(request));
  if (!CatchUpBriefly(*schemas))
    return Fail(Errc::kTimedOut, "the Schema Registry cannot read its topic");
  return schemas->Read([&](const registry::State& state) -> Result<ChosenSchema> {
    const std::string resolved = registry::ResolveAlias(state, subject);
    const auto entry = registry::GetVersion(state, resolved, version, registry::Deleted::kExclude);
    if (!MayDescribeSubject(request, resolved) ||
        (entry && !MayDescribeSubject(request, (*entry)->subject)))
      return KafkaFailure(protocol::ErrorCode::kTopicAuthorizationFailed,
                          "subject " + Quotable(subject));
    if (!entry) return Fail(Errc::kNotFound, entry.error().message);
    const auto schema = registry::ParseEntry(state, *entry);
    if (!schema) return Fail(Errc::kInvalidArgument, schema.error().message);
    return ChosenSchema{*entry, *schema};
  });
}

// `text` is JSON, or a string without its quotes.
Result<std::string> SerializeTypedText(const registry::Schema& schema, std::int32_t id,
                                       std::string_view text,
                                       const registry::PayloadOptions& options) {
  const Result<registry::Json> value = registry::ParseJson(text);
  Result<std::string> as_json = value ? registry::SerializeValue(schema, id, *value, options)
                                      : std::unexpected(value.error());
  // Data is not validated against a JSON Schema, so a syntax error would pass as a string.
  if (as_json || schema.type() == registry::SchemaType::kJson) return as_json;
  const Result<std::string> as_string =
      registry::SerializeValue(schema, id, registry::Json::String(text), options);
  return as_string ? as_string : as_json;
}

}  // namespace

Result<std::string> EncodeWithSchema(const ConsoleRequest& request, const std::string& topic,
                                     boost::json::object field, const std::string& name) {
  for (const auto& member : field) {
    if (IsAmong(kSchemaFieldMembers, member.key())) continue;
    return Fail(Errc::kInvalidArgument,
                "the fields of " + name + " are " + Join(kSchemaFieldMembers, ", "));
  }
  GNEISS_ASSIGN_OR_RETURN(const auto subject, JsonString(field["subject"], name + ".subject"));
  GNEISS_ASSIGN_OR_RETURN(const auto message, JsonString(field["message"], name + ".message"));
  GNEISS_ASSIGN_OR_RETURN(const auto version,
                          JsonInteger(field["version"], name + ".version", {1, INT32_MAX}));
  if (!field["data"].is_string())
    return Fail(Errc::kInvalidArgument, name + ".data must be a string");
  GNEISS_ASSIGN_OR_RETURN(
      const ChosenSchema chosen,
      ChooseSchema(request, subject.value_or(topic + "-" + name),
                   static_cast<std::int32_t>(version.value_or(registry::kLatestVersion))));
  const registry::Entry& entry = *chosen.entry;
  auto bytes = SerializeTypedText(*chosen.schema, entry.id, field["data"].get_string(),
                                  {.message = message.value_or("")});
  if (bytes) return bytes;
  return Fail(Errc::kInvalidArgument, name + " does not match version " +
                                          std::to_string(entry.version) + " of " + entry.subject +
                                          ": " + bytes.error().detail);
}

}  // namespace gneiss::server::console

// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/records.h"

namespace gneiss::registry {
namespace {

std::string JsonLiteral(std::string_view text) {
  std::string literal;
  AppendJsonString(text, literal);
  return literal;
}

std::string ScopeKey(const std::string& type, std::string_view scope) {
  return R"({"keytype":")" + type + R"(","subject":)" +
         (scope.empty() ? "null" : JsonLiteral(scope)) + R"(,"magic":0})";
}

Json ScopeValue(std::string_view scope) {
  Json value = Json::Object();
  if (!scope.empty()) value.Set("subject", Json::String(scope));
  return value;
}

}  // namespace

std::string SchemaKey(std::string_view subject, std::int32_t version) {
  return R"({"keytype":"SCHEMA","subject":)" + JsonLiteral(subject) + R"(,"version":)" +
         std::to_string(version) + R"(,"magic":1})";
}

std::string ConfigKey(std::string_view scope) { return ScopeKey("CONFIG", scope); }

std::string ModeKey(std::string_view scope) { return ScopeKey("MODE", scope); }

std::string ContextKey(std::string_view context) {
  return R"({"keytype":"CONTEXT","tenant":"default","context":)" + JsonLiteral(context) +
         R"(,"magic":0})";
}

StoreRecord SchemaRecord(const Entry& entry) {
  Json value = ScopeValue(entry.subject);
  value.Set("version", Json::Integer(entry.version)).Set("id", Json::Integer(entry.id));
  SetContentMembers(entry.content, value);
  value.Set("deleted", Json::Bool(entry.deleted));
  return {SchemaKey(entry.subject, entry.version), WriteJson(value)};
}

StoreRecord DeleteSubjectRecord(std::string_view subject, std::int32_t version) {
  return {ScopeKey("DELETE_SUBJECT", subject),
          WriteJson(ScopeValue(subject).Set("version", Json::Integer(version)))};
}

StoreRecord ConfigRecord(std::string_view scope, const Json& config) {
  Json value = ScopeValue(scope);
  for (const JsonMember& member : config.members()) value.Set(member.key, member.value);
  return {ConfigKey(scope), WriteJson(value)};
}

StoreRecord ModeRecord(std::string_view scope, Mode mode) {
  return {ModeKey(scope), WriteJson(ScopeValue(scope).Set("mode", Json::String(ModeName(mode))))};
}

StoreRecord ContextRecord(std::string_view context) {
  return {ContextKey(context), R"({"tenant":"default","context":)" + JsonLiteral(context) + "}"};
}

StoreRecord MaxIdRecord(std::string_view context, std::int32_t id) {
  return {R"({"keytype":"NOOP","context":)" + JsonLiteral(context) + R"(,"magic":0})",
          R"({"maxId":)" + std::to_string(id) + "}"};
}

}  // namespace gneiss::registry

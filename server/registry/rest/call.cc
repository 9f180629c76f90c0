// SPDX-License-Identifier: Apache-2.0
#include "server/registry/rest/call.h"

#include <algorithm>
#include <set>
#include <utility>

#include "server/base/text.h"
#include "server/metadata/acl_names.h"
#include "server/registry/rest/subject_access.h"
#include "server/registry/store/parsing.h"

namespace gneiss::registry {
namespace {

Outcome<std::int32_t> ParseVersionInPath(std::string_view text) {
  if (server::EqualsIgnoringCase(Trim(text), "latest")) return kLatestVersion;
  const std::int32_t version = server::ParseJavaNumber<std::int32_t>(Trim(text)).value_or(0);
  if (version > 0 || version == kLatestVersion) return version;
  return Reject(RegistryErrc::kInvalidVersion,
                "The specified version '" + server::Quotable(text) +
                    "' is not a valid version id: use 1 to 2147483647, or \"latest\"");
}

Outcome<Json> ParseRequestBody(std::string_view text) {
  Result<Json> body = TrimWhitespace(text).empty() ? Result<Json>(Json()) : ParseJson(text);
  if (!body)
    return Reject(RegistryErrc::kBadRequest, "Invalid request body: " + body.error().detail);
  if (body->is_null()) return Reject(RegistryErrc::kUnprocessable, "The request has no body");
  if (!body->is_object())
    return Reject(RegistryErrc::kBadRequest, "The request body must be a JSON object");
  return std::move(*body);
}

std::unexpected<RegistryError> Denied(AclOperation operation, const std::string& resource) {
  const std::string name(server::AclName(server::kAclOperationNames, operation));
  return Reject(RegistryErrc::kDenied, "Not authorized: this needs " + name + " on " + resource);
}

}  // namespace

Outcome<Arguments> ParseArguments(const server::HttpRequest& request) {
  Arguments arguments;
  if (request.path_parameters.contains("version")) {
    const auto version = ParseVersionInPath(request.path_parameters.at("version"));
    if (!version) return std::unexpected(version.error());
    arguments.version = *version;
  }
  for (const auto& [name, text] : request.target.query) {
    if (text.empty() || (name != "offset" && name != "limit")) continue;
    const auto number = server::ParseJavaNumber<std::int32_t>(text);
    if (!number) return Reject(RegistryErrc::kBadRequest, name + " must be an integer");
    (name == "offset" ? arguments.offset : arguments.limit) = std::max(*number, 0);
  }
  if (request.method == "POST" || request.method == "PUT") {
    Outcome<Json> body = ParseRequestBody(request.body);
    if (!body) return std::unexpected(body.error());
    arguments.body = std::move(*body);
  }
  return arguments;
}

std::string_view Call::Parameter(const std::string& name, std::string_view absent) const {
  const auto found = request.target.query.find(name);
  return found == request.target.query.end() ? absent : std::string_view(found->second);
}

std::vector<std::string> Call::Parameters(const std::string& name) const {
  std::vector<std::string> values;
  if (request.target.query.contains(name)) values.emplace_back(Parameter(name));
  for (const auto& [key, value] : request.target.repeated) {
    if (key == name) values.push_back(value);
  }
  return values;
}

bool Call::Flag(const std::string& name) const {
  return server::EqualsIgnoringCase(Parameter(name), "true");
}

Outcome<void> Call::Authorize(AclOperation operation, std::string_view name) const {
  if (access.MayTopic(operation, AclTopicOf(name))) return {};
  // The name may have come from an id or an alias, and is not for this caller to know.
  return Denied(operation, "the topic of each subject involved");
}

Outcome<void> Call::AuthorizeOnCluster(AclOperation operation) const {
  if (access.MayCluster(operation)) return {};
  return Denied(operation, "the cluster");
}

Outcome<void> Call::AuthorizeReferences(std::string_view parent,
                                        const SchemaContent& content) const {
  if (access.has_all()) return {};
  std::vector<std::pair<std::string_view, const SchemaContent*>> pending{{parent, &content}};
  std::set<EntryPtr> seen;
  while (!pending.empty()) {
    const auto [referrer, schema] = pending.back();
    pending.pop_back();
    for (const Reference& reference : schema->references) {
      const std::string name = QualifySubject(reference.subject, referrer);
      if (auto may = Authorize(AclOperation::kDescribe, name); !may) return may;
      // "Latest" is resolved with or without soft-deleted versions, depending on the route.
      for (const Deleted which : {Deleted::kExclude, Deleted::kInclude}) {
        const EntryPtr entry = FindVersion(state, name, reference.version, which);
        if (entry != nullptr && seen.insert(entry).second)
          pending.emplace_back(entry->subject, &entry->content);
      }
    }
  }
  return {};
}

bool Call::MaySee(std::string_view name) const {
  return access.AllowsTopic(AclOperation::kDescribe, AclTopicOf(name));
}

Outcome<Json> Call::Show(const Outcome<EntryPtr>& entry) const {
  if (!entry) return std::unexpected(entry.error());
  if (auto may = Authorize(AclOperation::kDescribe, (*entry)->subject); !may)
    return std::unexpected(may.error());
  Json json = EntryJson(**entry);
  if (const std::string_view format = Trim(Parameter("format")); !format.empty()) {
    if (auto may = AuthorizeReferences((*entry)->subject, (*entry)->content); !may)
      return std::unexpected(may.error());
    const Outcome<SchemaPtr> schema = ParseEntry(state, *entry);
    if (!schema) return std::unexpected(schema.error());
    json.Set("schema", Json::String((*schema)->FormattedText(format)));
  }
  return json;
}

Json EntryJson(const Entry& entry) {
  constexpr std::size_t kUsualMembers = 8;
  Json json = Json::Object();
  json.members().reserve(kUsualMembers);
  json.Set("subject", Json::String(entry.subject))
      .Set("version", Json::Integer(entry.version))
      .Set("id", Json::Integer(entry.id))
      .Set("guid", Json::String(GuidText(entry.guid)));
  SetContentMembers(entry.content, json);
  json.Set("ts", Json::Integer(entry.timestamp_ms)).Set("deleted", Json::Bool(entry.deleted));
  return json;
}

void EraseMember(Json& object, std::string_view key) {
  std::erase_if(object.members(), [key](const JsonMember& member) { return member.key == key; });
}

Outcome<Reply> JsonReply(const Outcome<Json>& json) {
  if (!json) return std::unexpected(json.error());
  return Reply{.body = WriteJson(*json)};
}

Outcome<Reply> SchemaTextReply(const Outcome<Json>& entry) {
  if (!entry) return std::unexpected(entry.error());
  const Json* const text = entry->Find("schema");
  return Reply{.body = text == nullptr ? "" : text->text()};
}

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <set>

#include "server/registry/rest/routes.h"
#include "server/registry/store/compatibility.h"
#include "server/registry/store/lookup.h"
#include "server/registry/store/subject.h"

namespace gneiss::registry {
namespace {

Outcome<SchemaRequest> SchemaRequestOf(const Call& call) {
  Outcome<SchemaRequest> request = ReadSchemaRequest(call.arguments.body);
  if (!request) return request;
  request->normalize = call.Flag("normalize");
  if (auto may = call.AuthorizeReferences(call.subject, request->content); !may)
    return std::unexpected(may.error());
  return request;
}

std::int32_t VersionIn(const Call& call) { return call.arguments.version.value_or(kLatestVersion); }

Deletion DeletionIn(const Call& call) {
  return call.Flag("permanent") ? Deletion::kPermanent : Deletion::kSoft;
}

Outcome<Reply> ServeSubjects(const Call& call) {
  std::vector<std::string> subjects =
      ListSubjects(call.state, call.Parameter("subjectPrefix", ":*:"), call.deleted_in_list());
  std::erase_if(subjects, [&](const std::string& subject) { return !call.MaySee(subject); });
  return call.Page(subjects, Json::String);
}

Outcome<Reply> ServeVersions(const Call& call) {
  const bool negates = call.Flag("deletedAsNegative");
  Deleted deleted = call.deleted_in_list();
  if (negates && deleted == Deleted::kExclude) deleted = Deleted::kInclude;
  const auto versions = ListVersions(call.state, call.subject, deleted);
  if (!versions) return std::unexpected(versions.error());
  return call.Page(*versions, [negates](const EntryPtr& entry) {
    const std::int64_t version = entry->version;
    return Json::Integer(negates && entry->deleted ? -version : version);
  });
}

Outcome<Json> ShowVersion(const Call& call) {
  return call.Show(GetVersion(call.state, call.subject, VersionIn(call), call.deleted()));
}

Outcome<Reply> ServeVersion(const Call& call) { return JsonReply(ShowVersion(call)); }
Outcome<Reply> ServeVersionText(const Call& call) { return SchemaTextReply(ShowVersion(call)); }

Outcome<Reply> ServeReferrers(const Call& call) {
  const auto referrers = ReferencedBy(call.state, call.subject, VersionIn(call));
  if (!referrers) return std::unexpected(referrers.error());
  std::set<std::int32_t> ids;
  for (const EntryPtr& entry : *referrers) {
    if (call.MaySee(entry->subject)) ids.insert(entry->id);
  }
  return call.Page(ids, Json::Integer);
}

Outcome<Reply> ServeByMetadata(const Call& call) {
  const std::vector<std::string> keys = call.Parameters("key");
  const std::vector<std::string> values = call.Parameters("value");
  std::map<std::string, std::string> properties;
  for (std::size_t i = 0; i < std::min(keys.size(), values.size()); ++i)
    properties[keys[i]] = values[i];
  return JsonReply(
      call.Show(GetLatestWithMetadata(call.state, call.subject, properties, call.deleted())));
}

Outcome<Reply> ServeLookUp(const Call& call) {
  const Outcome<SchemaRequest> request = SchemaRequestOf(call);
  if (!request) return std::unexpected(request.error());
  return JsonReply(call.Show(LookUp(call.state, call.subject, *request, call.deleted())));
}

Outcome<Reply> ServeRegister(const Call& call) {
  const Outcome<SchemaRequest> request = SchemaRequestOf(call);
  if (!request) return std::unexpected(request.error());
  return DecisionReply(Register(call.state, call.subject, *request), [&](const EntryPtr& entry) {
    Outcome<Json> json = call.Show(entry);
    if (!json) return json;
    for (const char* const key : {"subject", "ts", "deleted"}) EraseMember(*json, key);
    // Scripts match on {"id":N.
    std::ranges::stable_partition(json->members(),
                                  [](const JsonMember& member) { return member.key == "id"; });
    return json;
  });
}

Outcome<Reply> ServeDeleteVersion(const Call& call) {
  return DecisionReply(DeleteVersion(call.state, call.subject, VersionIn(call), DeletionIn(call)),
                       Json::Integer);
}

Outcome<Reply> ServeDeleteSubject(const Call& call) {
  const auto to_json = [](const std::vector<std::int32_t>& versions) {
    Json json = Json::Array();
    for (const std::int32_t version : versions) json.Append(Json::Integer(version));
    return json;
  };
  return DecisionReply(DeleteSubject(call.state, call.subject, DeletionIn(call)), to_json);
}

Outcome<std::vector<std::string>> IncompatibilitiesOf(const Call& call) {
  const Outcome<SchemaRequest> request = SchemaRequestOf(call);
  if (!request) return std::unexpected(request.error());
  return TestCompatibility(call.state, call.subject, call.arguments.version, *request);
}

Outcome<Reply> ServeCompatibility(const Call& call) {
  const bool is_verbose = call.Flag("verbose");
  const auto found = IncompatibilitiesOf(call);
  Json messages = Json::Array();
  if (found) {
    for (const std::string& message : *found) messages.Append(Json::String(message));
  } else if (is_verbose && found.error().code == RegistryErrc::kInvalidSchema) {
    messages.Append(Json::String(found.error().message));
  } else {
    return std::unexpected(found.error());
  }
  Json json = Json::Object().Set("is_compatible", Json::Bool(messages.items().empty()));
  if (is_verbose) json.Set("messages", std::move(messages));
  return JsonReply(json);
}

}  // namespace

std::vector<RestRoute> SubjectRoutes() {
  using enum StoreUse;
  return {
      {"GET", "/subjects", kReadLatest, ServeSubjects},
      {"POST", "/subjects/{subject}", kReadLatest, ServeLookUp},
      {"DELETE", "/subjects/{subject}", kWrite, ServeDeleteSubject, AclOperation::kDelete},
      {"GET", "/subjects/{subject}/metadata", kReadLatest, ServeByMetadata},
      {"GET", "/subjects/{subject}/versions", kReadLatest, ServeVersions},
      {"POST", "/subjects/{subject}/versions", kWrite, ServeRegister, AclOperation::kWrite},
      {"GET", "/subjects/{subject}/versions/{version}", kReadLatest, ServeVersion},
      {"DELETE", "/subjects/{subject}/versions/{version}", kWrite, ServeDeleteVersion,
       AclOperation::kDelete},
      {"GET", "/subjects/{subject}/versions/{version}/schema", kReadLatest, ServeVersionText},
      {"GET", "/subjects/{subject}/versions/{version}/referencedby", kReadLatest, ServeReferrers},
      {"POST", "/compatibility/subjects/{subject}/versions", kReadLatest, ServeCompatibility},
      {"POST", "/compatibility/subjects/{subject}/versions/{version}", kReadLatest,
       ServeCompatibility},
  };
}

}  // namespace gneiss::registry

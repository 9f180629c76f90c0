// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/schema_routes.h"

#include <chrono>
#include <functional>
#include <future>
#include <utility>
#include <vector>

#include "protocol/base/utf8.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/paging.h"
#include "server/admin/console/schema_registration.h"
#include "server/base/text.h"
#include "server/registry/rest/subject_access.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/queries.h"

namespace gneiss::server::console {
namespace {

constexpr std::chrono::seconds kSchemaCatchUpTimeMax{1};

// The latest version, which is a soft-deleted one only if all are.
boost::json::object SubjectJson(const registry::State& state, const std::string& subject) {
  const registry::State::Versions& versions = state.VersionsOf(subject);
  const registry::EntryPtr live =
      registry::FindVersion(state, subject, registry::kLatestVersion, registry::Deleted::kExclude);
  boost::json::object json = SchemaVersionJson(live ? *live : *versions.rbegin()->second);
  json["version_count"] = versions.size();
  const registry::Json config = registry::EffectiveConfig(state, subject);
  const registry::Json* const level = config.Find("compatibilityLevel");
  json["compatibility"] =
      level != nullptr ? level->text() : registry::CompatibilityLevelName(state.default_level());
  json["mode"] = registry::ModeName(registry::EffectiveMode(state, subject));
  return json;
}

Result<boost::json::object> SubjectsResource(const ConsoleRequest& request,
                                             const registry::State& state) {
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(request.http.target.query));
  std::vector<const std::string*> names;
  for (const auto& [name, versions] : state.subjects()) {
    if (!versions.empty() && paging.Matches(name) && MayDescribeSubject(request, name))
      names.push_back(&name);
  }
  boost::json::array subjects;
  for (const std::string* name : paging.PageOf(names))
    subjects.emplace_back(SubjectJson(state, *name));
  return boost::json::object{{"subjects", std::move(subjects)}, {"total", names.size()}};
}

// Authorizes first, so that the response does not reveal whether a forbidden subject exists.
Result<std::string> SubjectInPath(const ConsoleRequest& request, const registry::State& state) {
  std::string subject = registry::NormalizeSubject(request.http.path_parameters.at("subject"));
  const std::string detail = "subject " + Quotable(subject);
  if (!MayDescribeSubject(request, subject))
    return KafkaFailure(protocol::ErrorCode::kTopicAuthorizationFailed, detail);
  if (state.VersionsOf(subject).empty()) return Fail(Errc::kNotFound, "there is no " + detail);
  return subject;
}

Result<boost::json::object> SubjectResource(const ConsoleRequest& request,
                                            const registry::State& state) {
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(request.http.target.query));
  GNEISS_ASSIGN_OR_RETURN(const std::string subject, SubjectInPath(request, state));
  std::vector<const registry::Entry*> entries;
  for (const auto& [version, entry] : state.VersionsOf(subject)) entries.push_back(entry.get());
  std::ranges::reverse(entries);
  boost::json::array versions;
  for (const registry::Entry* entry : paging.PageOf(entries))
    versions.emplace_back(SchemaVersionJson(*entry));
  boost::json::object json = SubjectJson(state, subject);
  json["versions"] = std::move(versions);
  return json;
}

Result<boost::json::object> SubjectVersionResource(const ConsoleRequest& request,
                                                   const registry::State& state) {
  GNEISS_ASSIGN_OR_RETURN(const std::string subject, SubjectInPath(request, state));
  GNEISS_ASSIGN_OR_RETURN(const auto version,
                          QueryInteger(request.http.path_parameters, "version", {1, INT32_MAX}));
  const registry::State::Versions& versions = state.VersionsOf(subject);
  const auto found = versions.find(static_cast<std::int32_t>(version.value_or(0)));
  if (found == versions.end()) return Fail(Errc::kNotFound, "the subject has no such version");
  const registry::Entry& entry = *found->second;
  boost::json::array references;
  for (const registry::Reference& one : entry.content.references) {
    references.emplace_back(
        boost::json::object{{"name", ReplaceInvalidUtf8(one.name)},
                            {"subject", registry::QualifySubject(one.subject, subject)},
                            {"version", one.version}});
  }
  boost::json::object json = SchemaVersionJson(entry);
  json["guid"] = registry::GuidText(entry.guid);
  json["schema"] = ReplaceInvalidUtf8(entry.content.text);
  json["references"] = std::move(references);
  json["previous_version"] = nullptr;
  if (found != versions.begin()) json["previous_version"] = std::prev(found)->first;
  return json;
}

HttpResponse RespondFromRegistry(decltype(&SubjectResource) resource,
                                 const ConsoleRequest& request) {
  const Result<SchemaRegistry*> found = RegistryOf(request);
  if (!found) return JsonResponse(std::unexpected(found.error()));
  SchemaRegistry* const schemas = *found;
  if (!CatchUpBriefly(*schemas) && !schemas->is_loaded())
    return JsonResponse(Fail(Errc::kTimedOut, "the Schema Registry has not loaded its topic"));
  return JsonResponse(
      schemas->Read([&](const registry::State& state) { return resource(request, state); }));
}

}  // namespace

void AddSchemaRoutes(ConsoleRoutes& routes) {
  routes.Get("/subjects", std::bind_front(&RespondFromRegistry, &SubjectsResource));
  routes.Get("/subjects/{subject}", std::bind_front(&RespondFromRegistry, &SubjectResource));
  routes.Get("/subjects/{subject}/versions/{version}",
             std::bind_front(&RespondFromRegistry, &SubjectVersionResource));
  routes.Post("/subjects/{subject}/versions", ConsoleAction::kRegisterSchema,
              [](const ConsoleRequest& request) { return JsonResponse(RegisterSchema(request)); });
}

Result<SchemaRegistry*> RegistryOf(const ConsoleRequest& request) {
  if (SchemaRegistry* const schemas = request.broker.schema_registry()) return schemas;
  return Fail(Errc::kNotFound, "the Schema Registry is off; set schema.registry.listeners");
}

bool MayDescribeSubject(const ConsoleRequest& request, std::string_view subject) {
  return request.access.MayTopic(AclOperation::kDescribe, registry::AclTopicOf(subject));
}

boost::json::object SchemaVersionJson(const registry::Entry& entry) {
  return {{"subject", ReplaceInvalidUtf8(entry.subject)},
          {"version", entry.version},
          {"id", entry.id},
          {"type", entry.content.type},
          {"deleted", entry.deleted},
          {"timestamp", entry.timestamp_ms}};
}

bool CatchUpBriefly(SchemaRegistry& schemas) {
  std::promise<bool> promise;
  std::future<bool> result = promise.get_future();
  schemas.CatchUpAsync([done = std::move(promise)](const Status& status) mutable {
    done.set_value(status.has_value());
  });
  return result.wait_for(kSchemaCatchUpTimeMax) == std::future_status::ready && result.get();
}

}  // namespace gneiss::server::console

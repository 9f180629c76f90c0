// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>
#include <utility>

#include "server/base/text.h"
#include "server/registry/rest/routes.h"
#include "server/registry/store/subject.h"

namespace gneiss::registry {
namespace {

// An id or a guid belongs to whoever may see one of the subjects that have it.
Outcome<EntryPtr> OneToShow(const Call& call, const EntryPtr& preferred,
                            const State::Entries& all) {
  if (call.MaySee(preferred->subject)) return preferred;
  for (const EntryPtr& entry : all) {
    if (call.MaySee(entry->subject)) return entry;
  }
  if (auto may = call.Authorize(AclOperation::kDescribe, preferred->subject); !may)
    return std::unexpected(may.error());
  return preferred;
}

const State::Entries& WithSameId(const Call& call, const Entry& entry) {
  return call.state.WithId(SplitSubject(entry.subject).context, entry.id);
}

Outcome<EntryPtr> EntryOfId(const Call& call) {
  const auto id = server::ParseJavaNumber<std::int32_t>(call.request.path_parameters.at("id"));
  if (!id) return Reject(RegistryErrc::kNotFound, "A schema id is a 32-bit integer");
  const std::string_view subject = call.Parameter("subject");
  Outcome<EntryPtr> entry =
      GetById(call.state, *id, subject.empty() ? "" : ResolveAlias(call.state, subject));
  if (!entry) return entry;
  return OneToShow(call, *entry, WithSameId(call, **entry));
}

Outcome<EntryPtr> EntryOfGuid(const Call& call) {
  const std::string& text = call.request.path_parameters.at("guid");
  if (const std::optional<Uuid> guid = ParseGuid(text)) {
    const State::Entries& entries = call.state.WithGuid(*guid);
    if (!entries.empty()) return OneToShow(call, *entries.begin(), entries);
  }
  return Reject(RegistryErrc::kSchemaNotFound, "Schema " + server::Quotable(text) + " not found");
}

Outcome<Reply> SchemaReply(const Call& call, const Outcome<EntryPtr>& entry) {
  Outcome<Json> json = call.Show(entry);
  if (!json) return std::unexpected(json.error());
  EraseMember(*json, "id");
  if (call.Flag("fetchMaxId"))
    json->Set("maxId", Json::Integer(call.state.MaxId(SplitSubject((*entry)->subject).context)));
  return JsonReply(json);
}

Outcome<Reply> ServeById(const Call& call) { return SchemaReply(call, EntryOfId(call)); }
Outcome<Reply> ServeByGuid(const Call& call) { return SchemaReply(call, EntryOfGuid(call)); }
Outcome<Reply> ServeTextById(const Call& call) {
  return SchemaTextReply(call.Show(EntryOfId(call)));
}

// The newest version with the id in each subject.
Outcome<std::vector<EntryPtr>> UsesOfId(const Call& call) {
  const Outcome<EntryPtr> found = EntryOfId(call);
  if (!found) return std::unexpected(found.error());
  std::vector<EntryPtr> uses;
  for (const EntryPtr& entry : WithSameId(call, **found)) {
    if (!IsVisible(*entry, call.deleted()) || !call.MaySee(entry->subject)) continue;
    if (!uses.empty() && uses.back()->subject == entry->subject) uses.pop_back();
    uses.push_back(entry);
  }
  return uses;
}

Outcome<Reply> ServeSubjectsOfId(const Call& call) {
  const auto uses = UsesOfId(call);
  if (!uses) return std::unexpected(uses.error());
  return call.Page(*uses, [](const EntryPtr& entry) { return Json::String(entry->subject); });
}

Outcome<Reply> ServeVersionsOfId(const Call& call) {
  const auto uses = UsesOfId(call);
  if (!uses) return std::unexpected(uses.error());
  return call.Page(*uses, [](const EntryPtr& entry) {
    return Json::Object()
        .Set("subject", Json::String(entry->subject))
        .Set("version", Json::Integer(entry->version));
  });
}

Outcome<Reply> ServeIdsOfGuid(const Call& call) {
  const Outcome<EntryPtr> found = EntryOfGuid(call);
  if (!found) return std::unexpected(found.error());
  std::set<std::pair<std::string_view, std::int32_t>> ids;
  for (const EntryPtr& entry : call.state.WithGuid((*found)->guid)) {
    if (call.MaySee(entry->subject)) ids.emplace(SplitSubject(entry->subject).context, entry->id);
  }
  return call.Page(ids, [](const auto& id) {
    return Json::Object()
        .Set("context", Json::String(id.first))
        .Set("id", Json::Integer(id.second));
  });
}

Outcome<Reply> ServeSchemas(const Call& call) {
  const Deleted deleted = call.deleted();
  const bool latest_only = call.Flag("latestOnly");
  std::vector<EntryPtr> entries;
  for (const std::string& subject :
       ListSubjects(call.state, call.Parameter("subjectPrefix"), deleted)) {
    const auto versions = ListVersions(call.state, subject, deleted);
    if (!versions || !call.MaySee(subject)) continue;
    entries.insert(entries.end(), latest_only ? versions->end() - 1 : versions->begin(),
                   versions->end());
  }
  return call.Page(entries, [](const EntryPtr& entry) { return EntryJson(*entry); });
}

}  // namespace

std::vector<RestRoute> SchemaRoutes() {
  using enum StoreUse;
  return {
      {"GET", "/schemas/ids/{id}", kReadKnown, ServeById},
      {"GET", "/schemas/ids/{id}/schema", kReadKnown, ServeTextById},
      {"GET", "/schemas/ids/{id}/subjects", kReadLatest, ServeSubjectsOfId},
      {"GET", "/schemas/ids/{id}/versions", kReadLatest, ServeVersionsOfId},
      {"GET", "/schemas/guids/{guid}", kReadKnown, ServeByGuid},
      {"GET", "/schemas/guids/{guid}/ids", kReadLatest, ServeIdsOfGuid},
      {"GET", "/schemas", kReadLatest, ServeSchemas},
  };
}

}  // namespace gneiss::registry

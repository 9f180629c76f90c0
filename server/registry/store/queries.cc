// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/queries.h"

#include <algorithm>
#include <ranges>

#include "server/registry/store/members.h"
#include "server/registry/store/metadata.h"

namespace gneiss::registry {
namespace {

// Deleted::kOnly selects a subject whose versions are all soft-deleted.
bool HasSubject(const State::Versions& versions, Deleted deleted) {
  if (versions.empty()) return false;
  const bool live = std::ranges::any_of(versions, [](const auto& v) { return !v.second->deleted; });
  return deleted == Deleted::kInclude || live == (deleted == Deleted::kExclude);
}

template <class Predicate>
EntryPtr FindNewest(const State& state, std::string_view subject, Predicate matches) {
  for (const auto& [version, entry] : state.VersionsOf(subject) | std::views::reverse) {
    if (matches(*entry)) return entry;
  }
  return nullptr;
}

bool AlwaysHasSettings(std::string_view scope) { return scope.empty() || scope == kGlobalScope; }

template <class T>
T OwnSetting(const State::ByName<T>& settings, std::string_view scope, const T& otherwise) {
  const auto found = settings.find(scope);
  return found != settings.end() ? found->second : otherwise;
}

// As in Confluent's registry, a named context does not inherit from the default context.
template <class T>
T NearestSetting(const State::ByName<T>& settings, std::string_view scope, const T& otherwise) {
  const std::string context = JoinSubject(SplitSubject(scope).context, "");
  for (const std::string_view candidate : {scope, std::string_view(context)}) {
    if (const auto found = settings.find(candidate); found != settings.end()) return found->second;
  }
  return OwnSetting(settings, kGlobalScope, otherwise);
}

Json WithDefaultLevel(const State& state, Json config) {
  if (config.Find("compatibilityLevel") == nullptr) {
    config.Set("compatibilityLevel", Json::String(CompatibilityLevelName(state.default_level())));
  }
  return config;
}

}  // namespace

bool IsVisible(const Entry& entry, Deleted deleted) {
  return deleted == Deleted::kInclude || entry.deleted == (deleted == Deleted::kOnly);
}

std::string ResolveAlias(const State& state, std::string_view subject) {
  std::string normalized = NormalizeSubject(subject);
  const auto config = state.configs().find(normalized);
  if (config == state.configs().end() || normalized.empty()) return normalized;
  const std::string& alias = MemberOf(config->second, "alias").text();
  return alias.empty() ? normalized : QualifySubject(alias, normalized);
}

std::vector<std::string> SubjectInEachContext(const State& state, std::string_view subject) {
  std::vector<std::string> subjects{std::string(subject)};
  if (subject.empty() || SplitSubject(subject).context != kDefaultContext) return subjects;
  for (const std::string& context : state.contexts()) {
    subjects.push_back(JoinSubject(context, subject));
  }
  return subjects;
}

std::vector<std::string> ListSubjects(const State& state, std::string_view prefix,
                                      Deleted deleted) {
  std::vector<std::string> subjects;
  for (const auto& [subject, versions] : state.subjects()) {
    if (HasSubjectPrefix(subject, prefix) && HasSubject(versions, deleted)) {
      subjects.push_back(subject);
    }
  }
  return subjects;
}

std::vector<std::string> ListContexts(const State& state) {
  std::vector<std::string> contexts{std::string(kDefaultContext)};
  contexts.insert(contexts.end(), state.contexts().begin(), state.contexts().end());
  return contexts;
}

std::vector<EntryPtr> VisibleVersions(const State& state, std::string_view subject,
                                      Deleted deleted) {
  std::vector<EntryPtr> entries;
  for (const auto& [version, entry] : state.VersionsOf(subject)) {
    if (IsVisible(*entry, deleted)) entries.push_back(entry);
  }
  return entries;
}

Outcome<std::vector<EntryPtr>> ListVersions(const State& state, std::string_view subject,
                                            Deleted deleted) {
  const Deleted counted = deleted == Deleted::kOnly ? Deleted::kInclude : deleted;
  if (!HasSubject(state.VersionsOf(subject), counted)) return SubjectNotFound(subject);
  return VisibleVersions(state, subject, deleted);
}

EntryPtr FindVersion(const State& state, std::string_view subject, std::int32_t version,
                     Deleted deleted) {
  if (version == kLatestVersion) {
    return FindNewest(state, subject, [](const Entry& entry) { return !entry.deleted; });
  }
  const State::Versions& versions = state.VersionsOf(subject);
  const auto found = versions.find(version);
  return found != versions.end() && IsVisible(*found->second, deleted) ? found->second : nullptr;
}

Outcome<EntryPtr> GetVersion(const State& state, std::string_view subject, std::int32_t version,
                             Deleted deleted) {
  for (const std::string& candidate : SubjectInEachContext(state, subject)) {
    if (EntryPtr entry = FindVersion(state, candidate, version, deleted)) return entry;
  }
  return VersionNotFound(state, subject, version, deleted);
}

Outcome<EntryPtr> GetLatestWithMetadata(const State& state, std::string_view subject,
                                        const std::map<std::string, std::string>& properties,
                                        Deleted deleted) {
  const auto matches = [&](const Entry& entry) {
    if (!IsVisible(entry, deleted) || entry.content.metadata.is_null()) return false;
    return std::ranges::all_of(properties, [&](const auto& wanted) {
      return MetadataProperty(entry.content.metadata, wanted.first) == Json::String(wanted.second);
    });
  };
  if (EntryPtr entry = FindNewest(state, subject, matches)) return entry;
  return SchemaNotFound(state, subject, deleted);
}

Outcome<EntryPtr> GetById(const State& state, std::int32_t id, std::string_view subject) {
  const auto has_id = [id](const Entry& entry) { return entry.id == id; };
  for (const std::string& candidate : SubjectInEachContext(state, subject)) {
    if (EntryPtr entry = FindNewest(state, candidate, has_id)) return entry;
  }
  // A subject in a named context must have the id itself.
  const auto [context, name] = SplitSubject(subject);
  const State::Entries& entries = state.WithId(context, id);
  if (entries.empty() || (context != kDefaultContext && !name.empty())) {
    return Reject(RegistryErrc::kSchemaNotFound, "Schema " + std::to_string(id) + " not found");
  }
  const auto live = std::ranges::find(entries, false, &Entry::deleted);
  return live != entries.end() ? *live : *entries.begin();
}

Outcome<std::vector<EntryPtr>> ReferencedBy(const State& state, std::string_view subject,
                                            std::int32_t version) {
  const auto entry = GetVersion(state, subject, version, Deleted::kInclude);
  if (!entry) return std::unexpected(entry.error());
  std::vector<EntryPtr> referrers;
  for (const EntryPtr& referrer : state.ReferrersOf(**entry)) {
    if (!referrer->deleted) referrers.push_back(referrer);
  }
  return referrers;
}

Outcome<Json> GetConfig(const State& state, std::string_view scope) {
  if (!state.configs().contains(scope) && !AlwaysHasSettings(scope)) {
    return Reject(RegistryErrc::kConfigNotFound,
                  "Subject '" + std::string(scope) + "' has no subject-level config");
  }
  return WithDefaultLevel(state, OwnSetting(state.configs(), scope, Json::Object()));
}

Outcome<Mode> GetMode(const State& state, std::string_view scope) {
  if (!state.modes().contains(scope) && !AlwaysHasSettings(scope)) {
    return Reject(RegistryErrc::kModeNotFound,
                  "Subject '" + std::string(scope) + "' has no subject-level mode");
  }
  return OwnSetting(state.modes(), scope, Mode::kReadWrite);
}

Json EffectiveConfig(const State& state, std::string_view scope) {
  const std::string context = JoinSubject(SplitSubject(scope).context, "");
  Json config = Json::Object();
  for (const std::string_view layer :
       {std::string_view(kGlobalScope), std::string_view(context), scope}) {
    const auto found = state.configs().find(layer);
    if (found == state.configs().end()) continue;
    for (const auto& [key, value] : found->second.members()) {
      if (layer == scope || !key.starts_with("alias")) config.Set(key, value);
    }
  }
  return WithDefaultLevel(state, std::move(config));
}

Mode EffectiveMode(const State& state, std::string_view scope) {
  return NearestSetting(state.modes(), scope, Mode::kReadWrite);
}

std::unexpected<RegistryError> SubjectNotFound(std::string_view subject) {
  return Reject(RegistryErrc::kSubjectNotFound,
                "Subject '" + std::string(subject) + "' not found.");
}

std::unexpected<RegistryError> VersionNotFound(std::int32_t version) {
  return Reject(RegistryErrc::kVersionNotFound,
                "Version " + std::to_string(version) + " not found.");
}

std::unexpected<RegistryError> VersionNotFound(const State& state, std::string_view subject,
                                               std::int32_t version, Deleted deleted) {
  if (!HasSubject(state.VersionsOf(subject), deleted)) return SubjectNotFound(subject);
  return VersionNotFound(version);
}

std::unexpected<RegistryError> SchemaNotFound(const State& state, std::string_view subject,
                                              Deleted deleted) {
  if (!HasSubject(state.VersionsOf(subject), deleted)) return SubjectNotFound(subject);
  return Reject(RegistryErrc::kSchemaNotFound, "Schema not found");
}

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/decisions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/registry/store/queries.h"
#include "server/registry/store/write_steps.h"

namespace gneiss::registry {
namespace {

std::unexpected<RegistryError> SoftDeletedAlready(RegistryErrc code, const std::string& what) {
  return Reject(code, what + " was soft deleted. Use permanent=true to remove it");
}

std::unexpected<RegistryError> NotSoftDeletedYet(RegistryErrc code, const std::string& what) {
  return Reject(code, what + " must be soft deleted before it can be deleted permanently");
}

Outcome<void> CheckDeletable(const State& state, const std::vector<EntryPtr>& versions,
                             Deletion deletion) {
  if (auto writable = CheckWritable(state, versions.front()->subject); !writable) return writable;
  return CheckUnreferenced(state, versions, deletion);
}

// The config and the mode of a subject go with its last version.
std::vector<StoreRecord> RemoveVersions(const State& state, const std::vector<EntryPtr>& versions) {
  std::vector<StoreRecord> records;
  AppendRemovals(state, versions, records);
  const std::string& subject = versions.front()->subject;
  if (versions.size() == state.VersionsOf(subject).size() && !SplitSubject(subject).name.empty()) {
    if (state.modes().contains(subject)) AppendTombstones(state, ModeKey(subject), records);
    if (state.configs().contains(subject)) AppendTombstones(state, ConfigKey(subject), records);
  }
  return records;
}

std::vector<EntryPtr> VersionsInScope(const State& state, std::string_view scope) {
  std::vector<EntryPtr> entries;
  for (const auto& [subject, versions] : state.subjects()) {
    if (!IsInScope(subject, scope)) continue;
    for (const auto& [version, entry] : versions) entries.push_back(entry);
  }
  return entries;
}

template <class T>
Decision<T> DeleteKey(const State& state, std::string key, T answer) {
  Decision<T> decision{std::move(answer)};
  AppendTombstones(state, std::move(key), decision.records);
  return decision;
}

}  // namespace

Outcome<Decision<std::int32_t>> DeleteVersion(const State& state, std::string_view subject,
                                              std::int32_t version, Deletion deletion) {
  const EntryPtr entry = FindVersion(state, subject, version, Deleted::kInclude);
  if (entry == nullptr) return VersionNotFound(state, subject, version, Deleted::kInclude);
  const std::string what =
      "Subject '" + entry->subject + "' version " + std::to_string(entry->version);
  if (deletion == Deletion::kSoft && entry->deleted) {
    return SoftDeletedAlready(RegistryErrc::kVersionSoftDeleted, what);
  }
  if (auto ok = CheckDeletable(state, {entry}, deletion); !ok) return std::unexpected(ok.error());
  if (deletion == Deletion::kSoft) {
    Entry deleted = *entry;
    deleted.deleted = true;
    return Decision<std::int32_t>{entry->version, {SchemaRecord(deleted)}};
  }
  if (!entry->deleted) return NotSoftDeletedYet(RegistryErrc::kVersionNotSoftDeleted, what);
  return Decision<std::int32_t>{entry->version, RemoveVersions(state, {entry})};
}

Outcome<Decision<std::vector<std::int32_t>>> DeleteSubject(const State& state,
                                                           std::string_view subject,
                                                           Deletion deletion) {
  const std::vector<EntryPtr> all = VisibleVersions(state, subject, Deleted::kInclude);
  const std::vector<EntryPtr> live = VisibleVersions(state, subject, Deleted::kExclude);
  const std::vector<EntryPtr>& affected = deletion == Deletion::kSoft ? live : all;
  const std::string what = "Subject '" + std::string(subject) + "'";
  if (all.empty()) return SubjectNotFound(subject);
  if (affected.empty()) return SoftDeletedAlready(RegistryErrc::kSubjectSoftDeleted, what);
  if (auto ok = CheckDeletable(state, affected, deletion); !ok) return std::unexpected(ok.error());

  Decision<std::vector<std::int32_t>> decision;
  for (const EntryPtr& entry : affected) decision.answer.push_back(entry->version);
  if (deletion == Deletion::kSoft) {
    // Compaction drops earlier records with this key, so this one covers what they deleted.
    decision.records = {DeleteSubjectRecord(subject, all.back()->version)};
    return decision;
  }
  if (!live.empty()) return NotSoftDeletedYet(RegistryErrc::kSubjectNotSoftDeleted, what);
  decision.records = RemoveVersions(state, all);
  return decision;
}

Outcome<Decision<bool>> DeleteContext(const State& state, std::string_view context) {
  if (!VersionsInScope(state, JoinSubject(context, "")).empty()) {
    return Reject(RegistryErrc::kContextNotEmpty,
                  "Context '" + std::string(context) + "' still has subjects");
  }
  if (!state.contexts().contains(context)) return Decision<bool>{false};
  return DeleteKey(state, ContextKey(context), true);
}

Outcome<Decision<Json>> UpdateConfig(const State& state, std::string_view scope,
                                     const Json& request) {
  auto update = ReadConfigUpdate(request);
  if (!update) return std::unexpected(update.error());
  if (auto ok = CheckScope(scope); !ok) return std::unexpected(ok.error());
  if (auto ok = CheckWritable(state, scope); !ok) return std::unexpected(ok.error());
  const auto old = state.configs().find(scope);
  const Json config = UpdatedConfig(old != state.configs().end() ? old->second : Json(), *update);
  const StoreRecord record = ConfigRecord(scope, config);
  if (auto ok = CheckRecordSize(record); !ok) return std::unexpected(ok.error());
  std::erase_if(update->members(), [](const JsonMember& member) { return member.value.is_null(); });
  return Decision<Json>{std::move(*update), {record}};
}

Outcome<Decision<Mode>> SetMode(const State& state, std::string_view scope, Mode mode,
                                Force force) {
  if (auto ok = CheckScope(scope); !ok) return std::unexpected(ok.error());
  Decision<Mode> decision{mode};
  if (mode == Mode::kImport && force == Force::kNo && EffectiveMode(state, scope) != mode) {
    const std::vector<EntryPtr> entries = VersionsInScope(state, scope);
    if (!std::ranges::all_of(entries, &Entry::deleted)) {
      return Reject(RegistryErrc::kNotPermitted,
                    "Cannot import into existing subjects without force=true");
    }
    const auto unreferenced = CheckUnreferenced(state, entries, Deletion::kPermanent);
    if (!unreferenced) return std::unexpected(unreferenced.error());
    AppendRemovals(state, entries, decision.records);
  }
  decision.records.push_back(ModeRecord(scope, mode));
  return decision;
}

Outcome<Decision<Json>> DeleteConfig(const State& state, std::string_view scope) {
  auto config = GetConfig(state, scope);
  if (!config) return SubjectNotFound(scope);
  if (auto ok = CheckWritable(state, scope); !ok) return std::unexpected(ok.error());
  return DeleteKey(state, ConfigKey(scope), std::move(*config));
}

Outcome<Decision<Mode>> DeleteMode(const State& state, std::string_view scope) {
  const auto mode = GetMode(state, scope);
  if (!mode) return SubjectNotFound(scope);
  return DeleteKey(state, ModeKey(scope), *mode);
}

}  // namespace gneiss::registry

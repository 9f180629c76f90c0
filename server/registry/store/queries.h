// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/registry/store/state.h"
#include "server/registry/store/subject.h"

namespace gneiss::registry {

// The reads of the REST API that parse no schema. A version may be kLatestVersion.

enum class Deleted { kExclude, kInclude, kOnly };  // soft-deleted versions

bool IsVisible(const Entry& entry, Deleted deleted);

// The subject that requests for `subject` go to: normalized, and its alias if it has one.
std::string ResolveAlias(const State& state, std::string_view subject);
// Where reads look for `subject`: itself and, if it names no context, its name in each other one.
std::vector<std::string> SubjectInEachContext(const State& state, std::string_view subject);

// A prefix without a context selects from the default context; ":*:" selects from all.
std::vector<std::string> ListSubjects(const State& state, std::string_view prefix, Deleted deleted);
std::vector<std::string> ListContexts(const State& state);
// Both ascending. The second fails for a missing subject, and is empty only with Deleted::kOnly.
std::vector<EntryPtr> VisibleVersions(const State& state, std::string_view subject,
                                      Deleted deleted);
Outcome<std::vector<EntryPtr>> ListVersions(const State& state, std::string_view subject,
                                            Deleted deleted);

// In this subject only; null if there is none. The latest version is always a live one.
EntryPtr FindVersion(const State& state, std::string_view subject, std::int32_t version,
                     Deleted deleted);
// Falls back to other contexts, so the result may have another subject.
Outcome<EntryPtr> GetVersion(const State& state, std::string_view subject, std::int32_t version,
                             Deleted deleted);
Outcome<EntryPtr> GetLatestWithMetadata(const State& state, std::string_view subject,
                                        const std::map<std::string, std::string>& properties,
                                        Deleted deleted);
// A version with this id. `subject` may be "" or a context. State::WithId has the other versions.
Outcome<EntryPtr> GetById(const State& state, std::int32_t id, std::string_view subject);
// The live versions that refer to this one.
Outcome<std::vector<EntryPtr>> ReferencedBy(const State& state, std::string_view subject,
                                            std::int32_t version);

// What the scope itself has; the global scope always has one.
Outcome<Json> GetConfig(const State& state, std::string_view scope);
Outcome<Mode> GetMode(const State& state, std::string_view scope);
// What holds for the scope (defaultToGlobal). Each member of a config but an alias is inherited.
Json EffectiveConfig(const State& state, std::string_view scope);
Mode EffectiveMode(const State& state, std::string_view scope);

std::unexpected<RegistryError> SubjectNotFound(std::string_view subject);
std::unexpected<RegistryError> VersionNotFound(std::int32_t version);
// These two report the subject instead if that is missing.
std::unexpected<RegistryError> VersionNotFound(const State& state, std::string_view subject,
                                               std::int32_t version, Deleted deleted);
std::unexpected<RegistryError> SchemaNotFound(const State& state, std::string_view subject,
                                              Deleted deleted);

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "server/registry/store/outcome.h"

namespace gneiss::registry {

// A subject outside the default context is written ":.context:name". All functions of this folder
// take subjects as NormalizeSubject returns them. A "scope" is what can have a config or a mode: a
// subject, a context (":.context:"), or the default context ("", called global).

inline constexpr std::string_view kDefaultContext = ".";
inline constexpr std::string_view kAnyContext = "*";             // ":*:" in a prefix
inline constexpr std::string_view kGlobalScope = ":.__GLOBAL:";  // the defaults of all contexts
inline constexpr std::size_t kSubjectBytesMax = 4096;

struct SubjectParts {
  std::string_view context;  // ".", ".name" or "*"
  std::string_view name;
};

SubjectParts SplitSubject(std::string_view subject);
std::string JoinSubject(std::string_view context, std::string_view name);
std::string NormalizeSubject(std::string_view subject);  // ":.:s" is "s", ":.c" is ":.c:"
// The subject that a reference or an alias of `parent` names: in its context, unless it has one.
std::string QualifySubject(std::string_view subject, std::string_view parent);

// Here the global scope covers all contexts.
bool IsInScope(std::string_view subject, std::string_view scope);
bool HasSubjectPrefix(std::string_view subject, std::string_view prefix);

Outcome<void> CheckScope(std::string_view scope);
Outcome<void> CheckSubject(std::string_view subject);  // for a new version

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "server/registry/store/parsing.h"
#include "server/registry/store/queries.h"

namespace gneiss::registry {

// POST /subjects/S. Falls back to other contexts, so the result may have another subject.
Outcome<EntryPtr> LookUp(const State& state, std::string_view subject, const SchemaRequest& request,
                         Deleted deleted);

// The newest version of `subject` that has exactly this content, or null. Parses nothing.
EntryPtr FindIdentical(const State& state, std::string_view subject, const SchemaContent& content,
                       Deleted deleted);
// The same, or else the newest version that is equivalent.
EntryPtr FindEquivalent(const State& state, std::string_view subject, const ParsedContent& parsed,
                        Deleted deleted);
bool IsEquivalent(const State& state, const ParsedContent& parsed, const EntryPtr& entry);

// How a request is parsed under the subject's effective config and mode.
ParseOptions OptionsForLookUp(const SchemaRequest& request, const Json& config, Mode mode);
ParseOptions OptionsForNewVersion(const SchemaRequest& request, const Json& config, Mode mode);

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/registry/store/parsing.h"

namespace gneiss::registry {

// POST /compatibility/subjects/S/versions[/V]: the messages, none if the schema is compatible.
Outcome<std::vector<std::string>> TestCompatibility(const State& state, std::string_view subject,
                                                    std::optional<std::int32_t> version,
                                                    const SchemaRequest& request);

// The same for a parsed schema, against those of `previous` (ascending) that `config` selects.
Outcome<std::vector<std::string>> CheckCompatibility(const State& state, const Json& config,
                                                     const ParsedContent& parsed,
                                                     std::vector<EntryPtr> previous);

}  // namespace gneiss::registry

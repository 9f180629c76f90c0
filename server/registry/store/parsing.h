// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

#include "server/registry/store/state.h"

namespace gneiss::registry {

// The texts of all schemas that one schema refers to, directly or not.
inline constexpr std::size_t kReferencedBytesMax = std::size_t{16} << 20;

// Parses a stored version with its references, or takes it from the state's cache.
Outcome<SchemaPtr> ParseEntry(const State& state, const EntryPtr& entry);

struct ParsedContent {
  SchemaContent content;  // with canonical text, and references by version number
  SchemaPtr schema;
};

struct ParseOptions {
  bool normalize = false;
  bool validate = false;
  bool validate_as_new = false;  // also Avro's names and defaults, and that references are live
};

Outcome<ParsedContent> ParseContent(const State& state, std::string_view subject,
                                    SchemaContent content, ParseOptions options);

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "server/registry/schema/json.h"
#include "server/registry/store/outcome.h"

namespace gneiss::registry {

enum class CompatibilityLevel {
  kNone,
  kBackward,
  kBackwardTransitive,
  kForward,
  kForwardTransitive,
  kFull,
  kFullTransitive,
};

// kReadOnlyOverride has the effect of kReadOnly.
enum class Mode { kReadWrite, kReadOnly, kReadOnlyOverride, kImport };

// Parsing ignores case.
std::string_view CompatibilityLevelName(CompatibilityLevel level);
std::optional<CompatibilityLevel> ParseCompatibilityLevel(std::string_view name);
std::string_view ModeName(Mode mode);
std::optional<Mode> ParseMode(std::string_view name);

// A config is the JSON object that GET /config returns.

// The known members of a PUT /config request, validated. Those that were sent as null are null.
Outcome<Json> ReadConfigUpdate(const Json& request);
// `config` with the members of `update`; null removes one.
Json UpdatedConfig(const Json& config, const Json& update);
// The known and valid members of a CONFIG record.
Json ReadStoredConfig(const Json& value);

}  // namespace gneiss::registry

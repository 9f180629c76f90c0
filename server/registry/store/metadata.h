// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "server/registry/store/entry.h"

namespace gneiss::registry {

// The metadata and the rule set of a schema. Clients interpret them; the registry stores, merges
// and compares them. Null stands for none.

inline constexpr std::string_view kVersionProperty = "confluent:version";

// Both return a canonical form: known members in a fixed order, maps and sets sorted.
Outcome<Json> ReadMetadata(const Json& value);
Outcome<Json> ReadRuleSet(const Json& value);

const Json& MetadataProperty(const Json& metadata, std::string_view key);
// A null `value` removes the property. The result is never null.
Json WithMetadataProperty(const Json& metadata, std::string_view key, Json value);

// `content` with the metadata and rules of `latest` (may be null) where it has none, and with the
// defaults and overrides of `config`.
SchemaContent WithInheritedMetadata(SchemaContent content, const Entry* latest, const Json& config);
bool HasDefaultsOrOverrides(const Json& config);

// What metadata or a rule set contributes to the guid.
std::string GuidInput(const Json& metadata_or_rule_set);

}  // namespace gneiss::registry

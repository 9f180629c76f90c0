// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/uuid.h"
#include "server/registry/schema/json.h"
#include "server/registry/schema/schema.h"
#include "server/registry/store/outcome.h"

namespace gneiss::registry {

inline constexpr std::int32_t kLatestVersion = -1;

struct Reference {
  std::string name;
  std::string subject;  // as the client wrote it: see QualifySubject
  std::int32_t version = 0;

  bool operator==(const Reference&) const = default;
};

// What an id stands for.
struct SchemaContent {
  std::string type = "AVRO";  // another registry's topic may have types that we cannot parse
  std::string text{};
  std::vector<Reference> references{};
  Json metadata{};  // null, or as ReadMetadata returns it
  Json rule_set{};  // null, or as ReadRuleSet returns it

  bool operator==(const SchemaContent&) const = default;
};

// One version of a subject.
struct Entry {
  std::string subject;
  std::int32_t version = 0;
  std::int32_t id = 0;
  SchemaContent content{};
  Uuid guid{};
  bool deleted = false;           // soft-deleted
  std::int64_t timestamp_ms = 0;  // of its record
  std::int64_t sequence = -1;     // Redpanda's "seq": the offset that its writer expected
};

// Immutable, so it may be kept after the state has changed.
using EntryPtr = std::shared_ptr<const Entry>;

struct SchemaRequest {
  SchemaContent content{};
  std::int32_t id = -1;      // negative: none
  std::int32_t version = 0;  // 0: none
  bool normalize = false;    // the parameter; the config may ask for it, too
};

// Reads {schema, schemaType, references, metadata, ruleSet, id, version}.
Outcome<SchemaRequest> ReadSchemaRequest(const Json& object);
// Sets schemaType, references, metadata, ruleSet and schema, without those that are empty.
void SetContentMembers(const SchemaContent& content, Json& object);

Uuid GuidOf(const SchemaContent& content);
std::string GuidText(const Uuid& guid);  // hexadecimal with dashes
std::optional<Uuid> ParseGuid(std::string_view text);

}  // namespace gneiss::registry

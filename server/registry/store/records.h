// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/registry/store/entry.h"
#include "server/registry/store/settings.h"

namespace gneiss::registry {

// A record of the schemas topic, in Confluent's format.
// ON DISK: compaction compares keys as bytes, so they never change.
struct StoreRecord {
  std::string key;
  std::optional<std::string> value{};  // none: a tombstone

  bool operator==(const StoreRecord&) const = default;
};

std::string SchemaKey(std::string_view subject, std::int32_t version);
std::string ConfigKey(std::string_view scope);
std::string ModeKey(std::string_view scope);
std::string ContextKey(std::string_view context);

StoreRecord SchemaRecord(const Entry& entry);
StoreRecord DeleteSubjectRecord(std::string_view subject, std::int32_t version);
StoreRecord ConfigRecord(std::string_view scope, const Json& config);
StoreRecord ModeRecord(std::string_view scope, Mode mode);
StoreRecord ContextRecord(std::string_view context);
// Keeps the highest id of a context when compaction removes the schema that had it. The key type is
// NOOP, which Confluent's registry skips.
StoreRecord MaxIdRecord(std::string_view context, std::int32_t id);

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/registry/store/entry.h"
#include "server/registry/store/schema_cache.h"
#include "server/registry/store/settings.h"

namespace gneiss::registry {

struct BySubjectAndVersion {
  bool operator()(const EntryPtr& a, const EntryPtr& b) const {
    return a->subject != b->subject ? a->subject < b->subject : a->version < b->version;
  }
};

// What the records of the schemas topic add up to, with indexes. It parses no schema and does no
// I/O. queries.h and decisions.h have the rules of the API. Everything here includes soft-deleted
// versions, and what is not there is empty.
// Threads: const members on any number at once; the others need exclusive access.
class State {
 public:
  template <class T>
  using ByName = std::map<std::string, T, std::less<>>;
  using Versions = std::map<std::int32_t, EntryPtr>;
  using Entries = std::set<EntryPtr, BySubjectAndVersion>;
  using MaxIds = ByName<std::int32_t>;  // by context

  struct Applied {
    bool is_skipped = false;  // it is malformed, or gives a taken id to another schema
    std::string warning{};    // why, or which schema it has displaced
  };

  explicit State(CompatibilityLevel default_level = CompatibilityLevel::kBackward)
      : default_level_(default_level) {}

  Applied Apply(std::string_view key, std::optional<std::string_view> value,
                std::int64_t timestamp_ms);
  void RaiseMaxId(std::string_view context, std::int32_t id);

  const ByName<Versions>& subjects() const { return subjects_; }
  const Versions& VersionsOf(std::string_view subject) const;
  const Entries& WithId(std::string_view context, std::int32_t id) const;
  const Entries& WithGuid(const Uuid& guid) const;  // in all contexts
  const Entries& ReferrersOf(const Entry& entry) const;
  std::int32_t MaxId(std::string_view context) const;
  const MaxIds& max_ids() const { return max_ids_; }
  std::size_t version_count() const { return version_count_; }

  const std::set<std::string, std::less<>>& contexts() const { return contexts_; }  // without "."
  const ByName<Json>& configs() const { return configs_; }                          // by scope
  const ByName<Mode>& modes() const { return modes_; }
  CompatibilityLevel default_level() const { return default_level_; }

  // The other spellings of `key` under which the topic has a value, written by another registry.
  std::set<std::string> OtherSpellings(std::string_view key) const;

  SchemaCache& cache() const { return *cache_; }

 private:
  struct ParsedRecord;

  bool ApplyByType(const ParsedRecord& record);
  bool CheckConflicts(const ParsedRecord& record, const Entry& entry) const;
  bool ApplySchema(const ParsedRecord& record);
  bool ApplyDeleteSubject(const ParsedRecord& record);
  bool ApplyClearSubject(const ParsedRecord& record);
  bool ApplyConfig(const ParsedRecord& record);
  bool ApplyMode(const ParsedRecord& record);
  bool ApplyContext(const ParsedRecord& record);
  bool ApplyMaxId(const ParsedRecord& record);

  void Insert(const EntryPtr& entry);
  void Erase(std::string_view subject, std::int32_t version);
  void TrackSpelling(const ParsedRecord& record, const std::string& our_key);

  CompatibilityLevel default_level_;
  ByName<Versions> subjects_;
  ByName<std::map<std::int32_t, Entries>> ids_;  // by context
  MaxIds max_ids_;
  std::unordered_map<Uuid, Entries> by_guid_;
  std::map<std::pair<std::string, std::int32_t>, Entries> referrers_;
  std::size_t version_count_ = 0;
  std::set<std::string, std::less<>> contexts_;
  ByName<Json> configs_;
  ByName<Mode> modes_;
  ByName<std::set<std::string>> spellings_;
  std::unique_ptr<SchemaCache> cache_ = std::make_unique<SchemaCache>();
};

}  // namespace gneiss::registry

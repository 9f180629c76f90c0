// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/write_steps.h"

#include <ranges>
#include <set>
#include <utility>

#include "server/registry/store/queries.h"

namespace gneiss::registry {

Outcome<void> CheckWritable(const State& state, std::string_view scope) {
  const Mode mode = EffectiveMode(state, scope);
  if (mode == Mode::kReadWrite || mode == Mode::kImport) return {};
  const std::string what = scope.empty() ? "The registry" : "Subject " + std::string(scope);
  return Reject(RegistryErrc::kNotPermitted, what + " is in read-only mode");
}

Outcome<void> CheckRecordSize(const StoreRecord& record) {
  const std::size_t bytes = record.key.size() + record.value->size();
  if (bytes <= kStoreRecordBytesMax) return {};
  return Reject(RegistryErrc::kSchemaTooLarge,
                "The record would be too large for the schemas topic: " + std::to_string(bytes) +
                    " bytes, of at most " + std::to_string(kStoreRecordBytesMax));
}

Outcome<void> CheckUnreferenced(const State& state, std::span<const EntryPtr> entries,
                                Deletion deletion) {
  const State::Entries leaving(entries.begin(), entries.end());
  for (const EntryPtr& entry : entries) {
    for (const EntryPtr& referrer : state.ReferrersOf(*entry)) {
      if (leaving.contains(referrer)) continue;
      if (referrer->deleted && deletion == Deletion::kSoft) continue;
      return Reject(RegistryErrc::kReferenceExists,
                    "Schema " + std::to_string(referrer->id) + " has a reference to version " +
                        std::to_string(entry->version) + " of subject '" + entry->subject + "'");
    }
  }
  return {};
}

void AppendTombstones(const State& state, std::string key, std::vector<StoreRecord>& records) {
  for (const std::string& spelling : state.OtherSpellings(key)) records.push_back({spelling});
  records.push_back({std::move(key)});
}

void AppendRemovals(const State& state, std::span<const EntryPtr> entries,
                    std::vector<StoreRecord>& records) {
  std::set<std::string_view> contexts;
  for (const EntryPtr& entry : entries | std::views::reverse) {
    const std::string_view context = SplitSubject(entry->subject).context;
    if (contexts.insert(context).second) {
      records.push_back(MaxIdRecord(context, state.MaxId(context)));
    }
    AppendTombstones(state, SchemaKey(entry->subject, entry->version), records);
  }
}

}  // namespace gneiss::registry

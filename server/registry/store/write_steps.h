// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/registry/store/decisions.h"

namespace gneiss::registry {

// The checks and records that several decisions share.

Outcome<void> CheckWritable(const State& state, std::string_view scope);
Outcome<void> CheckRecordSize(const StoreRecord& record);
// Fails if a version outside `entries` refers to one of them. Soft-deleted versions prevent only a
// permanent deletion.
Outcome<void> CheckUnreferenced(const State& state, std::span<const EntryPtr> entries,
                                Deletion deletion);

// One for each spelling of the key: a value under another would return after compaction.
void AppendTombstones(const State& state, std::string key, std::vector<StoreRecord>& records);
// Deletes versions permanently, the last first, so that their ids are not given again.
void AppendRemovals(const State& state, std::span<const EntryPtr> entries,
                    std::vector<StoreRecord>& records);

}  // namespace gneiss::registry

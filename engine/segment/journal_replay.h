// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "engine/segment/segment_directory.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

using SyncedSegments = std::map<int, std::set<SegmentFile>>;  // by the number of their store

// Writes what the segments of a log directory lack from its journal, fsyncs them, and deletes the
// journal. A store that fails gets a store journal instead. REQUIRES: none of the stores is open.
Result<SyncedSegments> ReplayJournalFiles(const std::filesystem::path& log_dir,
                                          rocksdb::FileSystem& files);
// The same for the store journals of one store.
Status ReplayStoreJournals(const std::filesystem::path& store, rocksdb::FileSystem& files);
Status DeleteStoreJournals(const std::filesystem::path& store, rocksdb::FileSystem& files);

// Whether the journal may have records of the store.
Result<bool> HasJournal(const std::filesystem::path& store);

// For tools, which change nothing: the journal's blocks that reach beyond the end of their segment.
// Beside a running broker, call it before reading the segments.
using JournaledTails = std::map<SegmentFile, std::string>;
Result<JournaledTails> ReadJournaledTails(const std::filesystem::path& store);

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

#include "engine/api/metadata_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// FoundData is what lies in the data directories of a broker that has not started yet.
struct FoundData {
  std::filesystem::path metadata_dir;           // has the cluster's metadata, or is to have it
  bool is_new = true;                           // there is no cluster yet
  TimestampMs begun_ms = kNoTimestamp;          // when its metadata was begun in this place
  std::vector<std::filesystem::path> new_dirs;  // data directories without anything of ours
};

// Who has the cluster's metadata. With controllers the metadata store is a cache, and a broker can
// start without it if its other directories say whose they are (engine/api/membership.h).
enum class MetadataOwner { kThisBroker, kControllers };

// Looks, and writes nothing. The metadata is found in whichever of `data_dirs` it is, so their
// order does not matter; `metadata_dir` is where an operator says that it is.
// Errors are sentences for an operator. They stop what would look like an empty cluster to clients:
// stores without their metadata, or with metadata whose records are gone, directories that cannot
// be read, and paths that lead to something else, as to Apache Kafka's own log directory.
Result<FoundData> FindData(const std::vector<std::filesystem::path>& data_dirs,
                           const std::optional<std::filesystem::path>& metadata_dir,
                           MetadataOwner owner = MetadataOwner::kThisBroker);

// The metadata log alone, before the engine is opened. Null if there is none.
// REQUIRES: this process has claimed the directory.
Result<std::unique_ptr<MetadataLog>> OpenFoundMetadata(const FoundData& found);

// What the stores in these directories take up on disk. Lists them: not for event loops.
std::uint64_t StoredBytes(const std::vector<std::filesystem::path>& data_dirs);

}  // namespace gneiss::engine

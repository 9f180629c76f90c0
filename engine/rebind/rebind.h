// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace gneiss::engine {

struct RebindOptions {
  std::vector<std::filesystem::path> data_dirs;
  std::filesystem::path metadata_dir;  // as in EngineOptions
  std::map<Uuid, Uuid> topics;         // the ids that topics have, and those that they get
  // What partitions know of producers with lower ids is forgotten: others may have these ids, too.
  // Their batches are served under other ids (engine/log/earlier_epochs.h).
  ProducerId producers_from{0};
  // Of the metadata log, set with the last write; those without a value are erased.
  std::map<std::string, std::optional<std::string>> properties;
};

// Gives the partitions of some topics to topics of other ids, as they are: with their records and
// offsets. Only what is known about them is written anew, one small write for each store. The
// topics are new ones, so all records count as of leader epoch 0.
//
// For data directories that an engine has closed in order. After an error or a crash nothing but
// the same call may be made; it goes on. Errors are sentences for an operator. Blocks.
Status Rebind(const RebindOptions& options);

}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "engine/api/metadata_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

using LogDirPaths = std::span<const std::filesystem::path>;

// Whether the metadata store and each log directory are new, or those of the node `self` in the
// cluster `cluster_id`. Errors: kInvalidArgument, with a sentence for the operator, if not.
Status CheckOwner(engine::MetadataLog& log, LogDirPaths log_dirs, const std::string& cluster_id,
                  BrokerId self);
// They are that node's from now on. REQUIRES: CheckOwner has agreed, DirectoryIds was called.
Status ClaimForMember(engine::MetadataLog& log, LogDirPaths log_dirs, const std::string& cluster_id,
                      BrokerId self);

// Whether log.dirs has fewer directories than at the last start, or the metadata store is gone.
// Then the clean-shutdown markers of the others do not prove that nothing was lost.
bool LacksDirectories(engine::MetadataLog& log, LogDirPaths log_dirs);

// The ids by which the controllers know the log directories, in the order given. Each directory
// carries its own, so an empty disk and a snapshot get new ones. A directory that has failed stands
// for an id that no other one has shown. Errors are those of the log.
Result<std::vector<Uuid>> DirectoryIds(engine::MetadataLog& log, LogDirPaths log_dirs);

}  // namespace gneiss::server

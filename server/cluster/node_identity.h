// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "engine/api/metadata_log.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

// Whether a data directory is new, or that of the node `self` in the cluster `cluster_id`.
// Errors: kInvalidArgument, with a sentence for the operator, when it is another's.
Status CheckOwner(engine::MetadataLog& log, const std::string& cluster_id, BrokerId self);
// It is that node's from now on. REQUIRES: CheckOwner has agreed.
Status ClaimForMember(engine::MetadataLog& log, const std::string& cluster_id, BrokerId self);

// The ids of `count` log directories in the order of log.dirs. They stay for ever, since the
// controllers know by them where replicas lie; new ones come behind. Errors are those of the log.
Result<std::vector<Uuid>> DirectoryIds(engine::MetadataLog& log, std::size_t count);

}  // namespace gneiss::server

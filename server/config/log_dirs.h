// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// A log directory as clients know it: by its absolute path.
std::string LogDirName(const std::filesystem::path& directory);

// What cordoned.log.dirs may be: "*" alone, or some of the log directories, as log.dirs has them or
// by their names.
Status CheckCordonedDirs(std::string_view text, const std::vector<std::filesystem::path>& log_dirs);

// What is in force: the broker's own dynamic settings, the cluster's dynamic default, the static
// file. Cordoned: an element for each log directory, whether it takes no new partitions.
std::vector<bool> CordonedDirs(const BrokerConfig& config, const MetadataImage& image);
bool AllDirsAreCordoned(const BrokerConfig& config, const MetadataImage& image);
double MoveBytesPerSecond(const BrokerConfig& config, const MetadataImage& image);

// The store of a controller: quorum/ in whichever data directory has it, else in the metadata
// directory.
std::filesystem::path QuorumDirectoryOf(const BrokerConfig& config);
bool HasQuorumDirectory(const BrokerConfig& config);

}  // namespace gneiss::server

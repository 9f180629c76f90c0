// SPDX-License-Identifier: Apache-2.0
#include "server/broker/data_at_start.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <iterator>
#include <set>
#include <vector>

#include "engine/snapshot/directory_copy.h"
#include "engine/stores/directory_repair.h"
#include "protocol/base/utc_text.h"
#include "server/config/log_dirs.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/security/first_users.h"

namespace gneiss::server {
namespace {

// Absolute, since a relative path may have led to another place than the one that was meant.
std::string AbsoluteNames(const std::vector<std::filesystem::path>& directories) {
  std::string names;
  for (const auto& directory : directories) {
    names += (names.empty() ? "" : ",") + LogDirName(directory);
  }
  return names;
}

engine::MetadataOwner MetadataOwnerOf(const BrokerConfig& config) {
  return config.quorum ? engine::MetadataOwner::kControllers : engine::MetadataOwner::kThisBroker;
}

std::string SinceText(TimestampMs timestamp) {
  return timestamp == kNoTimestamp ? "unknown" : UtcText(timestamp, TimePrecision::kSeconds);
}

}  // namespace

Result<engine::FoundData> FindDataOf(BrokerConfig& config) {
  config.log_dirs = engine::WithSnapshotDataDirs(config.log_dirs);
  GNEISS_RETURN_IF_ERROR(seed::SeedMarker::CheckAbsent(AllDataDirectories(config)));
  GNEISS_ASSIGN_OR_RETURN(
      engine::FoundData found,
      engine::FindData(config.log_dirs, config.metadata_log_dir, MetadataOwnerOf(config)));
  config.metadata_log_dir = found.metadata_dir;
  return found;
}

Result<engine::FoundData> RepairAndFindDataOf(BrokerConfig& config) {
  GNEISS_RETURN_IF_ERROR(engine::RepairDataDirectories(
      engine::WithSnapshotDataDirs(AllDataDirectories(config)), MetadataOwnerOf(config)));
  return FindDataOf(config);
}

std::vector<std::filesystem::path> AllDataDirectories(const BrokerConfig& config) {
  std::vector<std::filesystem::path> directories = config.log_dirs;
  if (config.metadata_log_dir) directories.insert(directories.begin(), *config.metadata_log_dir);
  return directories;
}

Result<std::unique_ptr<seed::Seeder>> PrepareSeed(const seed::SeedOptions& options,
                                                  const BrokerConfig& config,
                                                  const engine::FoundData& found) {
  if (options.path.empty()) return nullptr;
  if (found.is_new || options.is_on_copy)
    return seed::Seeder::Prepare(options, AllDataDirectories(config));
  LOG(WARNING) << "seed: not applied, because the data directory is not new seed="
               << options.path.string();
  return nullptr;
}

Status CheckHasNoQuorumStore(const BrokerConfig& config) {
  if (!HasQuorumDirectory(config)) return {};
  return Fail(Errc::kInvalidArgument,
              "the data directory belongs to a controller of a cluster (it has " +
                  QuorumDirectoryOf(config).string() +
                  "): list all controllers in controller.quorum.voters, take it out of the cluster "
                  "with gneiss run --standalone, or name another data directory");
}

void AddFirstUsers(BrokerConfig& config) {
  std::set<std::filesystem::path> directories(config.log_dirs.begin(), config.log_dirs.end());
  if (config.metadata_log_dir) directories.insert(*config.metadata_log_dir);
  for (const std::filesystem::path& directory : directories) {
    Result<std::vector<ScramUser>> users = ReadFirstUsers(directory);
    LOG_IF(WARNING, !users) << "cannot read the SCRAM users added by kafka-storage error="
                            << users.error().detail;
    if (users) std::ranges::move(*users, std::back_inserter(config.first_scram_users));
  }
}

std::string DataLine(const engine::FoundData& found, const Broker& broker) {
  const std::string data_dirs = AbsoluteNames(broker.config().log_dirs);
  if (found.is_new) return "no data found, creating a new data directory data_dir=" + data_dirs;
  const MetadataImagePtr image = broker.metadata().image();
  std::size_t partitions = 0;
  for (const auto& [name, topic] : image->topics()) partitions += topic->partitions.size();
  std::string line = "data found data_dir=" + data_dirs +
                     " topics=" + std::to_string(image->topics().size()) +
                     " partitions=" + std::to_string(partitions) +
                     " bytes=" + std::to_string(engine::StoredBytes(broker.config().log_dirs)) +
                     " since=" + SinceText(found.begun_ms);
  if (found.metadata_dir != broker.config().log_dirs.front()) {
    line += " metadata_dir=" + AbsoluteNames({found.metadata_dir});
  }
  if (!found.new_dirs.empty()) line += " begun=" + AbsoluteNames(found.new_dirs);
  return line;
}

}  // namespace gneiss::server

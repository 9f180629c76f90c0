// SPDX-License-Identifier: Apache-2.0
#include "server/config/log_dirs.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <system_error>

#include "engine/api/quorum_store.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"

namespace gneiss::server {

std::string LogDirName(const std::filesystem::path& directory) {
  std::error_code failed;
  const std::filesystem::path absolute = std::filesystem::absolute(directory, failed);
  return ReplaceInvalidUtf8(failed ? directory.string() : absolute.lexically_normal().string());
}

namespace {

// `unknown` gets a name that is none of the directories, if there is one.
std::vector<bool> MarkCordoned(std::string_view text,
                               const std::vector<std::filesystem::path>& log_dirs,
                               std::string_view& unknown) {
  const std::vector<std::string_view> named = SplitList(text);
  if (named.size() == 1 && named.front() == "*") return std::vector<bool>(log_dirs.size(), true);
  std::vector<bool> cordoned(log_dirs.size(), false);
  for (const std::string_view name : named) {
    const auto found = std::ranges::find_if(log_dirs, [&](const std::filesystem::path& directory) {
      return directory == name || LogDirName(directory) == name;
    });
    if (found == log_dirs.end()) {
      unknown = name;
    } else {
      cordoned[static_cast<std::size_t>(found - log_dirs.begin())] = true;
    }
  }
  return cordoned;
}

}  // namespace

Status CheckCordonedDirs(std::string_view text,
                         const std::vector<std::filesystem::path>& log_dirs) {
  std::string_view unknown;
  MarkCordoned(text, log_dirs, unknown);
  if (unknown.empty()) return {};
  return Fail(Errc::kInvalidArgument,
              "cordoned.log.dirs names " + std::string(unknown) +
                  ", which is not in log.dirs; it may also be * alone, for all of them");
}

std::vector<bool> CordonedDirs(const BrokerConfig& config, const MetadataImage& image) {
  const std::string text = BrokerSettingIfGiven(config, image, "cordoned.log.dirs").value_or("");
  std::string_view gone;  // from log.dirs, since the setting was made
  return MarkCordoned(text, config.log_dirs, gone);
}

bool AllDirsAreCordoned(const BrokerConfig& config, const MetadataImage& image) {
  return std::ranges::all_of(CordonedDirs(config, image), [](bool cordoned) { return cordoned; });
}

double MoveBytesPerSecond(const BrokerConfig& config, const MetadataImage& image) {
  const auto text =
      BrokerSettingIfGiven(config, image, "replica.alter.log.dirs.io.max.bytes.per.second");
  return text ? ConfigDouble(*text) : std::numeric_limits<double>::max();
}

std::filesystem::path QuorumDirectoryOf(const BrokerConfig& config) {
  std::vector<std::filesystem::path> parents = config.log_dirs;
  if (config.metadata_log_dir) parents.insert(parents.begin(), *config.metadata_log_dir);
  const auto found = std::ranges::find_if(parents, [](const std::filesystem::path& parent) {
    std::error_code error;
    return std::filesystem::is_directory(parent / engine::kQuorumDirectory, error);
  });
  return (found != parents.end() ? *found : parents.front()) / engine::kQuorumDirectory;
}

bool HasQuorumDirectory(const BrokerConfig& config) {
  std::error_code error;
  return std::filesystem::is_directory(QuorumDirectoryOf(config), error);
}

}  // namespace gneiss::server

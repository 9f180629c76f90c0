// SPDX-License-Identifier: Apache-2.0
#include "engine/api/membership.h"

#include <sstream>
#include <string_view>
#include <system_error>

#include "engine/base/sync_directory.h"
#include "engine/files/small_files.h"
#include "engine/format/format.h"

namespace gneiss::engine {

Result<std::optional<Membership>> ReadMembership(const std::filesystem::path& log_dir) {
  const std::filesystem::path path = log_dir / format::kMembershipFile;
  GNEISS_ASSIGN_OR_RETURN(const auto text, BeginningOf(path));
  if (!text) return std::nullopt;
  std::istringstream lines(*text);
  const auto next = [&](std::string_view name) -> std::optional<std::string> {
    std::string line;
    if (!std::getline(lines, line) || lines.eof() || !line.starts_with(name)) return std::nullopt;
    return line.substr(name.size());
  };
  const Result<Uuid> id = Uuid::Parse(next("directory.id=").value_or(""));
  const auto cluster = next("cluster.id="), node = next("node.id=");
  // Up to 0.4.0 the file has no checksum.
  const auto end = static_cast<std::size_t>(lines.tellg());
  // With a damaged line feed before it, the checksum would pass for a part of the node id.
  if (!id || !cluster || !node || node->find_first_not_of("0123456789") != std::string::npos ||
      (end < text->size() && text->substr(end) != ChecksumLine(text->substr(0, end)))) {
    return Fail(Errc::kCorrupt,
                path.string() + " is damaged: remove it if the directory belongs to this broker");
  }
  return Membership{.directory_id = *id, .cluster_id = *cluster, .node_id = *node};
}

Status WriteMembership(const std::filesystem::path& log_dir, const Membership& membership) {
  const std::string text = "directory.id=" + membership.directory_id.ToString() +
                           "\ncluster.id=" + membership.cluster_id +
                           "\nnode.id=" + membership.node_id + "\n";
  return ReplaceSmallFile(log_dir / format::kMembershipFile, text + ChecksumLine(text));
}

Status RemoveMembership(const std::filesystem::path& log_dir) {
  const std::filesystem::path path = log_dir / format::kMembershipFile;
  std::error_code error;
  if (std::filesystem::remove(path, error)) return SyncDirectory(log_dir);
  if (!error) return {};
  return Fail(Errc::kStorage, path.string() + " cannot be removed: " + error.message());
}

bool HasOwner(const std::filesystem::path& log_dir) {
  const auto found = ReadMembership(log_dir);
  return found && *found && !(*found)->cluster_id.empty();
}

bool HasMetadataStore(const std::filesystem::path& log_dir) {
  std::error_code ignored;
  return std::filesystem::exists(log_dir / format::kMetadataDirectory, ignored);
}

bool IsSnapshot(const std::filesystem::path& log_dir) {
  std::error_code ignored;
  return std::filesystem::exists(log_dir / format::kSnapshotFile, ignored);
}

}  // namespace gneiss::engine

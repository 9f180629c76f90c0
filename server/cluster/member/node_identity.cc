// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/node_identity.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "engine/api/membership.h"
#include "server/base/text.h"
#include "server/cluster/controller/node_properties.h"

namespace gneiss::server {
namespace {

Result<std::optional<std::string>> FindProperty(engine::MetadataLog& log, const char* name) {
  Result<std::string> found = log.GetProperty(name);
  if (found) return std::optional(std::move(*found));
  if (found.error().code == Errc::kNotFound) return std::nullopt;
  return std::unexpected(std::move(found.error()));
}

std::unexpected<Error> Foreign(const std::string& whose, const std::string& remedy) {
  return Fail(Errc::kInvalidArgument, "the data directory belongs to " + whose + ": " + remedy +
                                          " or name another data directory");
}

Status CheckOwnerOf(const std::filesystem::path& log_dir, const std::string& cluster_id,
                    const std::string& node, bool is_member) {
  const auto found = engine::ReadMembership(log_dir);
  // DirectoryIds restores the file of a member.
  if (!found && found.error().code == Errc::kCorrupt && !is_member)
    return std::unexpected(found.error());
  if (!found || !*found || (*found)->cluster_id.empty()) return {};
  const engine::Membership& owner = **found;
  if (owner.cluster_id == cluster_id && owner.node_id == node) return {};
  return Fail(Errc::kInvalidArgument, "the log directory " + log_dir.string() +
                                          " belongs to node " + owner.node_id + " of cluster " +
                                          owner.cluster_id + ", but this is node " + node +
                                          " of cluster " + cluster_id +
                                          ": correct log.dirs or node.id, or empty the directory");
}

// The id in the directory, which gets `fresh` if it has none of its own. Zero: it has failed.
Uuid TakeDirectoryId(const std::filesystem::path& log_dir, const Uuid& fresh,
                     const std::vector<Uuid>& taken) {
  const auto is_free = [&](const Uuid& id) { return std::ranges::count(taken, id) == 0; };
  const auto found = engine::ReadMembership(log_dir);
  if (!found) return {};
  if (*found && is_free((*found)->directory_id)) return (*found)->directory_id;
  const Uuid id = is_free(fresh) ? fresh : Uuid::Random();
  return engine::WriteMembership(log_dir, {.directory_id = id}) ? id : Uuid();
}

// A directory without the file is another disk, unless it has the metadata store that lists its id.
bool HasLostMembership(const std::filesystem::path& log_dir, bool is_listed) {
  const auto found = engine::ReadMembership(log_dir);
  if (!found) return found.error().code == Errc::kCorrupt;
  return !*found && is_listed && engine::HasMetadataStore(log_dir);
}

}  // namespace

Status CheckOwner(engine::MetadataLog& log, LogDirPaths log_dirs, const std::string& cluster_id,
                  BrokerId self) {
  GNEISS_ASSIGN_OR_RETURN(const auto known_cluster, FindProperty(log, kClusterIdProperty));
  GNEISS_ASSIGN_OR_RETURN(const auto known_node, FindProperty(log, kNodeIdProperty));
  if (known_cluster && !known_node) {
    return Foreign(
        "a standalone broker",
        "add --join to migrate its data into the cluster, set process.roles=broker,controller,");
  }
  if (known_cluster && *known_cluster != cluster_id) {
    return Foreign("cluster " + *known_cluster + ", but the controllers belong to " + cluster_id,
                   "correct controller.quorum.bootstrap.servers");
  }
  const std::string node = std::to_string(self.value());
  if (known_node && *known_node != node) {
    return Foreign("node " + *known_node + ", but node.id is " + node,
                   "set node.id=" + *known_node);
  }
  for (const auto& log_dir : log_dirs) {
    GNEISS_RETURN_IF_ERROR(CheckOwnerOf(log_dir, cluster_id, node, known_node.has_value()));
  }
  return {};
}

Status ClaimForMember(engine::MetadataLog& log, LogDirPaths log_dirs, const std::string& cluster_id,
                      BrokerId self) {
  GNEISS_ASSIGN_OR_RETURN(const auto known_cluster, FindProperty(log, kClusterIdProperty));
  const std::string node = std::to_string(self.value());
  if (!known_cluster) {
    if (std::ranges::any_of(log_dirs, engine::HasOwner)) {
      GNEISS_RETURN_IF_ERROR(log.SetProperty(kPlacementsLostProperty, "true"));
    }
    // The node first: a crash in between leaves no directory that looks like that of a node alone.
    GNEISS_RETURN_IF_ERROR(log.SetProperty(kNodeIdProperty, node));
    GNEISS_RETURN_IF_ERROR(log.SetProperty(kClusterIdProperty, cluster_id));
  }
  for (const auto& log_dir : log_dirs) {
    const auto found = engine::ReadMembership(log_dir);
    if (!found || !*found || !(*found)->cluster_id.empty()) continue;
    const Status written =
        engine::WriteMembership(log_dir, {(*found)->directory_id, cluster_id, node});
    LOG_IF(WARNING, !written) << "cluster: cannot record the node id in a log directory error="
                              << written.error().detail;
  }
  return {};
}

bool LacksDirectories(engine::MetadataLog& log, LogDirPaths log_dirs) {
  const Result<std::string> listed = log.GetProperty(kDirectoryIdsProperty);
  return !listed || SplitList(*listed).size() > log_dirs.size();
}

Result<std::vector<Uuid>> DirectoryIds(engine::MetadataLog& log, LogDirPaths log_dirs) {
  GNEISS_ASSIGN_OR_RETURN(const auto stored, FindProperty(log, kDirectoryIdsStoredProperty));
  GNEISS_ASSIGN_OR_RETURN(const auto listed, FindProperty(log, kDirectoryIdsProperty));
  std::vector<Uuid> known;
  // What a snapshot lists may be the ids of its original.
  if (listed && std::ranges::none_of(log_dirs, engine::IsSnapshot)) {
    for (const std::string_view text : SplitList(*listed)) {
      GNEISS_ASSIGN_OR_RETURN(known.emplace_back(), Uuid::Parse(text));
    }
  }
  const bool is_listed = stored && !known.empty() && log.GetProperty(kNodeIdProperty);
  std::vector<Uuid> ids;
  for (const auto& log_dir : log_dirs) {
    const bool is_upgraded = !stored && ids.size() < known.size();
    const Uuid fresh = is_upgraded ? known[ids.size()] : Uuid::Random();
    ids.push_back(HasLostMembership(log_dir, is_listed) ? Uuid()
                                                        : TakeDirectoryId(log_dir, fresh, ids));
  }
  const auto is_unseen = [&](const Uuid& id) { return std::ranges::count(ids, id) == 0; };
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (!HasLostMembership(log_dirs[i], is_listed)) continue;
    const bool is_certain = std::ranges::count_if(known, is_unseen) == 1;
    ids[i] = is_certain ? *std::ranges::find_if(known, is_unseen) : Uuid::Random();
    LOG(WARNING) << "replacing a missing or damaged MEMBERSHIP file dir=" << log_dirs[i].string();
    GNEISS_RETURN_IF_ERROR(engine::WriteMembership(log_dirs[i], {.directory_id = ids[i]}));
  }
  std::string text;
  for (Uuid& id : ids) {
    if (id.IsZero()) {
      const auto unseen = std::ranges::find_if(known, is_unseen);
      id = unseen != known.end() ? *unseen : Uuid::Random();
    }
    text += (text.empty() ? "" : ",") + id.ToString();
  }
  if (text != listed) GNEISS_RETURN_IF_ERROR(log.SetProperty(kDirectoryIdsProperty, text));
  if (!stored) GNEISS_RETURN_IF_ERROR(log.SetProperty(kDirectoryIdsStoredProperty, "true"));
  return ids;
}

}  // namespace gneiss::server

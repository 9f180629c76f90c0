// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/node_identity.h"

#include <optional>
#include <string_view>

#include "server/base/text.h"
#include "server/metadata/node_properties.h"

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

}  // namespace

Status CheckOwner(engine::MetadataLog& log, const std::string& cluster_id, BrokerId self) {
  GNEISS_ASSIGN_OR_RETURN(const auto known_cluster, FindProperty(log, kClusterIdProperty));
  GNEISS_ASSIGN_OR_RETURN(const auto known_node, FindProperty(log, kNodeIdProperty));
  if (known_cluster && !known_node) {
    return Foreign(
        "a broker that ran alone",
        "add --join to take its data into the cluster, set process.roles=broker,controller,");
  }
  if (known_cluster && *known_cluster != cluster_id) {
    return Foreign("cluster " + *known_cluster + ", but the controllers are those of " + cluster_id,
                   "correct controller.quorum.bootstrap.servers");
  }
  const std::string node = std::to_string(self.value());
  if (known_node && *known_node != node) {
    return Foreign("node " + *known_node + ", but node.id is " + node,
                   "set node.id=" + *known_node);
  }
  return {};
}

Status ClaimForMember(engine::MetadataLog& log, const std::string& cluster_id, BrokerId self) {
  GNEISS_ASSIGN_OR_RETURN(const auto known_cluster, FindProperty(log, kClusterIdProperty));
  if (known_cluster) return {};
  // The node first: a crash in between leaves no directory that looks like that of a node alone.
  GNEISS_RETURN_IF_ERROR(log.SetProperty(kNodeIdProperty, std::to_string(self.value())));
  return log.SetProperty(kClusterIdProperty, cluster_id);
}

Result<std::vector<Uuid>> DirectoryIds(engine::MetadataLog& log, std::size_t count) {
  GNEISS_ASSIGN_OR_RETURN(const auto known, FindProperty(log, kDirectoryIdsProperty));
  std::vector<Uuid> ids;
  for (const std::string_view text : SplitList(known.value_or(""))) {
    GNEISS_ASSIGN_OR_RETURN(ids.emplace_back(), Uuid::Parse(text));
  }
  if (ids.size() < count) {
    while (ids.size() < count) ids.push_back(Uuid::Random());
    std::string text;
    for (const Uuid& id : ids) text += (text.empty() ? "" : ",") + id.ToString();
    GNEISS_RETURN_IF_ERROR(log.SetProperty(kDirectoryIdsProperty, text));
  }
  ids.resize(count);
  return ids;
}

}  // namespace gneiss::server

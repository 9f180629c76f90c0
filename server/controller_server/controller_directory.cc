// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/controller_directory.h"

#include <optional>
#include <string>
#include <utility>

#include "engine/api/membership.h"
#include "server/broker/data_at_start.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/migration/broker_log.h"

namespace gneiss::server {
namespace {

// No cluster id: nobody. No node id: a standalone broker.
Result<engine::Membership> FindDataOwner(const BrokerConfig& config,
                                         const engine::FoundData& found) {
  for (const std::filesystem::path& log_dir : config.log_dirs) {
    const auto membership = engine::ReadMembership(log_dir);  // the broker reports a failed disk
    if (membership && *membership && !(*membership)->cluster_id.empty()) return **membership;
  }
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(found));
  if (log == nullptr) return engine::Membership();
  Result<std::string> cluster_id = log->GetProperty(kClusterIdProperty);
  if (!cluster_id && cluster_id.error().code != Errc::kNotFound)
    return std::unexpected(std::move(cluster_id.error()));
  return engine::Membership{.cluster_id = cluster_id.value_or(""),
                            .node_id = log->GetProperty(kNodeIdProperty).value_or("")};
}

Status CheckDataOwner(const engine::Membership& owner, const BrokerConfig& config) {
  const auto refuse = [](const std::string& why) {
    return Fail(Errc::kInvalidArgument,
                "the data directory belongs to " + why + ", or name another data directory");
  };
  if (owner.node_id.empty()) {
    return refuse(
        "a standalone broker: add --found to grow it into a new cluster, add --join to migrate its "
        "data into a running one, list only this node in controller.quorum.voters to keep it "
        "standalone");
  }
  const std::string node_id = std::to_string(config.node_id.value());
  if (owner.node_id != node_id) {
    return refuse("node " + owner.node_id + ", but node.id is " + node_id + ": correct that");
  }
  if (!config.first_cluster_id.empty() && config.first_cluster_id != owner.cluster_id) {
    return refuse("cluster " + owner.cluster_id + ", but the given cluster id is " +
                  config.first_cluster_id + ": correct that");
  }
  return {};
}

}  // namespace

Result<ControllerDirectory> OpenControllerDirectory(BrokerConfig& config,
                                                    StandaloneData standalone) {
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, RepairAndFindDataOf(config));
  AddFirstUsers(config);
  ControllerDirectory directory;
  GNEISS_ASSIGN_OR_RETURN(directory.claim, engine::DataDirectory::Claim(found.metadata_dir));
  GNEISS_ASSIGN_OR_RETURN(const engine::Membership owner, FindDataOwner(config, found));
  if (config.has_broker_role) directory.claim.reset();
  const bool joins = owner.node_id.empty() && standalone == StandaloneData::kJoinsLater;
  if (owner.cluster_id.empty() || joins) return directory;
  GNEISS_RETURN_IF_ERROR(CheckDataOwner(owner, config));
  config.first_cluster_id = owner.cluster_id;
  directory.has_cluster_data = true;
  return directory;
}

Result<EncodedCheckpoint> ReadBrokerCheckpoint(BrokerConfig config) {
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, FindDataOf(config));
  std::unique_ptr<engine::DataDirectory> claim;
  if (config.has_broker_role) {
    GNEISS_ASSIGN_OR_RETURN(claim, engine::DataDirectory::Claim(found.metadata_dir));
  }
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(found));
  if (log == nullptr) return EncodedCheckpoint();
  return EncodeCheckpoint(*log);
}

}  // namespace gneiss::server

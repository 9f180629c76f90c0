// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/stored_node_id.h"
#include "engine/api/metadata_log.h"
#include "engine/stores/data_directory.h"
#include "engine/stores/found_data.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/controller/node_properties.h"
#include "server/config/properties.h"

namespace gneiss::server {
namespace {

std::string NodeIdIn(const ConfigMap& settings) {
  const Properties properties(settings);
  return std::string(properties.Text("node.id", properties.Text("broker.id", "")));
}

// A member of a cluster counts only with the id `earlier`: else it has another node's volume.
Result<std::string> ReadStoredNodeId(const Properties& settings, const std::string& earlier) {
  const auto dirs = SplitList(settings.Text("log.dirs", settings.Text("log.dir", "")));
  if (dirs.empty()) return "";
  GNEISS_ASSIGN_OR_RETURN(const auto found, engine::FindData({dirs.begin(), dirs.end()},
                                                             settings.Find("metadata.log.dir")));
  if (found.is_new) return "";
  GNEISS_ASSIGN_OR_RETURN(const auto claim, engine::DataDirectory::Claim(found.metadata_dir));
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(found));
  if (log == nullptr) return "";
  if (const auto member = log->GetProperty(kNodeIdProperty))
    return *member == (earlier.empty() ? "1" : earlier) ? *member : "";
  GNEISS_ASSIGN_OR_RETURN(const auto replayed, ReplayLog(*log));
  const auto& brokers = replayed.image->brokers();
  return brokers.empty() ? "" : std::to_string(brokers.begin()->first.value());
}

}  // namespace

void KeepStoredNodeId(const ConfigMap& environment, ConfigMap& settings, std::ostream& log,
                      const std::filesystem::path& root) {
  const std::string given = NodeIdIn(settings);
  const std::string earlier =
      NodeIdIn(EarlierContainerSettings(environment, root).value_or(settings));
  if (given == earlier) return;
  const Properties properties(settings);
  const std::string voters(properties.Text("controller.quorum.voters", ""));
  const bool is_controller = properties.Text("process.roles", "controller").contains("controller");
  if (is_controller && SplitList(voters).size() > 1) return;  // the others know it by that id
  const std::string stored = ReadStoredNodeId(properties, earlier).value_or("");
  if (stored.empty() || stored == given) return;
  log << "gneiss: warning: ignoring node.id=" << given
      << " of a file, script or command: the data belongs to node " << stored << '\n';
  settings["node.id"] = stored;
  settings.erase("broker.id");
  if (is_controller && voters.starts_with(given + "@"))
    settings["controller.quorum.voters"] = stored + voters.substr(given.size());
}

}  // namespace gneiss::server

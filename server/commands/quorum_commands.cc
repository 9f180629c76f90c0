// SPDX-License-Identifier: Apache-2.0
#include "server/commands/quorum_commands.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include <sys/stat.h>

#include "engine/api/membership.h"
#include "engine/files/small_files.h"
#include "server/broker/cluster_node.h"
#include "server/broker/data_at_start.h"
#include "server/cluster/migration/initial_snapshot.h"
#include "server/cluster/migration/kafka_log.h"
#include "server/cluster/migration/seed_quorum.h"
#include "server/config/event_topics.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

// Kafka's controllers would refuse each change of a topic that has an unknown config.
Result<MetadataImagePtr> WithoutAutoCreatedConfigs(const MetadataImage& image) {
  MetadataFold fold(image);
  for (const auto& [resource, configs] : image.all_configs()) {
    if (!configs.contains(kAutoCreatedConfig)) continue;
    protocol::ConfigRecord removal;
    removal.resource_type = std::to_underlying(resource.first);
    removal.resource_name = resource.second;
    removal.name = kAutoCreatedConfig;
    removal.value = std::nullopt;
    GNEISS_RETURN_IF_ERROR(fold.Apply(image.offset(), removal));
  }
  return fold.Publish();
}

}  // namespace

Status BootstrapFromMetadata(BrokerConfig config,
                             std::vector<std::filesystem::path> kafka_directories) {
  if (!config.controller) {
    return Fail(Errc::kInvalidArgument,
                "--found needs the controller role in process.roles, and the new cluster's "
                "controllers in controller.quorum.voters");
  }
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData data, FindDataOf(config));
  GNEISS_ASSIGN_OR_RETURN(const PeerOptions peers, ClusterNode::ToControllers(config));
  return SeedQuorum({.config = config,
                     .data = data,
                     .kafka_directories = std::move(kafka_directories),
                     .survey = [&] { return SurveyControllers(config, peers); }});
}

Status BootstrapFromStandalone(BrokerConfig config) {
  if (std::ranges::any_of(config.log_dirs, engine::HasOwner)) return {};
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData data, FindDataOf(config));
  return SeedQuorum({.config = config,
                     .data = data,
                     .survey = [] { return ControllerSurvey(); },
                     .is_standalone_only = true});
}

Status ExportMetadata(BrokerConfig config, const std::filesystem::path& to, std::ostream& out) {
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, FindDataOf(config));
  const auto read = ReadVoterLog(found.metadata_dir);
  if (!read || !*read) {
    return Fail(Errc::kInvalidArgument,
                "export-metadata needs the data directory of a stopped controller: " +
                    (read ? found.metadata_dir.string() + " has no quorum store with a log"
                          : read.error().detail));
  }
  SourceLog log = **read;
  GNEISS_RETURN_IF_ERROR(CheckHasNoTieredTopics(*log.image));
  if (const auto topic = FirstEventTopic(*log.image)) {
    return Fail(Errc::kInvalidArgument, "topic " + *topic +
                                            " has conditional append, delayed delivery or order by "
                                            "key, which need Gneiss controllers: delete it first");
  }
  GNEISS_ASSIGN_OR_RETURN(log.image, WithoutAutoCreatedConfigs(*log.image));
  log.is_copy = true;
  GNEISS_ASSIGN_OR_RETURN(const RaftSnapshot snapshot, MigrationSnapshot(log));
  std::error_code error;
  std::filesystem::create_directories(to, error);
  if (error) return Fail(Errc::kStorage, "cannot create " + to.string() + ": " + error.message());
  ::umask(S_IRWXG | S_IRWXO);  // the metadata includes credentials
  const std::filesystem::path file = to / KafkaSnapshotName(snapshot);
  GNEISS_RETURN_IF_ERROR(engine::ReplaceSmallFile(file, std::string(snapshot.data.text())));
  out << "cluster_id=" << log.cluster_id << " epoch=" << snapshot.epoch
      << " end_offset=" << snapshot.end_offset << " file=" << file.string() << '\n';
  return {};
}

}  // namespace gneiss::server

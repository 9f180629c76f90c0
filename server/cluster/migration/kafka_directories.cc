// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/kafka_directories.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "engine/files/small_files.h"
#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/member/registration_request.h"
#include "server/cluster/migration/kafka_log.h"
#include "server/config/properties_file.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

constexpr char kKafkaMetaProperties[] = "meta.properties";

std::string_view MarkLine(MigrationMark mark) {
  if (mark == MigrationMark::kNone) return "";
  return mark == MigrationMark::kMigrating ? "\nversion=migrating-to-gneiss\n"
                                           : "\nversion=migrated-to-gneiss\n";
}

MigrationMark MarkIn(std::string_view properties) {
  for (const MigrationMark mark : {MigrationMark::kMigrating, MigrationMark::kMigrated}) {
    if (properties.ends_with(MarkLine(mark))) return mark;
  }
  return MigrationMark::kNone;
}

Result<std::string> ReadKafkaMetaProperties(const fs::path& directory) {
  Result<std::string> text = ReadFileBytes(directory / kKafkaMetaProperties);
  if (text) return text;
  return Fail(Errc::kNotFound, directory.string() +
                                   " is not the metadata directory of a Kafka controller: it has "
                                   "no readable meta.properties");
}

bool IsLockedByKafka(const fs::path& directory) {
  const int file = ::open((directory / ".lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  struct flock lock{};
  lock.l_type = F_WRLCK;
  const bool is_locked = ::fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  ::close(file);
  return is_locked;
}

Result<SourceLog> ReadKafkaController(const fs::path& directory) {
  const auto refuse = [&](const char* why) {
    return Fail(Errc::kInvalidArgument, directory.string() + why);
  };
  GNEISS_ASSIGN_OR_RETURN(const std::string text, ReadKafkaMetaProperties(directory));
  if (MarkIn(text) == MigrationMark::kMigrated) {
    return refuse(
        " was migrated before, so its metadata is out of date: remove --found_from to rejoin the "
        "quorum");
  }
  if (IsLockedByKafka(directory)) return refuse(" is in use: stop all Kafka controllers first");
  GNEISS_ASSIGN_OR_RETURN(ConfigMap properties, ParseProperties(text));
  const auto node_id = ParseNumber<std::int32_t>(Trim(properties["node.id"]));
  const std::string_view cluster_id = Trim(properties["cluster.id"]);
  if (!node_id || cluster_id.empty()) return refuse("/meta.properties lacks node.id or cluster.id");
  GNEISS_ASSIGN_OR_RETURN(SourceLog log, ReadKafkaLog(directory));
  log.cluster_id = cluster_id;
  log.node_id = BrokerId(*node_id);
  return log;
}

// The broker of a combined node could not start again, and its records are not imported.
Status CheckVotersHostNothing(const SourceLog& log) {
  for (const auto& [name, topic] : log.image->topics()) {
    for (const PartitionImage& partition : topic->partitions) {
      const auto voter = std::ranges::find_first_of(partition.replicas, log.voters);
      if (voter == partition.replicas.end()) continue;
      return Fail(Errc::kInvalidArgument,
                  "Kafka controller " + std::to_string(voter->value()) +
                      " is also a broker with replicas of " + name +
                      ": reassign its partitions to other brokers first (docs/migrate.md)");
    }
  }
  return {};
}

Status CheckBrokersReadVoters(const MetadataImage& image) {
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.fenced || SupportedRange(broker, kKraftVersionFeature).max > 0) continue;
    return Fail(Errc::kUnsupportedVersion,
                "broker " + std::to_string(id.value()) +
                    " has not registered support for kraft.version 1: upgrade Kafka's controllers, "
                    "then the broker, to 3.9 or later");
  }
  return {};
}

}  // namespace

Result<SourceLog> ReadKafkaQuorum(KafkaDirectories directories) {
  SourceLog best;
  std::set<BrokerId> nodes;
  for (const fs::path& directory : directories) {
    GNEISS_ASSIGN_OR_RETURN(SourceLog log, ReadKafkaController(directory));
    if (log.end_offset == Offset(0)) continue;  // a reformatted disk proves nothing
    if (!nodes.empty() && log.cluster_id != best.cluster_id) {
      return Fail(Errc::kInvalidArgument, "the directories belong to different clusters, " +
                                              best.cluster_id + " and " + log.cluster_id);
    }
    nodes.insert(log.node_id);
    if (std::tie(log.last_epoch, log.end_offset) > std::tie(best.last_epoch, best.end_offset)) {
      best = std::move(log);
    }
  }
  if (best.voters.empty()) {
    return Fail(Errc::kInvalidArgument,
                "the directories have no metadata log with a voter set: copy them whole, from "
                "controllers that have run");
  }
  std::erase_if(nodes, [&](BrokerId id) { return !best.voters.contains(id); });
  if (2 * nodes.size() <= best.voters.size()) {
    return Fail(Errc::kInvalidArgument,
                "the directories have the logs of " + std::to_string(nodes.size()) + " of " +
                    std::to_string(best.voters.size()) +
                    " voters: name a majority in --found_from, or committed metadata may be lost");
  }
  if (const auto why = WhyNotToBeTaken(*best.image)) return Fail(Errc::kUnsupportedVersion, *why);
  GNEISS_RETURN_IF_ERROR(CheckVotersHostNothing(best));
  GNEISS_RETURN_IF_ERROR(CheckBrokersReadVoters(*best.image));
  return best;
}

Result<MigrationMark> ReadMigrationMark(const fs::path& directory) {
  GNEISS_ASSIGN_OR_RETURN(const std::string text, ReadKafkaMetaProperties(directory));
  return MarkIn(text);
}

Status WriteMigrationMark(const fs::path& directory, MigrationMark mark) {
  GNEISS_ASSIGN_OR_RETURN(std::string text, ReadKafkaMetaProperties(directory));
  text.resize(text.size() - MarkLine(MarkIn(text)).size());
  text += MarkLine(mark);
  return engine::ReplaceSmallFile(directory / kKafkaMetaProperties, text);
}

}  // namespace gneiss::server

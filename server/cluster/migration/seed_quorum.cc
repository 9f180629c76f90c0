// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/seed_quorum.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "engine/api/bucket.h"
#include "engine/api/membership.h"
#include "engine/api/quorum_store.h"
#include "engine/stores/data_directory.h"
#include "protocol/base/text.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/member/clean_stop.h"
#include "server/cluster/migration/broker_log.h"
#include "server/cluster/migration/initial_snapshot.h"
#include "server/cluster/migration/kafka_directories.h"
#include "server/cluster/raft/offline_store.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kSurveyInterval{200};

std::unexpected<Error> CannotSeed(std::string sentence) {
  return Fail(Errc::kInvalidArgument, std::move(sentence));
}

Status StartUnchanged(const std::string& reason) {
  LOG(WARNING) << "--found has no effect: " << reason;
  return {};
}

std::optional<std::string> WhyQuorumExists(const ControllerSurvey& survey) {
  if (!survey.foreign.empty()) {
    return "a server other than a Gneiss controller is running at " + Join(survey.foreign, ", ");
  }
  if (survey.with_log.empty()) return std::nullopt;
  return "a controller with a metadata log is running at " + Join(survey.with_log, ", ");
}

std::optional<std::string> WhyQuorumMayExist(const ControllerSurvey& survey) {
  if (auto why = WhyQuorumExists(survey)) return why;
  if (survey.unreachable.empty()) return std::nullopt;
  return "a recovery needs all other controllers running without a metadata log, but there is no "
         "response from " +
         Join(survey.unreachable, ", ");
}

Status AdoptNewestCheckpoint(const ControllerSurvey& survey, SourceLog& source) {
  for (const QuorumProbe& node : survey.checkpoints) {
    if (node.cluster_id != source.cluster_id || node.checkpoint.offset < source.end_offset)
      continue;
    if (const Status adopted = AdoptCheckpoint(node.checkpoint, source); !adopted) {
      return CannotSeed("node " + std::to_string(node.node_id.value()) +
                        " has newer metadata, which cannot be read: " + adopted.error().detail);
    }
    LOG(INFO) << "--found: using a newer metadata checkpoint node=" << node.node_id
              << " end_offset=" << source.end_offset;
  }
  return {};
}

Result<SourceLog> ReadSource(engine::MetadataLog& log, const engine::FoundData& data) {
  GNEISS_ASSIGN_OR_RETURN(SourceLog source, ReadBrokerLog(log, Clock::System().WallMs()));
  GNEISS_ASSIGN_OR_RETURN(source.is_copy, engine::IsDetachedCopy(log, data.metadata_dir));
  return source;
}

class QuorumSeeder {
 public:
  explicit QuorumSeeder(const SeedOptions& options) : options_(options), config_(options.config) {}

  Status Run();

 private:
  Result<bool> HasStandaloneData() const;
  Status FromStandalone() const;
  Status FromKafka() const;
  Status FinishKafkaMigration(const SourceLog& own) const;
  Status FromSurvivor(const SourceLog& own) const;
  Status FromBackup() const;
  Status FromSnapshot(const std::filesystem::path& snapshot) const;
  Result<QuorumProbe> ReadOwnCheckpoint() const;
  Status Recover(SourceLog source, const ControllerSurvey& survey) const;

  ControllerSurvey AwaitControllers() const;
  Status CheckNodeId(const SourceLog& source) const;
  Status CheckClusterId(const SourceLog& source) const;
  Status Seed(const SourceLog& source, const RaftSnapshot& snapshot,
              const std::vector<BrokerId>& former_voters = {}) const;

  const SeedOptions& options_;
  const BrokerConfig& config_;
};

Status QuorumSeeder::Run() {
  GNEISS_ASSIGN_OR_RETURN(const auto lock,
                          engine::DataDirectory::Claim(options_.data.metadata_dir));
  GNEISS_ASSIGN_OR_RETURN(const bool is_standalone, HasStandaloneData());
  if (is_standalone) return FromStandalone();
  if (options_.is_standalone_only) return {};
  Result<std::optional<SourceLog>> read = ReadVoterLog(options_.data.metadata_dir);
  if (!read && read.error().code != Errc::kCorrupt) return std::unexpected(read.error());
  LOG_IF(WARNING, !read) << "--found: cannot use the quorum store error=" << read.error().detail;
  const std::optional<SourceLog> own = std::move(read).value_or(std::nullopt);
  const auto& sources = options_.kafka_directories;
  if (sources.size() == 1 && engine::IsSnapshot(sources.front())) {
    return own ? StartUnchanged("this node has a metadata log in quorum/")
               : FromSnapshot(sources.front());
  }
  if (!sources.empty()) return own ? FinishKafkaMigration(*own) : FromKafka();
  return own ? FromSurvivor(*own) : FromBackup();
}

Result<bool> QuorumSeeder::HasStandaloneData() const {
  if (std::ranges::any_of(config_.log_dirs, engine::HasOwner)) return false;
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(options_.data));
  if (log == nullptr || !log->GetProperty(kClusterIdProperty)) return false;
  const Result<std::string> node = log->GetProperty(kNodeIdProperty);
  return !node && node.error().code == Errc::kNotFound;
}

// The node id property is the commit point. Until it is set no voter starts on the data.
Status QuorumSeeder::FromStandalone() const {
  if (!config_.has_broker_role || !options_.kafka_directories.empty()) {
    return CannotSeed(
        "the data directory belongs to a standalone broker, which needs "
        "process.roles=broker,controller and no --found_from");
  }
  // The broker that a snapshot was taken from may have grown into a cluster since.
  const bool is_backup = std::ranges::any_of(config_.log_dirs, engine::IsSnapshot);
  if (const auto why =
          is_backup ? WhyQuorumMayExist(AwaitControllers()) : WhyQuorumExists(options_.survey())) {
    return CannotSeed("cannot bootstrap a quorum from this standalone broker's data: " + *why);
  }
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(options_.data));
  GNEISS_ASSIGN_OR_RETURN(const SourceLog source, ReadSource(*log, options_.data));
  GNEISS_RETURN_IF_ERROR(CheckNodeId(source));
  GNEISS_RETURN_IF_ERROR(CheckClusterId(source));
  GNEISS_ASSIGN_OR_RETURN(const RaftSnapshot snapshot, StandaloneSnapshot(source));
  GNEISS_RETURN_IF_ERROR(Seed(source, snapshot));
  // The only replica has all there is, so its elections are clean.
  GNEISS_RETURN_IF_ERROR(
      NoteCleanStop(config_.log_dirs, source.image->brokers().at(source.node_id).epoch));
  return log->SetProperty(kNodeIdProperty, std::to_string(config_.node_id.value()));
}

// If all nodes are given the flag, only one of them must import.
Status QuorumSeeder::FromKafka() const {
  const auto& voters = config_.controller->voters;
  const bool imports = !voters.empty() && voters.begin()->first == config_.node_id;
  const ControllerSurvey survey = imports ? options_.survey() : AwaitControllers();
  if (const auto why = WhyQuorumExists(survey)) {
    if (survey.foreign.empty()) return StartUnchanged(*why);
    return CannotSeed(*why + ": stop all Kafka controllers first");
  }
  if (!imports) {
    return CannotSeed(
        "give --found_from to the node with the lowest id in controller.quorum.voters");
  }
  GNEISS_ASSIGN_OR_RETURN(const SourceLog source, ReadKafkaQuorum(options_.kafka_directories));
  GNEISS_RETURN_IF_ERROR(CheckClusterId(source));
  GNEISS_ASSIGN_OR_RETURN(const RaftSnapshot snapshot, MigrationSnapshot(source));
  for (const auto& directory : options_.kafka_directories) {
    GNEISS_RETURN_IF_ERROR(WriteMigrationMark(directory, MigrationMark::kMigrating));
  }
  GNEISS_RETURN_IF_ERROR(Seed(source, snapshot));
  for (const auto& directory : options_.kafka_directories) {
    GNEISS_RETURN_IF_ERROR(WriteMigrationMark(directory, MigrationMark::kMigrated));
  }
  return {};
}

// The directories may have been deleted long ago.
Status QuorumSeeder::FinishKafkaMigration(const SourceLog& own) const {
  for (const auto& directory : options_.kafka_directories) {
    const MigrationMark mark = ReadMigrationMark(directory).value_or(MigrationMark::kMigrated);
    if (mark == MigrationMark::kNone) {
      return CannotSeed(directory.string() + " has not been migrated, but this node is a " +
                        "controller of cluster " + own.cluster_id +
                        " already: remove --found_from, or name an empty data directory");
    }
    if (mark == MigrationMark::kMigrating) {
      GNEISS_RETURN_IF_ERROR(WriteMigrationMark(directory, MigrationMark::kMigrated));
    }
  }
  return StartUnchanged("the metadata has been migrated already");
}

Result<QuorumProbe> QuorumSeeder::ReadOwnCheckpoint() const {
  QuorumProbe own{.node_id = config_.node_id};
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(options_.data));
  if (log == nullptr) return own;
  own.cluster_id = log->GetProperty(kClusterIdProperty).value_or("");
  GNEISS_ASSIGN_OR_RETURN(own.checkpoint, EncodeCheckpoint(*log));
  return own;
}

Status QuorumSeeder::FromSurvivor(const SourceLog& own) const {
  GNEISS_RETURN_IF_ERROR(CheckNodeId(own));
  const Result<QuorumProbe> read = ReadOwnCheckpoint();
  LOG_IF(WARNING, !read) << "--found: cannot use the metadata checkpoint error="
                         << read.error().detail;
  const QuorumProbe broker = read.value_or(QuorumProbe());
  const bool is_sole_voter = own.voters == std::set{config_.node_id};
  if ((!broker.cluster_id.empty() && broker.cluster_id != own.cluster_id) ||
      (is_sole_voter && broker.checkpoint.offset >= own.end_offset)) {
    return CannotSeed(
        "quorum/ belongs to another cluster than metadata/, or is older, as if a backup was "
        "restored over a node that had already started: restore it into an empty directory");
  }
  if (is_sole_voter) return StartUnchanged("this node is the only voter");
  ControllerSurvey survey = AwaitControllers();
  survey.checkpoints.push_back(broker);
  if (const auto why = WhyQuorumMayExist(survey)) return StartUnchanged(*why);
  return Recover(own, survey);
}

Status QuorumSeeder::FromBackup() const {
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(options_.data));
  if (log == nullptr || log->log_end() == Offset(0)) {
    return StartUnchanged("this node has no metadata");
  }
  ControllerSurvey survey = AwaitControllers();
  if (const auto why = WhyQuorumMayExist(survey)) return StartUnchanged(*why);
  survey.empty.insert(config_.node_id);
  // A controller-only node can adopt the snapshot of any broker.
  if (!config_.has_broker_role && std::ranges::none_of(config_.log_dirs, engine::HasOwner)) {
    GNEISS_RETURN_IF_ERROR(
        log->SetProperty(kNodeIdProperty, std::to_string(config_.node_id.value())));
  }
  GNEISS_ASSIGN_OR_RETURN(const SourceLog source, ReadSource(*log, options_.data));
  GNEISS_RETURN_IF_ERROR(CheckNodeId(source));
  return Recover(source, survey);
}

// Takes only the metadata of any broker's snapshot. This node's partitions stay as they are.
Status QuorumSeeder::FromSnapshot(const std::filesystem::path& snapshot) const {
  GNEISS_ASSIGN_OR_RETURN(const QuorumProbe own, ReadOwnCheckpoint());
  const std::vector<std::filesystem::path> directories{snapshot};
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, engine::FindData(directories, {}));
  GNEISS_ASSIGN_OR_RETURN(const auto log, engine::OpenFoundMetadata(found));
  if (log == nullptr || !log->GetProperty(kNodeIdProperty) ||
      (!own.cluster_id.empty() &&
       log->GetProperty(kClusterIdProperty).value_or("") != own.cluster_id)) {
    return CannotSeed(snapshot.string() + " is not a snapshot of a broker of this cluster");
  }
  ControllerSurvey survey = AwaitControllers();
  if (const auto why = WhyQuorumMayExist(survey)) return StartUnchanged(*why);
  survey.empty.insert(config_.node_id);
  survey.checkpoints.push_back(own);
  GNEISS_ASSIGN_OR_RETURN(const SourceLog source, ReadSource(*log, found));
  return Recover(source, survey);
}

Status QuorumSeeder::Recover(SourceLog source, const ControllerSurvey& survey) const {
  // The settings need not list all voters.
  std::set<BrokerId> remaining = source.voters;
  std::erase_if(remaining, [&](BrokerId id) { return survey.empty.contains(id); });
  if (2 * remaining.size() > source.voters.size()) {
    return StartUnchanged(
        "voters " + Join(remaining, ",", [](BrokerId id) { return std::to_string(id.value()); }) +
        " may still form a majority; list all voters in controller.quorum.voters");
  }
  GNEISS_RETURN_IF_ERROR(CheckClusterId(source));
  GNEISS_RETURN_IF_ERROR(AdoptNewestCheckpoint(survey, source));
  GNEISS_ASSIGN_OR_RETURN(const RaftSnapshot snapshot, RecoverySnapshot(source));
  LOG(WARNING) << "recovering from a lost majority: metadata changes that no controller has are "
                  "lost, and each partition is offline until all of its replicas are running";
  std::vector<BrokerId> former_voters;
  for (const BrokerId id : source.voters) {
    if (id != config_.node_id && survey.empty.contains(id)) former_voters.push_back(id);
  }
  return Seed(source, snapshot, former_voters);
}

// This node does not listen meanwhile, so two nodes cannot both see all others without a log.
ControllerSurvey QuorumSeeder::AwaitControllers() const {
  const TimePoint deadline = Clock::System().Now() + options_.wait_max;
  while (true) {
    ControllerSurvey survey = options_.survey();
    const bool is_conclusive = survey.unreachable.empty() || WhyQuorumExists(survey);
    if (is_conclusive || Clock::System().Now() >= deadline) return survey;
    LOG_FIRST_N(INFO, 1) << "--found: waiting for " << Join(survey.unreachable, ", ");
    std::this_thread::sleep_for(kSurveyInterval);
  }
}

Status QuorumSeeder::CheckNodeId(const SourceLog& source) const {
  if (source.node_id == config_.node_id) return {};
  const std::string id = std::to_string(source.node_id.value());
  return CannotSeed("the data directory belongs to node " + id + ": set node.id=" + id);
}

Status QuorumSeeder::CheckClusterId(const SourceLog& source) const {
  if (config_.first_cluster_id.empty() || config_.first_cluster_id == source.cluster_id) return {};
  return CannotSeed("the metadata belongs to cluster " + source.cluster_id +
                    ", but the given cluster id is " + config_.first_cluster_id +
                    ": correct or remove it on all nodes");
}

Status QuorumSeeder::Seed(const SourceLog& source, const RaftSnapshot& snapshot,
                          const std::vector<BrokerId>& former_voters) const {
  const auto store = engine::MakeQuorumStore(options_.data.metadata_dir / engine::kQuorumDirectory);
  GNEISS_RETURN_IF_ERROR(SeedQuorumStore(*store, {.node_id = config_.node_id,
                                                  .address = OwnVoterAddress(config_),
                                                  .cluster_id = source.cluster_id,
                                                  .snapshot = snapshot,
                                                  .epoch = snapshot.epoch,
                                                  .epoch_ends = source.epoch_ends,
                                                  .former_voters = former_voters}));
  LOG(INFO) << "bootstrapped a quorum from existing metadata cluster_id=" << source.cluster_id
            << " epoch=" << snapshot.epoch << " end_offset=" << snapshot.end_offset
            << " topics=" << source.image->topics().size();
  return {};
}

}  // namespace

Status SeedQuorum(const SeedOptions& options) { return QuorumSeeder(options).Run(); }

}  // namespace gneiss::server

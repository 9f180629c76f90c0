// SPDX-License-Identifier: Apache-2.0
#include "server/remote/restore.h"

#include <algorithm>

#include <glog/logging.h>

#include "protocol/base/utc_text.h"
#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/cluster/controller/leader_epoch.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/metadata_recovery.h"
#include "server/remote/catalog_metadata.h"
#include "server/remote/restored_logs.h"
#include "server/remote/store_settings.h"

namespace gneiss::server::remote {
namespace {

using engine::BucketRestore;

constexpr std::chrono::minutes kRestorePatience{15};

std::string AgeText(TimestampMs time) {
  const TimestampMs age = Clock::System().WallMs() - std::max<TimestampMs>(time, 0);
  return UtcText(time, TimePrecision::kSeconds) + " age_seconds=" + std::to_string(age / 1000);
}

// Returns whether the partition is known to be complete.
bool ReportPartition(const engine::PartitionBackup& backup) {
  const std::vector<engine::MissingRange> missing = engine::CompareWithSource(backup);
  for (const engine::MissingRange& range : missing) {
    LOG_IF(WARNING, range.was_uploaded)
        << "restore: a gap, since objects are lost partition=" << backup.tp
        << " offsets=" << range.begin << '-' << range.end - 1;
    LOG_IF(WARNING, !range.was_uploaded)
        << "restore: stale, since records were not uploaded partition=" << backup.tp
        << " offsets=" << range.begin << '-' << range.end - 1 << " last_upload="
        << (backup.uploaded_at == kNoTimestamp ? "never" : AgeText(backup.uploaded_at));
  }
  LOG_IF(WARNING, !backup.problem.empty())
      << "restore: may be stale partition=" << backup.tp << ": " << backup.problem;
  return missing.empty() && backup.problem.empty();
}

class BrokerRestore {
 public:
  BrokerRestore(const BrokerConfig& config, engine::Engine& engine, const RestoreOptions& options)
      : config_(config), options_(options), engine_(engine), log_(engine.metadata_log()) {}

  Status Run();
  Status CheckMember();

 private:
  Result<BucketRestore> OpenBucket(const std::string& url) const;
  Status CheckMayTakeOver(const BucketRestore& bucket) const;
  std::string ClusterId(const engine::Catalog& catalog) const;
  Result<bool> HasEffect(const MetadataImage& local) const;
  Status OpenPartitions(const engine::Catalog& catalog);
  Status WriteMetadata(const BucketRestore& bucket);
  void Report(const engine::Catalog& catalog) const;

  const BrokerConfig& config_;
  const RestoreOptions& options_;
  engine::Engine& engine_;
  engine::MetadataLog& log_;
  const std::filesystem::path directory_ = config_.metadata_dir();
  const bool is_read_only_ =
      ConfigBoolean(StaticSetting(config_.static_values, "gneiss.remote.read.only"));
  const bool skips_lost_objects_ = ConfigBoolean(
      StaticSetting(config_.static_values, "gneiss.remote.restore.skip.lost.objects"));
  MetadataImagePtr image_;
  RestoredLogs logs_;
  std::vector<BucketRestore::Partition> stored_;  // those that the bucket may have records of
};

Result<BucketRestore> BrokerRestore::OpenBucket(const std::string& url) const {
  GNEISS_ASSIGN_OR_RETURN(auto store, MakeStore(url, config_.static_values));
  return BucketRestore::Open(std::move(store), url, kRestorePatience);
}

Status BrokerRestore::CheckMayTakeOver(const BucketRestore& bucket) const {
  if (is_read_only_ || options_.takes_from_live_owner) return {};
  GNEISS_ASSIGN_OR_RETURN(const bool is_alive, bucket.IsOwnerAlive());
  if (!is_alive) return {};
  return Fail(Errc::kInvalidArgument,
              "the bucket's owner is running. For a drill, add --set=gneiss.remote.read.only=true. "
              "To take the bucket, stop its brokers or add --take_over");
}

Status BrokerRestore::CheckMember() {
  if (!log_.GetProperty(kNodeIdProperty)) return {};
  if (is_read_only_)
    return Fail(
        Errc::kInvalidArgument,
        "the data directory belongs to a node of a cluster: name an empty one with --data_dir");
  GNEISS_ASSIGN_OR_RETURN(const std::string url, RemoteUrlOf(config_, log_));
  GNEISS_ASSIGN_OR_RETURN(const BucketRestore bucket, OpenBucket(url));
  return CheckMayTakeOver(bucket);
}

// A broker with some of the topics is another cluster, from which the owner can mirror them.
std::string BrokerRestore::ClusterId(const engine::Catalog& catalog) const {
  if (options_.topics.empty()) return catalog.content.cluster_id;
  return config_.first_cluster_id.empty() ? Uuid::Random().ToString() : config_.first_cluster_id;
}

Status BrokerRestore::Run() {
  const std::vector<std::string>& wanted = options_.topics;
  GNEISS_ASSIGN_OR_RETURN(const auto local, ReplayLog(log_));
  GNEISS_ASSIGN_OR_RETURN(const bool has_effect, HasEffect(*local.image));
  LOG_IF(WARNING, !has_effect) << "--restore has no effect: the data directory is in use already";
  if (!has_effect) return {};
  const std::string flags = !wanted.empty() ? "--restore_topics=" + Join(wanted, ",")
                            : is_read_only_ ? "--restore and gneiss.remote.read.only=true"
                                            : "--restore";
  if (log_.GetProperty(kRestoringProperty).value_or("") != flags)
    GNEISS_RETURN_IF_ERROR(CheckIsNotBeingRestored(log_));
  GNEISS_ASSIGN_OR_RETURN(const std::string url, RemoteUrlOf(config_, log_));
  GNEISS_ASSIGN_OR_RETURN(BucketRestore bucket, OpenBucket(url));
  LOG_IF(WARNING, bucket.has_lost_catalog()) << "restore: the catalog is lost, so its copy is used";
  const engine::Catalog& catalog = bucket.catalog();
  const auto former = MembershipOf(*local.image).owner;
  if (!local.image->topics().empty() && (!former || former->id != catalog.head.owner.id))
    return Fail(Errc::kInvalidArgument, url + " is not this data directory's bucket");

  const auto plan = [&]() -> Result<MetadataImagePtr> {
    GNEISS_ASSIGN_OR_RETURN(const auto topics, SelectTopics(config_, catalog.content, wanted));
    return RestoredImage(config_, catalog, topics, *local.image);
  };
  GNEISS_RETURN_IF_ERROR(plan());  // what cannot be restored must not detach the owner
  GNEISS_RETURN_IF_ERROR(CheckMayTakeOver(bucket));
  GNEISS_RETURN_IF_ERROR(log_.SetProperty(kRestoringProperty, flags));
  if (!is_read_only_) GNEISS_RETURN_IF_ERROR(bucket.TakeOver());
  GNEISS_ASSIGN_OR_RETURN(image_, plan());
  GNEISS_RETURN_IF_ERROR(OpenPartitions(catalog));
  LOG(INFO) << "restore: reading url=" << url << " partitions=" << stored_.size();
  if (Status restored = bucket.Restore(stored_); !restored) {
    if (restored.error().code == Errc::kCorrupt && !skips_lost_objects_) {
      restored.error().detail +=
          ". gneiss backup verify --config=FILE --read-data lists all that is lost. Put it back "
          "and "
          "run the restore again, or accept the loss with "
          "--set=gneiss.remote.restore.skip.lost.objects=true";
    }
    return restored;
  }
  GNEISS_RETURN_IF_ERROR(ForgetTransactions(logs_));
  GNEISS_RETURN_IF_ERROR(LowerGroupOffsets(logs_));
  GNEISS_RETURN_IF_ERROR(WriteMetadata(bucket));
  Report(catalog);
  return {};
}

// A start that was refused on somebody else's bucket has left metadata, but no topic.
Result<bool> BrokerRestore::HasEffect(const MetadataImage& local) const {
  if (log_.GetProperty(kNodeIdProperty)) return false;  // the start says what to do
  if (!log_.GetProperty(kRestoringProperty).value_or("").empty()) return true;
  GNEISS_ASSIGN_OR_RETURN(const std::string url, engine::LastRemoteUrl(log_));
  if (local.topics().empty() && url.empty()) return true;
  GNEISS_ASSIGN_OR_RETURN(const bool is_copy, engine::IsDetachedCopy(log_, directory_));
  return !is_read_only_ && (is_copy || IsDetachedFromBucket(local));
}

Status BrokerRestore::OpenPartitions(const engine::Catalog& catalog) {
  std::vector<engine::Engine::PartitionToOpen> wanted;
  for (const auto& [name, topic] : image_->topics()) {
    const TopicConfig config = TopicConfigIn(config_, *image_, name);
    if (config.link.IsCopy()) continue;
    const engine::LogConfig keeps_all{.cleanup_delete = false,
                                      .cleanup_compact = config.cleanup_compact,
                                      .segment_bytes = std::max(config.segment_bytes, 1 << 20),
                                      .tier_epoch = config.tier_epoch,
                                      .compression_lag_ms = config.storage_compression_lag_ms};
    for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i)
      wanted.push_back({{name, PartitionId(i)}, topic->id, keeps_all});
  }
  const auto opened = engine_.OpenPartitions(wanted);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    GNEISS_ASSIGN_OR_RETURN(logs_[wanted[i].tp], opened[i]);
    const auto listed =
        catalog.content.topics.find({wanted[i].topic_id, wanted[i].config.tier_epoch});
    if (listed == catalog.content.topics.end() || listed->second.use == engine::RemoteUse::kNone)
      continue;
    // Kafka Streams deletes their records up to offsets that may be newer than the restored ones.
    const bool includes_expired = wanted[i].tp.topic.ends_with("-repartition");
    stored_.push_back({*opened[i],
                       {wanted[i].tp, listed->first, listed->second.use},
                       includes_expired,
                       skips_lost_objects_});
  }
  return {};
}

// Clients and share groups learn by the new leader epoch where the restored logs ended.
Status BrokerRestore::WriteMetadata(const BucketRestore& bucket) {
  LeaderEpoch last(0);
  for (const auto& [tp, log] : logs_) last = std::max(last, log->leader_epoch());
  GNEISS_RETURN_IF_ERROR(SkipLeaderEpochs(log_, last + kEpochGap));
  GNEISS_RETURN_IF_ERROR(log_.SetProperty(kClusterIdProperty, ClusterId(bucket.catalog())));
  GNEISS_RETURN_IF_ERROR(ReplaceLog(log_, is_read_only_ ? *DetachedFromBucket(image_) : *image_));
  GNEISS_RETURN_IF_ERROR(bucket.Finish(log_, directory_));
  return log_.SetProperty(kRestoringProperty, "");
}

void BrokerRestore::Report(const engine::Catalog& catalog) const {
  std::map<Uuid, TimestampMs> uploads;
  std::size_t incomplete = 0;
  for (const BucketRestore::Partition& partition : stored_) {
    const engine::PartitionBackup& backup = partition.backup;
    if (!ReportPartition(backup)) ++incomplete;
    if (backup.uploaded_at == kNoTimestamp) continue;
    uploads[backup.topic.id] = std::max(uploads[backup.topic.id], backup.uploaded_at);
  }
  for (const auto& [id, topic] : catalog.content.topics) {
    if (image_->FindTopic(id.id) == nullptr || (!topic.is_live && !is_read_only_)) {
      LOG_IF(INFO, !topic.is_live)
          << "restore: --restore_topics can read a deleted topic=" << topic.name << " id=" << id.id
          << '.' << id.epoch;
    } else if (uploads.contains(id.id)) {
      LOG(INFO) << "restore: topic=" << topic.name << " last_upload=" << AgeText(uploads[id.id]);
    } else if (topic.use != engine::RemoteUse::kNone || !IsInternalTopic(topic.name)) {
      LOG(WARNING) << "restore: the bucket has no records of topic=" << topic.name;
    }
  }
  LOG(INFO) << "restore: done topics=" << image_->topics().size()
            << " metadata_written=" << AgeText(catalog.written_at)
            << " incomplete_partitions=" << incomplete;
}

Status RunWithEngine(const BrokerConfig& config, engine::EngineOptions engine,
                     const RestoreOptions& options, Status (BrokerRestore::*step)()) {
  engine.cleaner.enabled = false;
  GNEISS_ASSIGN_OR_RETURN(const auto opened, engine::Engine::Open(std::move(engine)));
  Status done = (BrokerRestore(config, *opened, options).*step)();
  if (!done) done.error().detail.insert(0, "cannot restore: ");
  const Status closed = opened->Close();
  return done ? closed : done;
}

}  // namespace

Status RestoreFromBucket(const BrokerConfig& config, const engine::EngineOptions& engine,
                         const RestoreOptions& options) {
  return RunWithEngine(config, engine, options, &BrokerRestore::Run);
}

Status CheckRestoreOfMember(const BrokerConfig& config, const engine::EngineOptions& engine,
                            const RestoreOptions& options) {
  return RunWithEngine(config, engine, options, &BrokerRestore::CheckMember);
}

}  // namespace gneiss::server::remote

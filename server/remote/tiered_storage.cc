// SPDX-License-Identifier: Apache-2.0
#include "server/remote/tiered_storage.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <future>
#include <ranges>
#include <utility>

#include "protocol/messages/incremental_alter_configs.h"
#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/controller/undo_source.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/config/event_topics.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/remote_configs.h"
#include "server/remote/catalog_metadata.h"
#include "server/remote/store_settings.h"

namespace gneiss::server::remote {
namespace {

using engine::RemoteStats;
using engine::RemoteTier;
using engine::RemoteUsage;

constexpr std::size_t kTieredTopicsShownMax = 1000;
constexpr std::chrono::milliseconds kTaskIntervalMax = std::chrono::days(365);

constexpr Figure<RemoteStats> kTierFigures[] = {
    {MetricType::Gauge, "gneiss_remote_writable", "Whether this broker may write to its bucket.",
     &RemoteStats::is_writable},
    {MetricType::Gauge, "gneiss_remote_cache_bytes", "Downloaded blocks in memory.",
     &RemoteStats::cache_bytes},
    {MetricType::Counter, "gneiss_remote_requests_total", "Calls to the object store.",
     &RemoteStats::requests},
    {MetricType::Counter, "gneiss_remote_errors_total", "Those that failed after their retries.",
     &RemoteStats::failed_requests},
    {MetricType::Counter, "gneiss_remote_copy_bytes_total", "Size of the uploaded objects.",
     &RemoteStats::uploaded_bytes},
    {MetricType::Counter, "gneiss_remote_fetch_bytes_total", "Bytes downloaded.",
     &RemoteStats::downloaded_bytes},
};
constexpr Figure<RemoteUsage> kTieredTopicFigures[] = {
    {MetricType::Gauge, "gneiss_remote_log_size_bytes", "Size of a topic's objects.",
     &RemoteUsage::bytes},
    {MetricType::Gauge, "gneiss_remote_objects", "Number of a topic's objects.",
     &RemoteUsage::objects},
    {MetricType::Gauge, "gneiss_remote_copy_lag_bytes", "Batches that are not uploaded yet.",
     &RemoteUsage::lag_bytes},
    {MetricType::Gauge, "gneiss_remote_copy_lag_seconds",
     "The longest wait of a record for its upload.", &RemoteUsage::lag_seconds},
    {MetricType::Gauge, "gneiss_remote_dropped_bytes", "Objects that stay only for an undo.",
     &RemoteUsage::dropped_bytes},
    {MetricType::Gauge, "gneiss_remote_lost_objects",
     "Objects that are missing or damaged, and not uploaded again.", &RemoteUsage::lost_objects},
    {MetricType::Gauge, "gneiss_remote_waiting_partitions",
     "Replicas that need the bucket to lead or follow.", &RemoteUsage::waiting_partitions},
    {MetricType::Gauge, "gneiss_remote_failing_partitions",
     "Partitions whose last upload or expiry has failed, or that have lost objects.",
     &RemoteUsage::failing_partitions},
};

std::int64_t NumberInForce(const TierParts& parts, const char* name) {
  return ConfigInteger(BrokerSettingInForce(parts.config, *parts.metadata.image(), name));
}

using ClusterConfigChanges = std::vector<protocol::IncrementalAlterConfigsRequest::AlterableConfig>;

Status AlterClusterConfigs(Controller& controller, ClusterConfigChanges changes) {
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {std::to_underlying(ConfigResourceType::kBroker), "", std::move(changes)});
  const ControllerRequest who;
  protocol::IncrementalAlterConfigsResponse response;
  std::promise<void> promise;
  const std::future<void> responded = promise.get_future();
  controller.Serve({who, request, response},
                   [promise = std::move(promise)]() mutable { promise.set_value(); });
  responded.wait();
  for (const auto& result : response.responses) {
    if (result.error_code == 0) continue;
    return Fail(Errc::kStorage,
                "cannot note the bucket's state in the cluster's configs: " +
                    std::string(ToString(protocol::ErrorCodeFromWire(result.error_code))));
  }
  return {};
}

// By the topic that each fills.
using UndoSources = std::map<std::string, std::shared_ptr<const engine::UndoSource>>;

UndoSources UndoSourcesOf(const MetadataImage& image) {
  UndoSources sources;
  for (const auto& [resource, configs] : image.all_configs()) {
    const auto& [type, name] = resource;
    if (type != ConfigResourceType::kTopic || !configs.contains(kRemoteSourceConfig)) continue;
    if (auto source = ParseUndoSource(configs.at(kRemoteSourceConfig)))
      sources[name] = std::make_shared<const engine::UndoSource>(std::move(*source));
  }
  return sources;
}

// Nothing is purged under an undo.
std::chrono::milliseconds DelayUnlessSource(const UndoSources& sources, const Uuid& id,
                                            std::int64_t delay_ms) {
  const auto reads_it = [&id](const auto& one) { return one.second->topic.id == id; };
  return std::chrono::milliseconds(std::ranges::any_of(sources, reads_it) ? INT64_MAX : delay_ms);
}

class BrokerTierHost final : public engine::TierHost {
 public:
  explicit BrokerTierHost(TierParts parts) : parts_(std::move(parts)) {}

  engine::RemoteMembership membership() const override {
    return MembershipOf(*parts_.metadata.image());
  }

  Assignment Assigned() const override {
    const auto rate = [&](const char* name) {
      return static_cast<double>(NumberInForce(parts_, name));
    };
    Assignment assignment{
        .upload_bytes_per_second = rate("remote.log.manager.copy.max.bytes.per.second"),
        .download_bytes_per_second = rate("remote.log.manager.fetch.max.bytes.per.second")};
    const MetadataImagePtr image = parts_.metadata.image();
    if (!HasRemoteOwner(*image)) return assignment;
    const UndoSources sources = UndoSourcesOf(*image);
    for (const auto& [name, topic] : image->topics()) {
      const auto source = sources.contains(name) ? sources.at(name) : nullptr;
      for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
        const PartitionPtr found = parts_.partitions.FindReplica(name, PartitionId(i));
        if (found == nullptr || found->topic_id != topic->id) continue;
        // Recovered metadata may have forgotten that a log is tiered.
        const bool is_listed =
            RemoteUseOf(parts_.config, name, *found->config) != engine::RemoteUse::kNone ||
            found->log->offsets().tiered_end != kNoOffset;
        if (!is_listed && source == nullptr) continue;
        const engine::ReplicaPolicy policy{
            .delete_delay =
                DelayUnlessSource(sources, topic->id, found->config->remote_delete_delay_ms),
            .is_listed = is_listed,
            .is_backed_up = found->config->remote_backup,
            .has_group_offsets = name == kOffsetsTopic,
            .source = source,
            .delay_target = TargetToCopyLater(*image, name).value_or("")};
        // Restored records must not be newer than their schemas.
        assignment.replicas.push_back({found->log, IsSchemasTopic(parts_.config, name), policy});
      }
    }
    return assignment;
  }

  Result<std::optional<engine::CatalogUpdate>> PendingCatalog() const override {
    const MetadataImagePtr image = parts_.metadata.image();
    const auto writer = std::ranges::find_if(image->brokers(), [](const auto& entry) {
      return !entry.second.fenced && RegistersTiering(entry.second);
    });
    if (parts_.config.quorum &&
        (writer == image->brokers().end() || writer->first != parts_.config.node_id))
      return std::nullopt;
    GNEISS_ASSIGN_OR_RETURN(auto update, CatalogUpdateOf(parts_.config, *image));
    update.content.cluster_id = parts_.cluster_id;
    return update;
  }

  Status OnCatalog(const engine::RemoteOwner& owner, const std::set<Uuid>& deleted) override {
    ClusterConfigChanges changes;
    if (!membership().has_catalog)
      changes.push_back(
          {kRemoteCatalogConfig, std::to_underlying(ConfigOp::kSet), OwnerText(owner)});
    for (const Uuid& id : deleted | std::views::take(kRecordsPerRequestMax / 2)) {
      changes.push_back({std::string(kRemoteDeletedPrefix) + id.ToString(),
                         std::to_underlying(ConfigOp::kDelete), std::nullopt});
    }
    return changes.empty() ? Status() : AlterClusterConfigs(parts_.controller, std::move(changes));
  }

  void OnChecked() override { parts_.on_checked(); }

  std::chrono::milliseconds DeleteDelayOf(const engine::RemoteTopicId& id,
                                          const engine::CatalogTopic& topic) const override {
    constexpr char kDelayConfig[] = "gneiss.remote.delete.delay.ms";
    const MetadataImagePtr image = parts_.metadata.image();
    ConfigMap configs = image->FindTopic(id.id) != nullptr
                            ? image->Configs(ConfigResourceType::kTopic, topic.name)
                            : ReadListedTopic(topic).value_or(ListedTopic()).configs;
    const std::int64_t common = NumberInForce(parts_, kDelayConfig);
    const std::int64_t own =
        ParseNumber<std::int64_t>(Trim(configs[kDelayConfig])).value_or(common);
    return DelayUnlessSource(UndoSourcesOf(*image), id.id, own);
  }

  Status UploadTransactions(const std::set<ProducerId>& producers) override {
    return parts_.upload_transactions(producers);
  }

  Status UploadTopic(const std::string& topic) override { return parts_.upload_topic(topic); }

 private:
  const TierParts parts_;
};

}  // namespace

Result<std::unique_ptr<RemoteTier>> OpenTieredStorage(const TierParts& parts) {
  const ConfigMap& settings = parts.config.static_values;
  const bool is_read_only = ConfigBoolean(StaticSetting(settings, "gneiss.remote.read.only"));
  if (is_read_only && parts.config.quorum && !IsDetachedFromBucket(*parts.metadata.image()))
    return Fail(Errc::kInvalidArgument,
                "gneiss.remote.read.only=true: not allowed in the cluster that owns the bucket");
  GNEISS_ASSIGN_OR_RETURN(const std::string url, RemoteUrlOf(parts.config, parts.metadata_log));
  GNEISS_ASSIGN_OR_RETURN(auto store, MakeStore(url, settings));
  const auto time = [&](const char* name) {
    return std::chrono::milliseconds(ConfigInteger(StaticSetting(settings, name)));
  };
  const auto count = [&](const char* name) {
    return static_cast<std::size_t>(NumberInForce(parts, name));
  };
  auto tier = RemoteTier::Open(
      parts.metadata_log,
      {.store = std::move(store),
       .url = url,
       .metadata_dir = parts.config.metadata_dir(),
       .host = std::make_shared<BrokerTierHost>(parts),
       .is_standalone = !parts.config.quorum,
       .is_read_only = is_read_only,
       .task_interval = std::min(time("remote.log.manager.task.interval.ms"), kTaskIntervalMax),
       .upload_interval = std::min(time("gneiss.remote.upload.interval.ms"), kTaskIntervalMax),
       .broker_id = parts.config.node_id,
       .cache_bytes = parts.cache_bytes,
       .reader_threads = count("remote.log.reader.threads"),
       .copier_threads = count("remote.log.manager.copier.thread.pool.size")});
  if (tier)
    parts.metadata.Subscribe([wake = (*tier)->Waker()](const auto&, const auto&) { wake(); });
  return tier;
}

Status SetRemoteOwner(Controller& controller, const engine::RemoteOwner& owner) {
  return AlterClusterConfigs(
      controller, {{kRemoteOwnerConfig, std::to_underlying(ConfigOp::kSet), OwnerText(owner)}});
}

void AddTieredStorageMetrics(const RemoteTier* tier, MetricFamilies& out) {
  const RemoteStats stats = tier != nullptr ? tier->Stats() : RemoteStats();
  const auto no_labels = [](const RemoteStats&) { return Labels(); };
  AddMetrics(kTierFigures, std::span(&stats, tier != nullptr ? 1 : 0), no_labels, out);
  for (const Figure<RemoteUsage>& figure : kTieredTopicFigures) {
    MetricFamilies::Family family = out.New(figure.type, figure.name, figure.help);
    for (const auto& [name, usage] : stats.topics | std::views::take(kTieredTopicsShownMax))
      family.Add({{"topic", name}}, usage.*figure.value);
  }
}

}  // namespace gneiss::server::remote

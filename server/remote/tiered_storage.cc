// SPDX-License-Identifier: Apache-2.0
#include "server/remote/tiered_storage.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <ranges>
#include <utility>

#include "server/base/internal_topic_names.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/config/tiering_rules.h"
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
    {MetricType::Gauge, "gneiss_remote_failing_partitions",
     "Partitions whose last upload or expiry has failed.", &RemoteUsage::failing_partitions},
};

// A snapshot has no objects of its own, and reads those of its original.
Result<std::string> UrlOf(const TierParts& parts, const std::filesystem::path& directory) {
  const ConfigMap& settings = parts.config.static_values;
  if (std::string url = StaticSetting(settings, "gneiss.remote.url"); !url.empty()) return url;
  if (!StaticSetting(settings, "remote.log.storage.manager.class.name").empty()) {
    return Fail(Errc::kInvalidArgument,
                "remote.log.storage.manager.class.name: Java plugins are not loaded; set "
                "gneiss.remote.url to file:///DIR or s3://BUCKET/PREFIX");
  }
  GNEISS_ASSIGN_OR_RETURN(const std::string last, engine::LastRemoteUrl(parts.metadata_log));
  std::error_code ignored;  // the store reports a directory that is missing
  const auto own = std::filesystem::absolute(directory / engine::kRemoteDirectory, ignored);
  if (last.empty()) ::mkdir(own.c_str(), 0700);
  const bool is_copy = !std::filesystem::exists(directory / engine::kRemoteOwnerFile, ignored);
  return is_copy && last.starts_with("file:") ? last : "file://" + own.string();
}

std::int64_t NumberInForce(const TierParts& parts, const char* name) {
  return ConfigInteger(BrokerSettingInForce(parts.config, *parts.metadata.image(), name));
}

RemoteTier::Assignment AssignmentOf(const TierParts& parts, const engine::ListedTopics& listed) {
  const auto rate = [&](const char* name) {
    return static_cast<double>(NumberInForce(parts, name));
  };
  RemoteTier::Assignment assignment{
      .upload_bytes_per_second = rate("remote.log.manager.copy.max.bytes.per.second"),
      .download_bytes_per_second = rate("remote.log.manager.fetch.max.bytes.per.second")};
  const MetadataImagePtr image = parts.metadata.image();
  for (const auto& [name, topic] : image->topics()) {
    const bool is_enabled =
        WantsTiering(image->Configs(ConfigResourceType::kTopic, name)) && !IsInternalTopic(name);
    if (!is_enabled && !listed.contains(topic->id)) continue;
    RemoteTier::Topic& tiered = assignment.topics[topic->id] = {name, is_enabled};
    for (std::int32_t i = 0; std::cmp_less(i, topic->partitions.size()); ++i) {
      const PartitionPtr found = parts.partitions.Find(name, PartitionId(i));
      tiered.logs.push_back(found != nullptr && found->topic_id == topic->id ? found->log
                                                                             : nullptr);
    }
  }
  return assignment;
}

}  // namespace

Result<std::unique_ptr<RemoteTier>> OpenTieredStorage(const TierParts& parts) {
  const ConfigMap& settings = parts.config.static_values;
  const auto directory = parts.config.metadata_log_dir.value_or(parts.config.log_dirs.front());
  GNEISS_ASSIGN_OR_RETURN(const std::string url, UrlOf(parts, directory));
  GNEISS_ASSIGN_OR_RETURN(auto store, MakeStore(url, settings));
  const auto time = [&](const char* name) {
    return std::chrono::milliseconds(ConfigInteger(StaticSetting(settings, name)));
  };
  const auto count = [&](const char* name) {
    return static_cast<std::size_t>(NumberInForce(parts, name));
  };
  return RemoteTier::Open(
      parts.metadata_log,
      {.store = std::move(store),
       .url = url,
       .metadata_dir = directory,
       .assignment = std::bind_front(AssignmentOf, parts),
       .is_read_only = ConfigBoolean(StaticSetting(settings, "gneiss.remote.read.only")),
       .task_interval = std::min(time("remote.log.manager.task.interval.ms"), kTaskIntervalMax),
       .upload_interval = time("gneiss.remote.upload.interval.ms"),
       .delete_delay = time("gneiss.remote.delete.delay.ms"),
       .cache_bytes = parts.cache_bytes,
       .reader_threads = count("remote.log.reader.threads"),
       .copier_threads = count("remote.log.manager.copier.thread.pool.size")});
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

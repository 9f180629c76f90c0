// SPDX-License-Identifier: Apache-2.0
// gneiss cluster check-migration

#include <algorithm>
#include <iostream>
#include <ranges>

#include "protocol/base/utf8.h"
#include "protocol/messages/api_versions.h"
#include "protocol/records/record_batch.h"
#include "server/net/client/calls/fetch.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/feature_levels.h"
#include "server/tools/migration_plan.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {
namespace {

void NoteUnchecked(SourceCluster& source, const Failure& failure, std::string what) {
  source.unchecked["Not checked, because of " + PrintableText(PlainText(failure))].push_back(
      std::move(what));
}

SourceBroker DescribeSourceBroker(Cluster& cluster, std::int32_t id) {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "gneiss-tools";
  request.client_software_version = "4.4.0";
  const auto response = cluster.Call<protocol::ApiVersionsResponse>(request, id);
  Check(response.error_code);
  SourceBroker broker;
  if (const auto* fetch =
          server::FindSupportedApi(response.api_keys, protocol::FetchRequest::kApiKey))
    broker.fetch_version_max = fetch->max_version;
  for (const auto& feature : response.supported_features) {
    if (feature.name == kMetadataFeature) broker.metadata_version_max = feature.max_version;
  }
  for (const auto& feature : response.finalized_features) {
    if (feature.name == kMetadataFeature) broker.metadata_version = feature.max_version_level;
  }
  return broker;
}

// Kafka never goes back to an older format by itself, so the first batch tells.
bool BeginsWithOldFormat(Cluster& cluster, const TopicPartition& partition) {
  const auto data = cluster.Retry([&] {
    const std::int64_t start = AllOf(ListOffsets(cluster, {partition}, kEarliest)).at(partition);
    const client::Fetch first{.partitions = {{partition.ForCall(), Offset(start)}},
                              .partition_bytes_max = 1};
    auto fetched = cluster.Call(first, cluster.LeaderOf(partition.ForCall())).partitions[0];
    Check(fetched.error_code);
    return fetched;
  });
  const SharedBytes bytes = client::BatchesOf(data).bytes;
  return bytes.size() > records::kMagicPosition &&
         static_cast<std::int8_t>(bytes.text()[records::kMagicPosition]) < records::kMagic;
}

void CheckSourceTopic(Cluster& cluster, const Topic& topic, MigrationWay way,
                      SourceCluster& source) {
  Settings configs = DescribeTopicConfigs(
      cluster, {topic.name}, {"message.format.version", "remote.storage.enable"})[topic.name];
  if (configs["remote.storage.enable"] == "true") source.tiered_topics.push_back(topic.name);
  const std::string& format = configs["message.format.version"];
  if (format.starts_with("0.") && !format.starts_with("0.11"))
    source.old_format.push_back(topic.name);
  for (const Partition& one : topic.partitions) {
    const TopicPartition partition{topic.name, one.index};
    if (one.leader < 0) {
      source.offline.push_back(partition.ToString());
    } else if (way != MigrationWay::kMirrorMaker && BeginsWithOldFormat(cluster, partition)) {
      source.old_format.push_back(partition.ToString());
    }
  }
}

SourceCluster ReadSourceCluster(Cluster& cluster) {
  SourceCluster source;
  for (const std::int32_t id : cluster.NodeIds()) {
    SourceBroker& broker = source.brokers[id] = DescribeSourceBroker(cluster, id);
    try {
      broker.configs =
          DescribeConfig(cluster, ConfigKind::kBroker, std::to_string(id), Synonyms::kWithout);
    } catch (const Failure& failure) {
      NoteUnchecked(source, failure, "the settings of broker " + std::to_string(id));
    }
  }
  const MigrationWay way = ChooseWay(source);
  std::size_t checked = 0;
  for (const Topic& topic : ListTopics(cluster)) {
    if (topic.internal && way != MigrationWay::kReassignment) continue;
    try {
      CheckSourceTopic(cluster, topic, way, source);
      ++checked;
    } catch (const Failure& failure) {
      if (failure.is_no_response()) throw;
      NoteUnchecked(source, failure, PrintableText(topic.name));
    }
  }
  std::cerr << "Brokers: " << source.brokers.size() << ". Topics checked: " << checked
            << ". Topics that this user may not describe are left out.\n";
  return source;
}

}  // namespace

int RunCheckMigration(Cluster& cluster, const Options& /*options*/) {
  const MigrationPlan plan = PlanMigration(ReadSourceCluster(cluster));
  std::cerr << plan.way << "\n"
            << FindingsText(plan.notes, SIZE_MAX)
            << (plan.blockers.empty() ? "Nothing blocks it.\n" : "This blocks it:\n")
            << FindingsText(plan.blockers, SIZE_MAX);
  std::cout << plan.settings;
  return plan.blockers.empty() ? 0 : kExitNotOk;
}

}  // namespace gneiss::tools

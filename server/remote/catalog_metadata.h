// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <vector>

#include "engine/api/remote_tier.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

// Between a metadata image and the catalog of a bucket. Pure.
namespace gneiss::server::remote {

engine::RemoteMembership MembershipOf(const MetadataImage& image);
std::string OwnerText(const engine::RemoteOwner& owner);

TopicConfig TopicConfigIn(const BrokerConfig& broker, const MetadataImage& image,
                          const std::string& topic);
// Group offsets, share state and schemas are always backed up; copies of upstream's topics never.
engine::RemoteUse RemoteUseOf(const BrokerConfig& broker, const std::string& topic,
                              const TopicConfig& config);
bool IsSchemasTopic(const BrokerConfig& broker, const std::string& topic);

// Has nothing of nodes and replicas, and neither passwords nor delegation tokens.
Result<engine::CatalogUpdate> CatalogUpdateOf(const BrokerConfig& broker,
                                              const MetadataImage& image);

// What the catalog has of one topic.
struct ListedTopic {
  std::int32_t partitions = 0;
  ConfigMap configs{};
};
Result<ListedTopic> ReadListedTopic(const engine::CatalogTopic& topic);
// For BucketRestore::Inspect.
Result<std::vector<engine::PartitionBackup>> PartitionsOf(const engine::RemoteTopicId& id,
                                                          const engine::CatalogTopic& topic);
// By its name, its id, or "ID.EPOCH".
bool IsNamed(const engine::RemoteTopicId& id, const engine::CatalogTopic& topic,
             const std::string& text);

// The topics to restore: all that are live, or else those that `wanted` has the names or ids of,
// also deleted ones, and the internal ones. Errors are sentences for an operator.
Result<std::vector<engine::RemoteTopicId>> SelectTopics(const BrokerConfig& broker,
                                                        const engine::CatalogContent& catalog,
                                                        std::span<const std::string> wanted);

// The metadata of a standalone broker with these topics. It also keeps the topics of `local`, a
// detached data directory, that the catalog does not know, and its retention where that is longer.
Result<MetadataImagePtr> RestoredImage(const BrokerConfig& broker, const engine::Catalog& catalog,
                                       std::span<const engine::RemoteTopicId> topics,
                                       const MetadataImage& local);

}  // namespace gneiss::server::remote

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

// Group offsets, share state and schemas are always backed up; copies of upstream's topics never.
engine::RemoteUse RemoteUseOf(const BrokerConfig& broker, const std::string& topic,
                              const TopicConfig& config);
bool IsSchemasTopic(const BrokerConfig& broker, const std::string& topic);

// Has nothing of nodes and replicas, and neither passwords nor delegation tokens.
Result<engine::CatalogUpdate> CatalogUpdateOf(const BrokerConfig& broker,
                                              const MetadataImage& image);

// The topics to restore: all that are live, or else those that `wanted` has the names or ids of,
// also deleted ones, and the internal ones. Errors are sentences for an operator.
Result<std::vector<engine::RemoteTopicId>> SelectTopics(const BrokerConfig& broker,
                                                        const engine::CatalogContent& catalog,
                                                        std::span<const std::string> wanted);

// The metadata of a standalone broker with these topics. It also keeps the topics of `local`, a
// detached data directory, that the catalog does not know.
Result<MetadataImagePtr> RestoredImage(const BrokerConfig& broker, const engine::Catalog& catalog,
                                       std::span<const engine::RemoteTopicId> topics,
                                       const MetadataImage& local);

}  // namespace gneiss::server::remote

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/partition_log.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// For logs that are only to be read here: every record stays.
inline constexpr engine::LogConfig kKeepRecords{.retention_ms = -1};

// What decides which records go, where a topic without settings of its own would get something else
// from the cluster than it has from a broker that runs alone. `config`: of the member to be.
ConfigMap OwnRetention(const BrokerConfig& config, const MetadataImage& alone,
                       const MetadataImage& cluster);

}  // namespace gneiss::server

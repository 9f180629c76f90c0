// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "engine/api/metadata_log.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/net/client/peer_connection.h"

// A topic that moves here from a Kafka broker must not lose records to a default of this one. So at
// its start a broker reads the settings of the Kafka brokers in its cluster. Where one protects
// records better than a default that is in force here, it replaces that default, with a warning.
// They are stored, and so outlast the Kafka brokers.
namespace gneiss::server {

// The settings of another broker that have a value. Blocks.
using DescribePeer = std::function<Result<ConfigMap>(const MetadataImage&, BrokerId)>;
DescribePeer DescribeOverNetwork(const BrokerConfig& config, PeerOptions options);

// For a new data directory, before anything that may end its first start.
Status ExpectPeerSettings(engine::MetadataLog& log);

// Sets config.adopted. If no Kafka broker responds after ExpectPeerSettings, it has no retention
// by time until one does at a later start. Errors: those of the log, and that they have an
// authorizer which this broker lacks. Blocks.
Status AdoptPeerSettings(const BrokerConfig& config, const MetadataImage& image,
                         engine::MetadataLog& log, const DescribePeer& describe);

}  // namespace gneiss::server

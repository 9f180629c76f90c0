// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/broker_config.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {

// Kafka's controllers store any value under any name for a broker; it is the brokers that validate.
// If `record` sets a value that cannot be applied, this logs an error and turns the record into the
// removal of that config, so that no reader of the image meets it.
//
// That is a number that is none, for any resource. With `broker` it is also a config of this
// broker, or a default of all, that AlterConfigs would refuse.
void IgnoreInvalidConfig(MetadataRecord& record, const BrokerConfig* broker);

}  // namespace gneiss::server

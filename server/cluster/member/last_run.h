// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/metadata_log.h"
#include "protocol/base/uuid.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

// Evidence that a registered incarnation of this broker is dead: it ran under this very kernel on
// this very directory, whose lock this process holds now. Nothing that is stored proves that alone,
// since snapshots, copied volumes and cloned machines have it too. Nor does an address.

// After the registration of `incarnation`.
void RecordRun(engine::MetadataLog& log, const BrokerConfig& config, const Uuid& incarnation);
bool IsProvablyDead(engine::MetadataLog& log, const BrokerConfig& config, const Uuid& incarnation);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include "server/config/broker_config.h"
#include "server/internal_client/internal_client.h"
#include "server/metadata/metadata_source.h"
#include "server/set_aside/catalog.h"

namespace gneiss::server {

struct RestoreTarget {
  std::string topic;
  bool append = false;  // to a topic that exists; otherwise it is created
};

// Produces the records of each entry to the partition of the same number, idempotently and with
// acks=all. Returns a line for each. Blocks. Threads: any but an event loop.
Result<std::string> RestoreEntries(const SetAsideEntries& entries, const RestoreTarget& target,
                                   const InternalClient& client, const MetadataSource& metadata,
                                   const BrokerConfig& broker);

}  // namespace gneiss::server

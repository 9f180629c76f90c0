// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/net/http/http_message.h"

namespace gneiss::server {

// `gneiss snapshot`: has the broker that runs on these directories make a snapshot in `to`, or
// makes one itself if none does. The answer is one line of JSON. An error is one sentence.
Result<std::string> TakeSnapshotOf(BrokerConfig config, const std::string& to);

// Of a running broker, which under systemd or in a container sees other directories than we do.
// Fails unless we see the snapshot.
Result<std::string> ReadSnapshotResponse(HttpResponse response, const std::string& target);

}  // namespace gneiss::server

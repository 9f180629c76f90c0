// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/net/client/blocking_client.h"
#include "server/tools/cluster.h"

namespace gneiss::tools {

// Logs in by sasl.mechanism (PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512) and sasl.jaas.config. An error
// is one of the connection; throws Failure if the broker says no.
Status LogIn(server::BlockingClient& client, const Settings& settings);

}  // namespace gneiss::tools

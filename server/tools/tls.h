// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/net/client/blocking_client.h"
#include "server/tools/cluster.h"

namespace gneiss::tools {

// Goes on by TLS, by the ssl.* settings of a Java client; certificates and keys are in PEM or
// PKCS #12. Throws Failure if the other side cannot be trusted.
void BeginTls(server::BlockingClient& client, const std::string& host, const Settings& settings);

}  // namespace gneiss::tools

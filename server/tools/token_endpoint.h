// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/net/client/oauthbearer_login.h"
#include "server/tools/client_config.h"

namespace gneiss::tools {

// Gets tokens from sasl.oauthbearer.token.endpoint.url by OAuth's client credentials grant
// (KIP-768), and reuses each for most of its lifetime. `options` are the login module's.
Result<server::TokenRetriever> MakeHttpTokenRetriever(const ClientConfig& config,
                                                      const server::ClientProperties& options);

}  // namespace gneiss::tools

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include "protocol/base/result.h"
#include "server/net/client/client_properties.h"

namespace gneiss::server {

// Returns a current token. Threads: any.
using TokenRetriever = std::function<Result<std::string>()>;
// Reports that a token could not be refreshed. Null: to the broker's log.
using LoginWarning = std::function<void(const std::string&)>;

// Gets tokens from sasl.oauthbearer.token.endpoint.url by OAuth's client credentials grant
// (KIP-768), and reuses each for most of its lifetime. `options` are the login module's.
Result<TokenRetriever> MakeHttpTokenRetriever(const ClientProperties& config,
                                              const ClientProperties& options,
                                              const LoginWarning& warn);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/net/client/client_properties.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

// Returns a current token. Threads: any.
using TokenRetriever = std::function<Result<std::string>()>;
// Makes the retriever for an HTTP token endpoint from the login module's options. The caller
// supplies it, since this library has no HTTP client.
using HttpRetrieverFactory = std::function<Result<TokenRetriever>(const ClientProperties& options)>;

// The token comes from the URL in sasl.oauthbearer.token.endpoint.url. Without that setting
// it is an unsecured JWT (KIP-255). `options` are those of OAuthBearerLoginModule. Threads: any.
Result<SaslLogin> OAuthBearerLogin(const ClientProperties& properties,
                                   const ClientProperties& options,
                                   const HttpRetrieverFactory& http);

// librdkafka's sasl.oauthbearer.config, "principal=alice scope=a,b", as such options.
ClientProperties OptionsOfLibrdkafkaJwt(std::string_view config);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "protocol/base/result.h"
#include "server/net/client/client_properties.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

// The token is read from the file: URL in sasl.oauthbearer.token.endpoint.url. Without that setting
// it is an unsecured JWT (KIP-255). `options` are those of OAuthBearerLoginModule. Threads: any.
Result<SaslLogin> OAuthBearerLogin(const ClientProperties& properties,
                                   const ClientProperties& options);

// librdkafka's sasl.oauthbearer.config, "principal=alice scope=a,b", as such options.
ClientProperties OptionsOfLibrdkafkaJwt(std::string_view config);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/net/client/client_properties.h"
#include "server/net/client/token_endpoint.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

// The token comes from the URL in sasl.oauthbearer.token.endpoint.url. Without that setting
// it is an unsecured JWT (KIP-255). `options` are those of OAuthBearerLoginModule. An HTTP endpoint
// is first called by the first login. Threads: any.
Result<SaslLogin> OAuthBearerLogin(const ClientProperties& properties,
                                   const ClientProperties& options, const LoginWarning& warn);

// librdkafka's sasl.oauthbearer.config, "principal=alice scope=a,b", as such options.
ClientProperties OptionsOfLibrdkafkaJwt(std::string_view config);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/net/client/client_properties.h"
#include "server/net/client/oauthbearer_login.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

// From sasl.jaas.config, else from the section KafkaClient of the JAAS file that KAFKA_OPTS names,
// else from librdkafka's settings, such as sasl.username. Errors: as in client_properties.h.
// Threads: any.
Result<SaslLogin> ReadClientCredentials(const ClientProperties& properties,
                                        const LoginWarning& warn = nullptr);

}  // namespace gneiss::server

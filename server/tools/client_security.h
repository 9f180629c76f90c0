// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/base/security_protocol.h"
#include "server/security/sasl_login.h"
#include "server/tools/properties.h"

namespace gneiss::tools {

// The security settings of a Java client, read by the broker's own parsers, for the tools' own
// connections and for librdkafka's. Everything here throws Failure for what Java refuses.

// With the values of config.providers put in, and trimmed. The functions below take its result.
Properties ResolveClientSettings(const Properties& given);

server::SecurityProtocol ProtocolOf(const Properties& settings);

// From sasl.jaas.config, else from the section KafkaClient of the file that KAFKA_OPTS names, else
// from librdkafka's sasl.username and sasl.password.
server::SaslLogin LoginOf(const Properties& settings);

// Key store and trust store in plain PEM: librdkafka's ssl.ca.pem, ssl.certificate.pem,
// ssl.key.pem.
Properties StoresOf(const Properties& settings);

// As in Java any certificate of a trust store is an anchor, not only a root. librdkafka has no
// setting for that, so this changes OpenSSL's default for the process. Call it before there are
// threads.
void TrustPartialChains();

}  // namespace gneiss::tools

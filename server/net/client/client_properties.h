// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <string>

#include "protocol/base/result.h"
#include "server/base/security_protocol.h"
#include "server/net/client/secure_client.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

// The security settings of a Kafka client, by the Java client's names or librdkafka's.
// Errors: kInvalidArgument for an invalid setting; kNotFound for an unreadable key store, trust
// store or JAAS file, with its path as the detail.
// Threads: any.
using ClientProperties = std::map<std::string, std::string>;

Result<SecurityProtocol> ReadClientProtocol(const ClientProperties& properties);

// From sasl.jaas.config, else from the section KafkaClient of the file that KAFKA_OPTS names, else
// from sasl.username and sasl.password.
Result<SaslLogin> ReadClientCredentials(const ClientProperties& properties);

// The key store and trust store (JKS, PKCS12 or PEM) as librdkafka's ssl.ca.pem,
// ssl.certificate.pem and ssl.key.pem.
Result<ClientProperties> ReadClientStoresAsPem(const ClientProperties& properties);

// The arguments of BeginTls.
struct ClientTls {
  std::shared_ptr<ssl_ctx_st> context;
  HostCheck host_check = HostCheck::kYes;
};
// Trusts the system's authorities if no others are given. kMalformed: a key or certificate is
// unusable.
Result<ClientTls> ReadClientTls(ClientProperties properties);

}  // namespace gneiss::server

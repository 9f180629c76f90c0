// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <string>

#include "protocol/base/result.h"
#include "server/base/security_protocol.h"
#include "server/net/client/secure_client.h"

namespace gneiss::server {

// The security settings of a Kafka client, by the Java client's names or librdkafka's.
// Errors: kInvalidArgument for an invalid setting; kNotFound for an unreadable key store, trust
// store or JAAS file, with its path as the detail.
// Threads: any.
using ClientProperties = std::map<std::string, std::string>;

std::string ClientProperty(const ClientProperties& properties, const std::string& name,
                           const std::string& fallback = "");

// The JVM options that Kafka's scripts would take from the environment, such as KAFKA_OPTS.
std::string JavaOptionsOfEnvironment();

Result<SecurityProtocol> ReadClientProtocol(const ClientProperties& properties);

// The arguments of BeginTls.
struct ClientTls {
  std::shared_ptr<ssl_ctx_st> context;
  HostCheck host_check = HostCheck::kYes;
};
// Without a trust store, trusts that of -Djavax.net.ssl.trustStore, else the system's authorities.
Result<ClientTls> ReadClientTls(ClientProperties properties);

}  // namespace gneiss::server

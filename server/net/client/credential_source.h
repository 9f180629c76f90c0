// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include "server/net/client/client_properties.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// Where a client gets its TLS context and its SASL login, for each connection anew.
struct CredentialSource {
  std::string name;  // for the log
  SecurityProtocol protocol;
  std::function<Result<ClientTls>()> read_tls{};
  std::function<Result<SaslLogin>()> read_login{};
  bool negotiates_sasl_version = false;  // for brokers that may be older than Kafka 2.2
  // Runs before a refused login fails the connection. May throw, which the tools do.
  std::function<void(const LoginAnswer&)> on_refusal{};
};

// Fails if the credentials cannot be read now. If they cannot later, the last good ones are used.
Result<SecureConnection> SecureConnectionOf(CredentialSource source);

}  // namespace gneiss::server

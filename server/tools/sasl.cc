// SPDX-License-Identifier: Apache-2.0
#include "server/tools/sasl.h"

#include "server/net/client/secure_client.h"
#include "server/tools/client_security.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

Status LogIn(server::BlockingClient& client, const Settings& settings) {
  const server::SaslLogin login = LoginOf(settings);
  const std::string& mechanism = login.mechanism;
  if (mechanism != "PLAIN" && !server::ScramHashOf(mechanism)) {
    throw KafkaError(
        "SaslAuthenticationException",
        "sasl.mechanism=" + mechanism + ": this tool knows PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512");
  }
  GNEISS_ASSIGN_OR_RETURN(const server::LoginAnswer answer, server::LogIn(client, login));
  Check(ToWire(answer.code), answer.message);
  return {};
}

}  // namespace gneiss::tools

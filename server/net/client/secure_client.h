// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "protocol/error_codes.h"
#include "server/net/client/blocking_client.h"
#include "server/security/sasl_login.h"

struct ssl_ctx_st;

namespace gneiss::server {

// How a client's connection begins that is not in plain text. Each step blocks for as long as the
// client's timeout. REQUIRES: the process ignores SIGPIPE.

// Whether the server's certificate has to be for the host that was connected to.
enum class HostCheck : std::uint8_t { kYes, kNo };

// Goes on by TLS. Errors: kMalformed when the two do not come to terms, with the reason; else those
// of BlockingClient.
Status BeginTls(BlockingClient& client, std::shared_ptr<ssl_ctx_st> context,
                const std::string& host, HostCheck check);

// Whether a call failed with a TLS alert. In TLS 1.3, that is how the first call learns that the
// client certificate was refused.
bool IsTlsAlert(const Error& error);
// Whether BeginTls failed because the two sides did not come to terms.
bool IsTlsRefusal(const Error& error);

// What the server says of a login.
struct LoginAnswer {
  protocol::ErrorCode code = protocol::ErrorCode::kNone;  // that it is one
  std::optional<std::string> message;
  std::chrono::milliseconds lifetime{0};  // of the login; 0: as long as the connection
};
// Also to renew a login upon the same connection (KIP-368), with the same user and mechanism.
// `version` is that of SaslAuthenticate. Errors: those of the connection.
Result<LoginAnswer> LogIn(BlockingClient& client, const SaslLogin& login, std::int16_t version = 1);

// When to re-authenticate a session: before its lifetime ends, as Kafka's clients do. 0: never.
std::chrono::milliseconds ReauthenticationDelay(std::chrono::milliseconds lifetime);

}  // namespace gneiss::server

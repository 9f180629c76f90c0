// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/security/hashes.h"

namespace gneiss::server {

struct KerberosLogin;

// With what a client logs in to a server.
struct SaslLogin {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI
  std::string user;
  std::string password;
  bool by_token = false;  // `user` is the id of a delegation token, `password` its HMAC in Base64
  // For OAUTHBEARER: makes the initial client response, with a current token.
  std::function<Result<std::string>()> bearer_message{};
  std::shared_ptr<const KerberosLogin> kerberos{};  // for GSSAPI
};

// The hash of "SCRAM-SHA-256" or "SCRAM-SHA-512"; nothing for another name.
inline std::optional<HashKind> ScramHashOf(std::string_view mechanism) {
  if (mechanism == "SCRAM-SHA-256") return HashKind::kSha256;
  if (mechanism == "SCRAM-SHA-512") return HashKind::kSha512;
  return std::nullopt;
}

}  // namespace gneiss::server

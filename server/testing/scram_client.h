// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/base64.h"
#include "server/base/text.h"
#include "server/security/hashes.h"
#include "server/security/scram.h"

namespace gneiss::server::testing {

// The client's side of SCRAM, as RFC 5802 has it. Threads: one at a time.
class ScramClient {
 public:
  ScramClient(ScramMechanism mechanism, std::string user, std::string password,
              std::string nonce = "rOprNGfwEbeRWgbNEkqO")
      : hash_(HashOfScram(mechanism)),
        bare_("n=" + std::move(user) + ",r=" + std::move(nonce)),
        password_(std::move(password)) {}

  std::string First() const { return "n,," + bare_; }

  // The answer to r=...,s=...,i=... Some clients put something in front of the nonce.
  std::string Final(std::string_view server_first, std::string_view before_nonce = "") const {
    const std::size_t salt_at = server_first.find(",s=");
    const std::size_t iterations_at = server_first.find(",i=");
    const int iterations = ParseNumber<int>(server_first.substr(iterations_at + 3)).value_or(1);
    const std::string salt =
        FromBase64(server_first.substr(salt_at + 3, iterations_at - salt_at - 3)).value_or("");
    const std::string client_key =
        HmacOf(hash_, StretchedKey(hash_, password_, salt, iterations), "Client Key");
    const std::string without_proof =
        "c=biws,r=" + std::string(before_nonce) + std::string(server_first.substr(2, salt_at - 2));
    const std::string text = bare_ + "," + std::string(server_first) + "," + without_proof;
    std::string proof = HmacOf(hash_, HashOf(hash_, client_key), text);
    for (std::size_t i = 0; i < proof.size(); ++i) {
      proof[i] = static_cast<char>(proof[i] ^ client_key[i]);
    }
    return without_proof + ",p=" + Base64(proof);
  }

 private:
  const HashKind hash_;
  const std::string bare_;
  const std::string password_;
};

}  // namespace gneiss::server::testing

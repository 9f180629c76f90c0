// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/metadata/scram_credential.h"
#include "server/security/hashes.h"

namespace gneiss::server {

// The messages and sums of SCRAM (RFC 5802, RFC 7677), without channel binding. Threads: any.

constexpr HashKind HashOfScram(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? HashKind::kSha256 : HashKind::kSha512;
}

// Kafka's bounds.
inline constexpr int kScramIterationsMin = 4096;
inline constexpr int kScramIterationsMax = 16384;

// A salt in the form that Kafka's tools give. All salts have it, also those shown for unknown
// users, so that it does not reveal who exists. REQUIRES: 32 bytes of `entropy`.
std::string ScramSalt(std::string entropy = RandomBytes(32));

// What is kept of a password that was salted and stretched already, by an admin's client.
ScramCredential CredentialOfSalted(ScramMechanism mechanism, std::string salt,
                                   std::string_view salted_password, int iterations);
// The same of the password itself; milliseconds of work.
ScramCredential CredentialOf(ScramMechanism mechanism, std::string_view password, std::string salt,
                             int iterations);

// "n,,n=alice,r=fyko...": n=, and a= before it, with =2C and =3D for comma and equals sign.
struct ScramClientFirst {
  std::string gs2_header;  // "n,,"
  std::string bare;        // the rest, which is part of what is signed
  std::string authorization_id;
  std::string user;
  std::string nonce;
  bool is_token = false;  // tokenauth=true: `user` is the id of a delegation token
};
// Errors: kMalformed.
Result<ScramClientFirst> ParseScramClientFirst(std::string_view message);

// "c=biws,r=fyko...,p=dHzb..."
struct ScramClientFinal {
  std::string channel_binding;  // decoded
  std::string nonce;
  std::string without_proof;
  std::string proof;  // decoded
};
Result<ScramClientFinal> ParseScramClientFinal(std::string_view message);

// Whether `proof` was made with the credential's password.
bool IsScramProof(ScramMechanism mechanism, const ScramCredential& credential,
                  std::string_view signed_text, std::string_view proof);
// The broker's own proof that it knows the credential.
std::string ScramServerSignature(ScramMechanism mechanism, const ScramCredential& credential,
                                 std::string_view signed_text);

}  // namespace gneiss::server

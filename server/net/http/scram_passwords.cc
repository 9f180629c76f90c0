// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/scram_passwords.h"

#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include "server/security/scram.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kVerifiedPasswordsMax = 4096;

bool IsPasswordOf(const std::optional<ScramCredential>& known, ScramMechanism mechanism,
                  std::string_view password) {
  const std::string salt = known ? known->salt : std::string("nobody");
  const int iterations = known ? known->iterations : kScramIterationsMin;
  const ScramCredential given = CredentialOf(mechanism, password, salt, iterations);
  return known && EqualsSecretly(known->stored_key, given.stored_key);
}

}  // namespace

std::string ScramPasswords::DigestOf(const ScramCredential& credential, std::string_view password) {
  if (key_.empty()) key_ = RandomBytes(HashBytes(HashKind::kSha256));
  return HmacOf(HashKind::kSha256, key_, password) + credential.stored_key;
}

bool ScramPasswords::Verify(const SaslSettings& sasl, const MetadataImage& image,
                            const std::string& user, std::string_view password) {
  std::map<ScramMechanism, std::optional<ScramCredential>> credentials;
  for (const auto& [name, mechanism] :
       {std::pair(SaslMechanism::kScramSha256, ScramMechanism::kSha256),
        std::pair(SaslMechanism::kScramSha512, ScramMechanism::kSha512)}) {
    if (!sasl.mechanisms.contains(name)) continue;
    const auto& known = credentials[mechanism] = image.FindScramCredential(user, mechanism);
    const MutexLock lock(mutex_);
    if (verified_.contains(DigestOf(known.value_or(ScramCredential()), password))) return true;
  }
  for (const auto& [mechanism, known] : credentials) {
    if (!IsPasswordOf(known, mechanism, password)) continue;
    const MutexLock lock(mutex_);
    if (verified_.size() == kVerifiedPasswordsMax) verified_.erase(verified_.begin());
    verified_.insert(DigestOf(known.value(), password));
    return true;
  }
  return false;
}

}  // namespace gneiss::server

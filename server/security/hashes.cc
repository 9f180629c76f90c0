// SPDX-License-Identifier: Apache-2.0
#include "server/security/hashes.h"

#include <array>
#include <cstdint>

#include <glog/logging.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

namespace gneiss::server {
namespace {

const EVP_MD* DigestOf(HashKind kind) {
  return kind == HashKind::kSha256 ? EVP_sha256() : EVP_sha512();
}

const unsigned char* UnsignedBytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* UnsignedBytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace

std::size_t HashBytes(HashKind kind) {
  return static_cast<std::size_t>(EVP_MD_get_size(DigestOf(kind)));
}

std::string HashOf(HashKind kind, std::string_view bytes) {
  std::string hash(HashBytes(kind), '\0');
  CHECK_EQ(
      EVP_Digest(bytes.data(), bytes.size(), UnsignedBytes(hash), nullptr, DigestOf(kind), nullptr),
      1);
  return hash;
}

std::string HmacOf(HashKind kind, std::string_view key, std::string_view bytes) {
  std::string code(HashBytes(kind), '\0');
  CHECK(HMAC(DigestOf(kind), key.data(), static_cast<int>(key.size()), UnsignedBytes(bytes),
             bytes.size(), UnsignedBytes(code), nullptr) != nullptr);
  return code;
}

std::string StretchedKey(HashKind kind, std::string_view password, std::string_view salt,
                         int iterations) {
  std::string key(HashBytes(kind), '\0');
  CHECK_EQ(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()),
                             UnsignedBytes(salt), static_cast<int>(salt.size()), iterations,
                             DigestOf(kind), static_cast<int>(key.size()), UnsignedBytes(key)),
           1);
  return key;
}

// The time goes by the length of `given`, which whoever sends it knows.
bool EqualsSecretly(std::string_view secret, std::string_view given) {
  unsigned difference = secret.size() == given.size() ? 0 : 1;
  const std::string_view compared = secret.empty() ? std::string_view("\0", 1) : secret;
  std::size_t at = 0;
  for (const char c : given) {
    difference |= static_cast<unsigned char>(c) ^ static_cast<unsigned char>(compared[at]);
    at = at + 1 == compared.size() ? 0 : at + 1;
  }
  return difference == 0;
}

std::string RandomBytes(std::size_t count) {
  std::string bytes(count, '\0');
  CHECK_EQ(RAND_bytes(UnsignedBytes(bytes), static_cast<int>(count)), 1) << "no random numbers";
  return bytes;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
// Key stores and trust stores: PEM, PKCS12 and JKS, with the password "secret" where one is needed.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "server/security/distinguished_name.h"
#include "server/security/key_store.h"

namespace gneiss::server {
namespace {

void Require(bool holds) {
  if (!holds) std::abort();
}

void Read(std::string_view bytes, const StorePasswords& passwords) {
  const auto trusted = ReadTrustStore(bytes, passwords.store);
  Require(trusted ? !trusted->empty() : !trusted.error().detail.empty());
  const Result<KeyStore> store = ReadKeyStore(bytes, passwords);
  if (!store) return Require(!store.error().detail.empty());
  for (const auto* certificates : {&store->chain, &store->others}) {
    for (const Certificate& one : *certificates) {
      Require(one != nullptr && !AsDer(*one).empty());
      (void)DistinguishedName(X509_get_subject_name(one.get()));
    }
  }
}

}  // namespace
}  // namespace gneiss::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  // Without the store's password its check sum is not looked at, and more of it is read.
  gneiss::server::Read(bytes, {.store = {}, .key = "secret"});
  gneiss::server::Read(bytes, {.store = "secret", .key = {}});
  return 0;
}

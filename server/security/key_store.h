// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "protocol/base/result.h"

namespace gneiss::server {

struct FreeOpenSsl {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(X509* certificate) const { X509_free(certificate); }
};
using PrivateKey = std::unique_ptr<EVP_PKEY, FreeOpenSsl>;
using Certificate = std::unique_ptr<X509, FreeOpenSsl>;

// What a key store has in it: of several keys the first.
struct KeyStore {
  PrivateKey key;                   // null: certificates alone
  std::vector<Certificate> chain;   // the key's own, then those that vouch for it
  std::vector<Certificate> others;  // trusted ones
};

struct StorePasswords {
  std::optional<std::string> store;
  std::optional<std::string> key;  // none: the store's
};

// Reads a key store or trust store in any of the forms that Java knows as JKS, PKCS12 and PEM; the
// form shows in the bytes, whatever the file is called. Errors are ends of sentences for an
// operator, and say how to convert what cannot be read. Threads: any.
Result<KeyStore> ReadKeyStore(std::string_view bytes, const StorePasswords& passwords);

// The certificates that Java trusts in such a store: the trusted entries, and of each key entry the
// key's own certificate but not its issuers. In PEM, and in a store without keys, all of them. No
// key is decrypted. A store without a certificate is an error. Threads: any.
Result<std::vector<Certificate>> ReadTrustStore(std::string_view bytes,
                                                const std::optional<std::string>& password);

// The certificate's bytes in DER.
std::string AsDer(const X509& certificate);

// The first complaint of OpenSSL since the last call, in its words.
std::string OpenSslError();

}  // namespace gneiss::server

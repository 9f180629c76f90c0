// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_setup.h"

#include <array>
#include <cstddef>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

namespace gneiss::server {

Result<std::shared_ptr<ssl_ctx_st>> NewTlsClientContext() {
  std::shared_ptr<ssl_ctx_st> context(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
  if (context == nullptr) return Fail(Errc::kInternal, "cannot initialize TLS: " + OpenSslError());
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  return context;
}

void TrustCertificates(ssl_ctx_st* context, const std::vector<Certificate>& certificates) {
  for (const Certificate& one : certificates) {
    // Parses its extensions now. Otherwise the first handshakes do, on several threads at once.
    X509_check_purpose(one.get(), -1, 0);
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), one.get());
  }
}

bool UseKeyStore(ssl_ctx_st* context, const KeyStore& store) {
  // OpenSSL has a slot for each type of key, and compares only within one.
  if (X509_check_private_key(store.chain.front().get(), store.key.get()) != 1 ||
      SSL_CTX_use_certificate(context, store.chain.front().get()) != 1 ||
      SSL_CTX_use_PrivateKey(context, store.key.get()) != 1) {
    return false;
  }
  for (std::size_t i = 1; i < store.chain.size(); ++i) {
    SSL_CTX_add1_chain_cert(context, store.chain[i].get());
  }
  return true;
}

std::optional<std::string> TakeOpenSslErrorLine() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (code == 0) return std::nullopt;
  std::array<char, 256> text{};
  ERR_error_string_n(code, text.data(), text.size());
  return std::string(text.data());
}

}  // namespace gneiss::server

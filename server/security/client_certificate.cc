// SPDX-License-Identifier: Apache-2.0
#include "server/security/client_certificate.h"

#include <string>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "server/security/credential_changes.h"

namespace gneiss::server {
namespace {

// A resumed session has lost the intermediate certificates. Its client reconnects with them.
Status VerifyClientChain(ssl_st* ssl, X509* certificate, const TlsContext& context) {
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              &X509_STORE_CTX_free);
  const bool is_trusted = check != nullptr &&
                          X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context.ssl()),
                                              certificate, SSL_get_peer_cert_chain(ssl)) == 1 &&
                          X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(check.get()),
                                                 SSL_CTX_get0_param(context.ssl())) == 1 &&
                          X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  if (is_trusted) return {};
  return Fail(Errc::kInvalidArgument, "its certificate is no longer trusted");
}

}  // namespace

ClientCertificate::ClientCertificate(ssl_st* ssl, std::shared_ptr<const TlsContext> context)
    : ssl_(ssl), accepted_by_(std::move(context)) {
  const std::time_t seconds = ClientChainExpiry(ssl);
  expires_ = seconds > kNeverExpires / 1000 ? kNeverExpires : seconds * 1000;
}

Result<TimestampMs> ClientCertificate::Recheck(std::shared_ptr<const TlsContext> current,
                                               TimestampMs now) {
  if (now >= expires_) return Fail(Errc::kInvalidArgument, "its certificate has expired");
  if (current == accepted_by_) return expires_;
  if (current == nullptr) return Fail(Errc::kInvalidArgument, "its listener no longer has TLS");
  if (X509* const certificate = SSL_get0_peer_certificate(ssl_)) {
    GNEISS_RETURN_IF_ERROR(VerifyClientChain(ssl_, certificate, *current));
  } else if (current->demands_certificate()) {
    return Fail(Errc::kInvalidArgument, "it has no certificate, which is now required");
  }
  accepted_by_ = std::move(current);
  return expires_;
}

bool ClientCertificate::HasServersIssuer() const {
  const X509* const client = SSL_get0_peer_certificate(ssl_);
  const X509* const server = SSL_get_certificate(ssl_);
  return client != nullptr && server != nullptr && X509_issuer_name_cmp(client, server) == 0;
}

}  // namespace gneiss::server

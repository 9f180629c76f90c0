// SPDX-License-Identifier: Apache-2.0
#include "server/security/certificate_hosts.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "server/security/tls_context.h"

namespace gneiss::server {

bool IsCertificateFor(const TlsContext& listener, const std::string& host) {
  X509* const certificate = SSL_CTX_get0_certificate(listener.ssl());
  if (certificate == nullptr || host.empty()) return false;
  const int by_address = X509_check_ip_asc(certificate, host.c_str(), 0);  // below 0: it is a name
  if (by_address >= 0) return by_address == 1;
  return X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
}

}  // namespace gneiss::server

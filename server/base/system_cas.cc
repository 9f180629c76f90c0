// SPDX-License-Identifier: Apache-2.0
#include "server/base/system_cas.h"

#include <cstdlib>
#include <system_error>

namespace gneiss::server {

std::string SystemCaFile(const std::filesystem::path& root) {
  for (const char* file : {"etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Arch
                           "etc/pki/tls/certs/ca-bundle.crt",    // RHEL, Amazon Linux
                           "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
                           "etc/ssl/ca-bundle.pem",                             // SUSE
                           "etc/ssl/cert.pem"}) {
    std::error_code absent;
    if (std::filesystem::is_regular_file(root / file, absent)) return root / file;
  }
  return {};
}

std::string CaFileBeyond(const char* default_file) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  if (std::getenv("SSL_CERT_FILE") != nullptr) return {};
  std::string file = SystemCaFile();
  std::error_code absent;
  if (std::filesystem::equivalent(file, default_file, absent)) file.clear();
  return file;
}

}  // namespace gneiss::server

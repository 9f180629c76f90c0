// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "protocol/base/result.h"
#include "server/security/key_store.h"

namespace gneiss::server {

// Whether the bytes are Java's own format JKS, of before 2017. A file called .jks may well be
// PKCS #12, which keytool writes since.
bool IsJavaKeyStore(std::string_view bytes);

Result<KeyStore> ReadJavaKeyStore(std::string_view bytes, const StorePasswords& passwords);

Result<std::vector<Certificate>> ReadJavaTrustStore(std::string_view bytes,
                                                    const std::optional<std::string>& password);

}  // namespace gneiss::server

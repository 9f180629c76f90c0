// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/security/key_store.h"

struct ssl_ctx_st;

namespace gneiss::server {

// The steps of setting up an OpenSSL context, whichever settings it is made from. Threads: any.

// Verifies the server's certificate, requires TLS 1.2 and refuses renegotiation. Trusts nobody yet.
// As in Java, every trusted certificate is a trust anchor, not only a root.
Result<std::shared_ptr<ssl_ctx_st>> NewTlsClientContext();

void TrustCertificates(ssl_ctx_st* context, const std::vector<Certificate>& certificates);

// Sets the key and the chain that the context presents. False if OpenSSL refuses them or they do
// not match; its error queue has the reason. REQUIRES: the store has a key and a chain.
bool UseKeyStore(ssl_ctx_st* context, const KeyStore& store);

// The oldest entry of OpenSSL's error queue, with its code and library. Clears the queue.
std::optional<std::string> TakeOpenSslErrorLine();

}  // namespace gneiss::server

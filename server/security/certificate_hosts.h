// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace gneiss::server {

class TlsContext;

// Whether a client that connects to `host`, a name or an address, accepts the listener's
// certificate as being for it. Threads: any.
bool IsCertificateFor(const TlsContext& listener, const std::string& host);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/security/tls_context.h"

struct ssl_st;

namespace gneiss::server {

// ClientCertificate is what the client of a TLS connection has presented, which may be nothing.
// Threads: that of the connection.
class ClientCertificate {
 public:
  // `ssl` has completed its handshake with `context`, and outlives this object.
  ClientCertificate(ssl_st* ssl, std::shared_ptr<const TlsContext> context);

  // When it expires, if a handshake with `current` would accept it. An error says why not.
  Result<TimestampMs> Recheck(std::shared_ptr<const TlsContext> current, TimestampMs now);
  // Whether its issuer has also issued the certificate that the server presented.
  bool HasServersIssuer() const;

 private:
  ssl_st* ssl_;
  std::shared_ptr<const TlsContext> accepted_by_;
  TimestampMs expires_;
};

}  // namespace gneiss::server

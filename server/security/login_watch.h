// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/security/client_certificate.h"
#include "server/security/credential_changes.h"
#include "server/security/listener_security.h"
#include "server/security/sasl_exchange.h"

namespace gneiss::server {

// LoginWatch tells a connection when the password, token, ticket or certificate that its client
// authenticated with is revoked or has expired.
//
// The nodes of a cluster get new credentials one after the other, and would lose their quorum if
// the first one disconnected the others. So on a listener for nodes a password stays valid while
// this node itself still uses it. After that it gets kNodeGrace, as does a certificate from the
// issuer of this node's own.
// Threads: its connection's loop only.
class LoginWatch {
 public:
  static constexpr std::chrono::minutes kNodeGrace{5};

  // `security` is what the connection was accepted with.
  explicit LoginWatch(const ListenerSecurity& security)
      : latest_(security.latest), node_login_(security.node_login) {}

  void Watch(ClientCertificate certificate);
  // Replaces the proof of an earlier authentication. May be null.
  void Watch(std::shared_ptr<const SaslProof> proof);

  // An error says why the connection has to be closed. Cheap while nothing has changed.
  Status Check(TimestampMs now) {
    return now < next_check_ && changes_ == CredentialChanges::count() ? Status() : Recheck(now);
  }

 private:
  Status Recheck(TimestampMs now);
  Result<TimestampMs> RecheckCertificate(const ListenerSecurity& current, TimestampMs now);
  Result<TimestampMs> RecheckProof(const ListenerSecurity& current, TimestampMs now);
  // The end of the grace period that `revoked` begins, and then its error.
  Result<TimestampMs> AfterGrace(Result<TimestampMs> revoked, TimestampMs now);

  const LatestSecurity latest_;
  const std::shared_ptr<const SaslLogin> node_login_;
  std::optional<ClientCertificate> certificate_;
  std::shared_ptr<const SaslProof> proof_;
  std::uint64_t changes_ = 0;
  TimestampMs next_check_ = 0;
  std::optional<TimestampMs> grace_ends_;
};

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/result.h"
#include "server/base/security_protocol.h"
#include "server/config/listener_settings.h"
#include "server/security/principal_rules.h"
#include "server/security/watched_files.h"

struct ssl_ctx_st;
struct ssl_st;

namespace gneiss::server {

// TlsContext is what TLS connections have in common, those that a listener takes or those that are
// made to one: the own key and certificate, who is trusted, which versions and ciphers are taken.
// Threads: any (immutable once made).
class TlsContext {
 public:
  // Reads the ssl. settings of a listener, and the files that they name. An error is one sentence
  // for an operator.
  static Result<std::shared_ptr<const TlsContext>> Read(const ListenerSettings& settings,
                                                        SecurityProtocol protocol,
                                                        WatchedFiles& files);

  // Likewise, for connections to servers that have such a listener. A key is not needed then.
  static Result<std::shared_ptr<const TlsContext>> ReadForClient(const ListenerSettings& settings,
                                                                 WatchedFiles& files);

  ssl_ctx_st* ssl() const { return ssl_.get(); }
  // Whether a server's certificate has to be for the host that was connected to.
  bool checks_host() const { return checks_host_; }
  // Nobody gets through without a certificate.
  bool demands_certificate() const;
  // When the own certificate expires, in seconds since 1970; 0: there is none.
  std::time_t certificate_expiry() const;
  // The user whom a certificate is for, which was accepted; nullopt: no rule makes one of it.
  std::optional<std::string> UserOf(const std::string& distinguished_name) const {
    return rules_.NameOf(distinguished_name);
  }

 private:
  explicit TlsContext(PrincipalRules rules) : rules_(std::move(rules)) {}

  std::shared_ptr<ssl_ctx_st> ssl_;
  PrincipalRules rules_;
  bool checks_host_ = false;
};

// When the first certificate of the client's verified chain expires, in seconds since 1970. The
// largest time if it has presented none.
std::time_t ClientChainExpiry(ssl_st* ssl);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/security/gss_context.h"
#include "server/security/kerberos_login.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

// Checks what can be checked without the KDC. Threads: any.
Result<SaslLogin> GssapiLogin(KerberosLogin login);

// KerberosClient is a client's side of one SASL GSSAPI exchange (RFC 4752). Tickets that it gets
// with a keytab stay in the process's memory, and the library replaces them at half their lifetime.
// Threads: one at a time.
class KerberosClient {
 public:
  KerberosClient(KerberosLogin login, std::string_view host);

  Result<std::string> FirstToken();  // may block on the KDC
  Result<std::string> NextToken(std::string_view challenge);
  bool is_complete() const { return is_complete_; }

  // After a refusal: the server may no longer have the key of our ticket.
  void ForgetTickets() const;

 private:
  std::string MemoryCache(const KerberosModule& from) const;
  Result<std::string> FirstTokenOf(const KerberosModule& from);
  Result<std::string> FirstTokenFrom(const std::string& principal, const GssContext::Store& store,
                                     const std::string& source);

  const KerberosLogin login_;
  const std::string host_;
  std::string target_;
  std::unique_ptr<GssContext> context_;
  bool is_complete_ = false;
};

}  // namespace gneiss::server

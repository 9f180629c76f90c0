// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/security/kerberos_name_rules.h"
#include "server/security/sasl_exchange.h"

namespace gneiss::server {

// KerberosService is a listener's side of SASL GSSAPI (RFC 4752). It never contacts the KDC. Its
// keytab and the replay cache are in memory, since exchanges run on event loops. Threads: any.
class KerberosService {
 public:
  static Result<std::shared_ptr<const KerberosService>> Make(std::string principal,
                                                             std::string_view keytab_content,
                                                             KerberosNameRules rules);
  KerberosService(const KerberosService&) = delete;
  KerberosService& operator=(const KerberosService&) = delete;
  ~KerberosService();

  // The service outlives the exchange.
  std::unique_ptr<SaslExchange> Begin() const;

 private:
  class Exchange;
  KerberosService(std::string principal, KerberosNameRules rules);

  const std::string principal_;
  const KerberosNameRules rules_;
  const int keytab_;
};

}  // namespace gneiss::server

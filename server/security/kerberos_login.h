// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/security/jaas_config.h"

namespace gneiss::server {

// The options of Krb5LoginModule that have an effect.
struct KerberosModule {
  std::string principal{};  // empty: that of the ticket cache
  std::string keytab{};     // a path; empty: none
  bool uses_ticket_cache = false;
  std::string ticket_cache{};  // empty: the default one
};

struct KerberosLogin {
  std::vector<KerberosModule> modules{};  // at least one, to be tried in this order
  std::string service{};                  // the first component of the brokers' principals
};

inline constexpr char kKerberosServiceKey[] = "sasl.kerberos.service.name";

// `service` is the value of kKerberosServiceKey, if any. kNotFound: there is no Krb5LoginModule.
// Errors are ends of sentences for an operator. Threads: any.
Result<KerberosLogin> ReadKerberosLogin(const std::vector<JaasEntry>& modules,
                                        std::string_view service, const std::string& java_options);

// The module whose keytab a listener uses: the first that has its key, else the last. Null if
// none has a keytab.
const KerberosModule* AcceptorModule(const KerberosLogin& login);

// Passes -Djava.security.krb5.conf on to MIT's library. Call it before there are other threads.
void UseKrb5ConfOf(const std::string& java_options);

}  // namespace gneiss::server

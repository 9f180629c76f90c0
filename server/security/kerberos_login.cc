// SPDX-License-Identifier: Apache-2.0
#include "server/security/kerberos_login.h"

#include <algorithm>
#include <cstdlib>

#include "server/base/text.h"

namespace gneiss::server {

Result<KerberosLogin> ReadKerberosLogin(const std::vector<JaasEntry>& modules,
                                        std::string_view service) {
  const auto entry = std::ranges::find_if(
      modules, [](const JaasEntry& one) { return one.module.ends_with("Krb5LoginModule"); });
  if (entry == modules.end()) return Fail(Errc::kNotFound, "GSSAPI needs Krb5LoginModule");
  auto options = entry->options;
  KerberosLogin login{.principal = options["principal"],
                      .uses_ticket_cache = EqualsIgnoringCase(options["useTicketCache"], "true"),
                      .ticket_cache = options["ticketCache"],
                      .service = options["serviceName"]};
  if (EqualsIgnoringCase(options["useKeyTab"], "true")) {
    login.keytab = options["keyTab"];
    if (LowerCase(login.keytab).starts_with("file:")) login.keytab.erase(0, 5);
    if (login.keytab.empty() || login.principal.empty())
      return Fail(Errc::kInvalidArgument, "useKeyTab=true needs the options keyTab and principal");
  } else if (!login.uses_ticket_cache) {
    return Fail(Errc::kInvalidArgument,
                "Krb5LoginModule needs useKeyTab=true or useTicketCache=true");
  }
  if (login.service.empty()) login.service = service.empty() ? "kafka" : service;
  if (service.empty() || login.service == service) return login;
  return Fail(Errc::kInvalidArgument, "serviceName=" + Quotable(login.service) +
                                          " conflicts with " + kKerberosServiceKey + "=" +
                                          Quotable(service));
}

void UseKrb5ConfOf(const std::string& java_options) {
  const std::string path = JavaPropertyIn(java_options, "java.security.krb5.conf");
  if (!path.empty()) ::setenv("KRB5_CONFIG", path.c_str(), 1);
}

}  // namespace gneiss::server

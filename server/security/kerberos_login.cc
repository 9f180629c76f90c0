// SPDX-License-Identifier: Apache-2.0
#include "server/security/kerberos_login.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "server/base/text.h"
#include "server/security/gss_context.h"

namespace gneiss::server {
namespace {

std::string KeytabPath(const std::string& name) {
  for (const std::string_view prefix : {"file:", "any:file:", "srvtab:"}) {
    if (LowerCase(name).starts_with(prefix)) return name.substr(prefix.size());
  }
  return name;
}

// As in Java: the first file of default_keytab_name that exists, or without that setting
// ~/krb5.keytab.
Result<std::string> DefaultKeytab(const std::string& java_options) {
  GNEISS_ASSIGN_OR_RETURN(const std::string configured, ConfiguredKeytabNames());
  std::string path = JavaPropertyIn(java_options, "user.home") + "/krb5.keytab";
  std::istringstream names(configured);
  for (std::string name; names >> name;) {
    path = KeytabPath(name);
    if (std::error_code error; std::filesystem::exists(path, error)) break;
  }
  return path;
}

Result<KerberosModule> ReadKerberosModule(const JaasEntry& entry, const std::string& java_options) {
  auto options = entry.options;
  KerberosModule read{.principal = options["principal"],
                      .uses_ticket_cache = EqualsIgnoringCase(options["useTicketCache"], "true"),
                      .ticket_cache = options["ticketCache"]};
  if (read.principal.empty())
    read.principal = JavaPropertyIn(java_options, "sun.security.krb5.principal");
  const bool uses_keytab = EqualsIgnoringCase(options["useKeyTab"], "true");
  if (uses_keytab && !read.principal.empty()) {
    read.keytab = KeytabPath(options["keyTab"]);
    if (read.keytab.empty()) {
      GNEISS_ASSIGN_OR_RETURN(read.keytab, DefaultKeytab(java_options));
    }
  } else if (!read.uses_ticket_cache) {
    return Fail(Errc::kInvalidArgument,
                uses_keytab ? "useKeyTab=true needs the option principal"
                            : "Krb5LoginModule needs useKeyTab=true or useTicketCache=true");
  }
  return read;
}

}  // namespace

Result<KerberosLogin> ReadKerberosLogin(const std::vector<JaasEntry>& modules,
                                        std::string_view service, const std::string& java_options) {
  KerberosLogin login;
  Result<KerberosModule> last = Fail(Errc::kNotFound, "GSSAPI needs Krb5LoginModule");
  for (const JaasEntry& entry : modules) {
    if (!entry.module.ends_with("Krb5LoginModule")) continue;
    last = ReadKerberosModule(entry, java_options);
    if (last) login.modules.push_back(*last);
    if (entry.is_required) break;
  }
  if (login.modules.empty()) return std::unexpected(last.error());
  const auto named = std::ranges::find_if(
      modules, [](const JaasEntry& one) { return one.options.contains("serviceName"); });
  if (named != modules.end()) login.service = named->options.at("serviceName");
  if (login.service.empty()) login.service = service.empty() ? "kafka" : service;
  if (service.empty() || login.service == service) return login;
  return Fail(Errc::kInvalidArgument, "serviceName=" + Quotable(login.service) +
                                          " conflicts with " + kKerberosServiceKey + "=" +
                                          Quotable(service));
}

const KerberosModule* AcceptorModule(const KerberosLogin& login) {
  const KerberosModule* found = nullptr;
  for (const KerberosModule& next : login.modules) {
    if (next.keytab.empty()) continue;
    if (found != nullptr && CheckKeytab(found->keytab, found->principal)) break;
    found = &next;
  }
  return found;
}

void UseKrb5ConfOf(const std::string& java_options) {
  const std::string path = JavaPropertyIn(java_options, "java.security.krb5.conf");
  if (!path.empty()) ::setenv("KRB5_CONFIG", path.c_str(), 1);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/security/kerberos_client.h"

#include <set>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

// Hosts whose principal was found only by resolving them. To ask for the plain name again would
// need the KDC even while a ticket is cached.
struct ResolvedKerberosHosts {
  Mutex mutex;
  std::set<std::string> hosts GUARDED_BY(mutex);
};

}  // namespace

Result<SaslLogin> GssapiLogin(KerberosLogin login) {
  GNEISS_RETURN_IF_ERROR(DefaultRealm());
  Status usable;
  for (const KerberosModule& one : login.modules) {
    usable = one.uses_ticket_cache ? Status() : CheckKeytab(one.keytab, one.principal);
    if (usable) break;
  }
  GNEISS_RETURN_IF_ERROR(usable);
  const std::string user = login.modules.size() == 1 ? login.modules.front().principal : "";
  const auto shared = std::make_shared<const KerberosLogin>(std::move(login));
  return SaslLogin{.mechanism = "GSSAPI", .user = user, .password = "", .kerberos = shared};
}

KerberosClient::KerberosClient(KerberosLogin login, std::string_view host)
    : login_(std::move(login)), host_(LowerCase(host)) {}

// One for each host, so that one refusal does not cost the tickets for others while the KDC is
// down.
std::string KerberosClient::MemoryCache(const KerberosModule& from) const {
  return "MEMORY:" + from.keytab + " " + from.principal + " " + host_;
}

void KerberosClient::ForgetTickets() const {
  for (const KerberosModule& one : login_.modules) DestroyTicketCache(MemoryCache(one));
}

Result<std::string> KerberosClient::FirstToken() {
  Result<std::string> token;
  std::string reasons;
  for (const KerberosModule& one : login_.modules) {
    token = FirstTokenOf(one);
    if (token) return token;
    reasons += (reasons.empty() ? "" : "; ") + token.error().detail;
  }
  return Fail(token.error().code, reasons);
}

// As in Java, the ticket cache comes before the keytab.
Result<std::string> KerberosClient::FirstTokenOf(const KerberosModule& from) {
  if (from.uses_ticket_cache) {
    GssContext::Store store;
    if (!from.ticket_cache.empty()) store["ccache"] = from.ticket_cache;
    Result<std::string> token = FirstTokenFrom(from.principal, store, "the ticket cache");
    if (token || from.keytab.empty()) return token;
  }
  // GssapiLogin has checked a keytab that is the only source.
  if (from.uses_ticket_cache || login_.modules.size() > 1)
    GNEISS_RETURN_IF_ERROR(CheckKeytab(from.keytab, from.principal));
  return FirstTokenFrom(from.principal,
                        {{"client_keytab", "FILE:" + from.keytab}, {"ccache", MemoryCache(from)}},
                        "keytab " + from.keytab);
}

// Java takes the host name as it is, librdkafka resolves it as krb5.conf says. This tries both.
Result<std::string> KerberosClient::FirstTokenFrom(const std::string& principal,
                                                   const GssContext::Store& store,
                                                   const std::string& source) {
  const auto failure = [&](const Error& error) {
    return Fail(error.code, "cannot get a Kerberos ticket for " + login_.service + "/" + host_ +
                                " with " + source + ": " + error.detail);
  };
  context_ = std::make_unique<GssContext>();
  const Status acquired = context_->Acquire(GssContext::Role::kInitiator, principal, store);
  if (!acquired) return failure(acquired.error());
  static auto& resolved = *new ResolvedKerberosHosts;  // an abandoned call may outlive main
  std::string_view separators = "/@";
  if (const MutexLock lock(resolved.mutex); resolved.hosts.contains(host_)) separators = "@/";
  Result<std::string> token;
  for (const char separator : separators) {
    target_ = login_.service + separator + host_;
    token = context_->Initiate(target_, "");
    if (token || token.error().code != Errc::kInvalidArgument) break;
  }
  if (!token) return failure(token.error());
  const MutexLock lock(resolved.mutex);
  if (target_.contains('@')) resolved.hosts.insert(host_);
  return token;
}

Result<std::string> KerberosClient::NextToken(std::string_view challenge) {
  if (!context_->is_established()) return context_->Initiate(target_, challenge);
  GNEISS_RETURN_IF_ERROR(context_->UnwrapSecurityLayers(challenge));
  is_complete_ = true;
  return context_->Wrap(kNoSecurityLayer);
}

}  // namespace gneiss::server

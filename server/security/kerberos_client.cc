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
  if (!login.uses_ticket_cache) GNEISS_RETURN_IF_ERROR(CheckKeytab(login.keytab, login.principal));
  const auto shared = std::make_shared<const KerberosLogin>(std::move(login));
  return SaslLogin{
      .mechanism = "GSSAPI", .user = shared->principal, .password = "", .kerberos = shared};
}

KerberosClient::KerberosClient(KerberosLogin login, std::string_view host)
    : login_(std::move(login)), host_(LowerCase(host)) {}

// One for each host, so that one refusal does not cost the tickets for others while the KDC is
// down.
std::string KerberosClient::MemoryCache() const {
  return "MEMORY:" + login_.keytab + " " + login_.principal + " " + host_;
}

// As in Java, the ticket cache comes before the keytab.
Result<std::string> KerberosClient::FirstToken() {
  if (login_.uses_ticket_cache) {
    GssContext::Store store;
    if (!login_.ticket_cache.empty()) store["ccache"] = login_.ticket_cache;
    Result<std::string> token = FirstTokenFrom(store, "the ticket cache");
    if (token || login_.keytab.empty()) return token;
    GNEISS_RETURN_IF_ERROR(CheckKeytab(login_.keytab, login_.principal));
  }
  return FirstTokenFrom({{"client_keytab", "FILE:" + login_.keytab}, {"ccache", MemoryCache()}},
                        "keytab " + login_.keytab);
}

// Java takes the host name as it is, librdkafka resolves it as krb5.conf says. This tries both.
Result<std::string> KerberosClient::FirstTokenFrom(const GssContext::Store& store,
                                                   const std::string& source) {
  const auto failure = [&](const Error& error) {
    return Fail(Errc::kInvalidArgument, "cannot get a Kerberos ticket for " + login_.service + "/" +
                                            host_ + " with " + source + ": " + error.detail);
  };
  context_ = std::make_unique<GssContext>();
  const Status acquired = context_->Acquire(GssContext::Role::kInitiator, login_.principal, store);
  if (!acquired) return failure(acquired.error());
  static auto& resolved = *new ResolvedKerberosHosts;  // an abandoned call may outlive main
  std::string_view separators = "/@";
  if (const MutexLock lock(resolved.mutex); resolved.hosts.contains(host_)) separators = "@/";
  Result<std::string> token;
  for (const char separator : separators) {
    target_ = login_.service + separator + host_;
    token = context_->Initiate(target_, "");
    if (token || token.error().code == Errc::kTimedOut) break;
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

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

struct gss_cred_id_struct;
struct gss_ctx_id_struct;

// MIT's GSS-API library, which the first call loads. Errors have the library's own text;
// kTimedOut: no KDC was reached. kWouldBlock: one of those that Kafka retries with a new token.
namespace gneiss::server {

// RFC 4752, 3.3: the bit for "no security layer", and no buffer size. Kafka has no other layer.
inline constexpr std::string_view kNoSecurityLayer{"\1\0\0\0", 4};

// GssContext is one side of a Kerberos 5 security context. Threads: one at a time.
class GssContext {
 public:
  enum class Role { kInitiator, kAcceptor };
  using Store = std::map<std::string, std::string>;  // as for gss_acquire_cred_from

  GssContext() = default;
  GssContext(const GssContext&) = delete;
  GssContext& operator=(const GssContext&) = delete;
  ~GssContext();

  // Must succeed before any other call. An initiator may block on the KDC.
  Status Acquire(Role role, const std::string& principal, const Store& store);
  // These take the peer's token and return the next one. `target` is a principal without its realm,
  // or SERVICE@HOST, which is resolved as krb5.conf says. The first Initiate may block on the KDC.
  Result<std::string> Initiate(const std::string& target, std::string_view token);
  Result<std::string> Accept(std::string_view token);

  // For an initiator, this includes that the acceptor is authenticated.
  bool is_established() const { return is_established_; }
  const std::string& initiator() const { return initiator_; }  // known to an acceptor
  // Likewise: what was left of the initiator's ticket, with the allowed clock skew.
  std::chrono::seconds lifetime() const { return lifetime_; }

  // REQUIRES: is_established().
  Result<std::string> Wrap(std::string_view message) const;
  // The peer's message about security layers; an error unless it allows having none.
  Status UnwrapSecurityLayers(std::string_view token) const;

 private:
  gss_cred_id_struct* credential_ = nullptr;
  gss_ctx_id_struct* context_ = nullptr;
  bool is_established_ = false;
  std::string initiator_;
  std::chrono::seconds lifetime_{0};
};

// Threads: any.
Result<std::string> DefaultRealm();           // empty if krb5.conf has none
Result<std::string> ConfiguredKeytabNames();  // default_keytab_name, likewise
Status CheckKeytab(const std::string& path, const std::string& principal);
void DestroyTicketCache(const std::string& name);

}  // namespace gneiss::server

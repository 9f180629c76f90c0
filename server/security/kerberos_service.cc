// SPDX-License-Identifier: Apache-2.0
#include "server/security/kerberos_service.h"

#include <sys/mman.h>
#include <unistd.h>

#include <utility>

#include "server/security/gss_context.h"

namespace gneiss::server {
namespace {

std::string PathOfDescriptor(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

// One for all listeners, which may share a key. The library reuses the space of expired entries.
int ReplayCacheDescriptor() {
  static const int fd = ::memfd_create("kerberos-replay-cache", MFD_CLOEXEC);
  return fd;
}

// The session gets no lifetime: a client would re-authenticate ever faster with the same ticket.
SaslProof ProofOfTicket(TimestampMs expires) {
  const auto recheck = [expires](const SaslSettings&, TimestampMs now) -> Result<TimestampMs> {
    if (now < expires) return expires;
    return Fail(Errc::kInvalidArgument, "its Kerberos ticket has expired");
  };
  return {SaslMechanism::kGssapi, recheck};
}

}  // namespace

class KerberosService::Exchange final : public SaslExchange {
 public:
  explicit Exchange(const KerberosService& service) : service_(service) {}

  Result<std::string> Answer(std::string_view token) override {
    Result<std::string> next = Step(token);
    if (next) return next;
    NoteFailure(next.error().detail);
    if (next.error().code == Errc::kWouldBlock) return next;
    return WrongCredentials(SaslMechanism::kGssapi);
  }

 private:
  Result<std::string> Step(std::string_view token) {
    if (!context_.is_established()) {
      GNEISS_RETURN_IF_ERROR(
          context_.Acquire(GssContext::Role::kAcceptor, service_.principal_,
                           {{"keytab", "FILE:" + PathOfDescriptor(service_.keytab_)},
                            {"rcache", "file2:" + PathOfDescriptor(ReplayCacheDescriptor())}}));
      GNEISS_ASSIGN_OR_RETURN(std::string ap_rep, context_.Accept(token));
      NoteClaim(context_.initiator());
      if (!ap_rep.empty()) return ap_rep;  // only for mutual authentication
    }
    if (!std::exchange(has_offered_layers_, true)) return context_.Wrap(kNoSecurityLayer);
    // Like Kafka, this ignores the authorization id that follows the layer.
    GNEISS_RETURN_IF_ERROR(context_.UnwrapSecurityLayers(token));
    GNEISS_ASSIGN_OR_RETURN(std::string name, service_.rules_.UserOf(context_.initiator()));
    NoteProof(ProofOfTicket(Clock::System().WallMs() +
                            std::chrono::milliseconds(context_.lifetime()).count()));
    Succeed(std::move(name));
    return "";
  }

  const KerberosService& service_;
  GssContext context_;
  bool has_offered_layers_ = false;
};

KerberosService::KerberosService(std::string principal, KerberosNameRules rules)
    : principal_(std::move(principal)),
      rules_(std::move(rules)),
      keytab_(::memfd_create("keytab", MFD_CLOEXEC)) {}

KerberosService::~KerberosService() {
  if (keytab_ >= 0) ::close(keytab_);
}

Result<std::shared_ptr<const KerberosService>> KerberosService::Make(
    std::string principal, std::string_view keytab_content, KerberosNameRules rules) {
  std::shared_ptr<const KerberosService> service(
      new KerberosService(std::move(principal), std::move(rules)));
  const ssize_t written = ::write(service->keytab_, keytab_content.data(), keytab_content.size());
  if (written != std::ssize(keytab_content) ||
      ::access(PathOfDescriptor(ReplayCacheDescriptor()).c_str(), W_OK) != 0) {
    return Fail(Errc::kResourceExhausted, "GSSAPI needs memfd_create and /proc/self/fd");
  }
  return service;
}

std::unique_ptr<SaslExchange> KerberosService::Begin() const {
  return std::make_unique<Exchange>(*this);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/security/login_watch.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {

void LoginWatch::Watch(ClientCertificate certificate) {
  certificate_ = std::move(certificate);
  next_check_ = 0;
}

void LoginWatch::Watch(std::shared_ptr<const SaslProof> proof) {
  proof_ = std::move(proof);
  next_check_ = 0;
}

Status LoginWatch::Recheck(TimestampMs now) {
  changes_ = CredentialChanges::count();  // first, so that no change is missed
  next_check_ = 0;
  const std::optional<ListenerSecurity> current = latest_ ? latest_() : std::nullopt;
  if (!current) return {};  // a listener that is gone closes its connections
  if (current->refuses_clients) return Fail(Errc::kInvalidArgument, "its listener refuses clients");
  GNEISS_ASSIGN_OR_RETURN(const TimestampMs of_certificate, RecheckCertificate(*current, now));
  GNEISS_ASSIGN_OR_RETURN(const TimestampMs of_proof, RecheckProof(*current, now));
  next_check_ = std::min(of_certificate, of_proof);
  if (of_certificate != grace_ends_ && of_proof != grace_ends_) grace_ends_.reset();
  return {};
}

Result<TimestampMs> LoginWatch::RecheckCertificate(const ListenerSecurity& current,
                                                   TimestampMs now) {
  if (!certificate_) return kNeverExpires;
  Result<TimestampMs> expires = certificate_->Recheck(current.tls, now);
  if (expires || node_login_ == nullptr || !certificate_->HasServersIssuer()) return expires;
  return AfterGrace(std::move(expires), now);
}

Result<TimestampMs> LoginWatch::RecheckProof(const ListenerSecurity& current, TimestampMs now) {
  if (proof_ == nullptr) return kNeverExpires;
  const bool is_enabled =
      current.sasl != nullptr && current.sasl->mechanisms.contains(proof_->mechanism);
  Result<TimestampMs> expires =
      is_enabled ? proof_->recheck(*current.sasl, now)
                 : Fail(Errc::kInvalidArgument, "its SASL mechanism is no longer enabled");
  const bool is_node = node_login_ != nullptr && !node_login_->user.empty() &&
                       node_login_->user == proof_->password_of &&
                       node_login_->mechanism == ToString(proof_->mechanism);
  if (expires || !is_node) return expires;
  const SaslLogin* const own = current.node_login.get();
  if (own != nullptr && own->user == node_login_->user && own->password == node_login_->password)
    return kNeverExpires;
  return AfterGrace(std::move(expires), now);
}

Result<TimestampMs> LoginWatch::AfterGrace(Result<TimestampMs> revoked, TimestampMs now) {
  if (!grace_ends_) grace_ends_ = now + std::chrono::milliseconds(kNodeGrace).count();
  if (now < *grace_ends_) return *grace_ends_;
  return revoked;
}

}  // namespace gneiss::server

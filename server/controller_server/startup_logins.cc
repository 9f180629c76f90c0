// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/startup_logins.h"

#include <utility>

#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/config/listener_settings.h"
#include "server/net/client/peer_security.h"
#include "server/security/sasl_settings.h"
#include "server/security/scram.h"

namespace gneiss::server {
namespace {

bool IsOwnControllerLogin(const BrokerConfig& config, const ScramUser& user,
                          const ScramCredential& given) {
  const PeerListener listener = ControllerListenerOf(config);
  WatchedFiles files;
  const auto login = ReadSaslLogin(ListenerSettings(config.static_values, listener.name),
                                   listener.name, listener.mechanism_key, files);
  return login && login->user == user.name &&
         CredentialOf(user.mechanism, login->password, given.salt, given.iterations) == given;
}

}  // namespace

void StartupLogins::NoteClusterData(MetadataImagePtr checkpoint) {
  has_cluster_data_ = true;
  checkpoint_ = std::move(checkpoint);
}

std::optional<ScramCredential> StartupLogins::Find(const MetadataImage& image,
                                                   const std::string& name,
                                                   ScramMechanism mechanism) const {
  const bool has_log = image.FeatureLevel(kMetadataVersionFeature) > 0;
  const std::optional<ScramCredential> stored = image.FindScramCredential(name, mechanism);
  for (const ScramUser& user : config_.first_scram_users) {
    if (user.name != name || user.mechanism != mechanism) continue;
    if (stored && IsOwnControllerLogin(config_, user, *stored)) return std::nullopt;
    if ((!has_log && !has_cluster_data_) || IsOwnControllerLogin(config_, user, user.credential))
      return user.credential;
  }
  if (has_log || checkpoint_ == nullptr) return std::nullopt;
  return checkpoint_->FindScramCredential(name, mechanism);
}

void StartupLogins::NoteDeniedVoter(std::string principal) {
  const MutexLock lock(mutex_);
  denied_voter_ = std::move(principal);
}

std::string StartupLogins::ExplainDenial() const {
  const MutexLock lock(mutex_);
  if (denied_voter_.empty()) return "";
  return "a controller that connects as " + Quotable(denied_voter_) +
         " was denied: voters must be in super.users, because ACLs apply only once the metadata "
         "log has caught up\n";
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/broker/bootstrap_access.h"

#include "server/config/listener_settings.h"
#include "server/config/open_listeners.h"

namespace gneiss::server {

Status CheckBootstrapAccess(const BrokerConfig& config, const ConfigMap& settings,
                            const MetadataImage& image) {
  if (image.scram_credentials().empty() && TakeOnlyScramUsers(config.listeners, settings)) {
    return Fail(
        Errc::kInvalidArgument,
        "no client could authenticate: all listeners require SCRAM, and there are no users; add "
        "the first one with --add_scram='SCRAM-SHA-256=[name=NAME,password=PASSWORD]'");
  }
  const AuthorizerConfig& authorizer = config.authorizer;
  if (authorizer.enabled && authorizer.super_users.empty() && !authorizer.allow_without_acl &&
      image.acls().size() == 0) {
    return Fail(Errc::kInvalidArgument,
                "authorizer.class.name: every request would be denied, since there are no ACLs and "
                "no user may create them; add one to super.users, as User:NAME");
  }
  return {};
}

Status CheckAclsAreEnforced(const BrokerConfig& config, const MetadataImage& image) {
  if (image.acls().size() == 0 || !SkipsAcls(config) || !HasLogin(config)) return {};
  return MissingAuthorizer(config, "the metadata has ACLs");
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/broker/bootstrap_access.h"

#include "server/config/listener_settings.h"
#include "server/config/open_listeners.h"

namespace gneiss::server {
namespace {

struct StoredAccess {
  bool has_users = false;
  bool has_acls = false;
};

Status CheckSomebodyHasAccess(const BrokerConfig& config, const ConfigMap& settings,
                              StoredAccess stored) {
  if (!stored.has_users && TakeOnlyScramUsers(config.listeners, settings)) {
    return Fail(
        Errc::kInvalidArgument,
        "no client could authenticate: all listeners require SCRAM, and there are no users; add "
        "the first one with --add_scram='SCRAM-SHA-256=[name=NAME,password=PASSWORD]'");
  }
  const AuthorizerConfig& authorizer = config.authorizer;
  if (authorizer.enabled && authorizer.super_users.empty() && !authorizer.allow_without_acl &&
      !stored.has_acls) {
    return Fail(Errc::kInvalidArgument,
                "authorizer.class.name: every request would be denied, since there are no ACLs and "
                "no user may create them; add one to super.users, as User:NAME");
  }
  return {};
}

}  // namespace

Status CheckBootstrapAccess(const BrokerConfig& config, const ConfigMap& settings,
                            const MetadataImage& image) {
  return CheckSomebodyHasAccess(config, settings,
                                {!image.scram_credentials().empty(), image.acls().size() > 0});
}

Status CheckFirstAccess(const BrokerConfig& config) {
  return CheckSomebodyHasAccess(config, config.static_values,
                                {.has_users = !config.first_scram_users.empty()});
}

Status CheckAclsAreEnforced(const BrokerConfig& config, const MetadataImage& image) {
  if (image.acls().size() == 0 || !SkipsAcls(config) || !HasLogin(config)) return {};
  return MissingAuthorizer(config, "the metadata has ACLs");
}

}  // namespace gneiss::server

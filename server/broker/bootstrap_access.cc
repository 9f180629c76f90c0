// SPDX-License-Identifier: Apache-2.0
#include "server/broker/bootstrap_access.h"

#include "server/config/listener_settings.h"

namespace gneiss::server {

Status CheckBootstrapAccess(const BrokerConfig& config, const ConfigMap& settings,
                            const MetadataImage& image) {
  if (image.scram_credentials().empty() && TakeOnlyScramUsers(config.listeners, settings)) {
    return Fail(Errc::kInvalidArgument,
                "nobody could log in: all listeners want users of SCRAM, and there are none; give "
                "the first one with --add_scram='SCRAM-SHA-256=[name=NAME,password=PASSWORD]'");
  }
  const AuthorizerConfig& authorizer = config.authorizer;
  if (authorizer.enabled && authorizer.super_users.empty() && !authorizer.allow_without_acl &&
      image.acls().size() == 0) {
    return Fail(Errc::kInvalidArgument,
                "authorizer.class.name: nobody could do anything, for there are no ACLs and nobody "
                "may create them; name who may in super.users, as User:NAME");
  }
  return {};
}

}  // namespace gneiss::server

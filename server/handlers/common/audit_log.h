// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include <glog/logging.h>

#include "server/base/field_text.h"
#include "server/base/text.h"
#include "server/handlers/common/from_client.h"
#include "server/metadata/acl_names.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// Logs who has deleted or reconfigured something. Only authorized clients cause these lines, and
// each one matters, so bursts are not summed up. `fields` holds no secret.
inline void LogChange(const RequestContext& ctx, std::string_view event, std::string_view fields) {
  const ControllerRequest who = FromClient(ctx);
  if (!who.client) return;  // the broker's own work
  LOG(INFO) << event << " " << fields << " by=" << Quotable(ctx.principal().ToString())
            << " from=" << who.client->host;
}

// `acl` is an element of CreateAcls or DeleteAcls, which differ in the name of `pattern_type`.
template <class Acl>
std::string AclFields(const Acl& acl, std::int8_t pattern_type) {
  return "principal=" + Quotable(acl.principal) + " host=" + Quotable(acl.host) +
         " permission=" + std::string(AclName(kAclPermissionNames, acl.permission_type)) +
         " operation=" + std::string(AclName(kAclOperationNames, acl.operation)) +
         " resource_type=" + std::string(AclName(kAclResourceTypeNames, acl.resource_type)) +
         " pattern=" + std::string(AclName(kAclPatternNames, pattern_type)) +
         " resource=" + Quotable(acl.resource_name);
}

}  // namespace gneiss::server

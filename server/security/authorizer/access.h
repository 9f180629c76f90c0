// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/base/principal.h"
#include "server/metadata/metadata_image.h"
#include "server/security/authorizer/access_rules.h"

namespace gneiss::server {

// Access is what one client may do, by the ACLs of one moment. Without an authorizer, and for super
// users, a question costs a comparison.
// Threads: any. `config` outlives it.
class Access {
 public:
  Access(const AuthorizerConfig& config, const Principal& client, std::string host,
         const MetadataImagePtr& image);

  // For what the client has asked for: a denial is logged and counted.
  bool May(AclOperation operation, AclResourceType type, std::string_view name) const;
  bool MayTopic(AclOperation operation, std::string_view name) const {
    return May(operation, AclResourceType::kTopic, name);
  }
  bool MayGroup(AclOperation operation, std::string_view name) const {
    return May(operation, AclResourceType::kGroup, name);
  }
  bool MayTransact(AclOperation operation, std::string_view transactional_id) const {
    return May(operation, AclResourceType::kTransactionalId, transactional_id);
  }
  bool MayCluster(AclOperation operation) const {
    return May(operation, AclResourceType::kCluster, kClusterResource);
  }
  // The same decision, neither logged nor counted: to filter a listing, or where another permission
  // would do as well (Kafka's logIfDenied=false).
  bool Allows(AclOperation operation, AclResourceType type, std::string_view name) const {
    return rules_.May(operation, type, name);
  }
  bool AllowsTopic(AclOperation operation, std::string_view name) const {
    return Allows(operation, AclResourceType::kTopic, name);
  }
  bool AllowsCluster(AclOperation operation) const {
    return Allows(operation, AclResourceType::kCluster, kClusterResource);
  }
  // Whether there is a resource of the type with which the client may do it, or could be one.
  bool MayWithAny(AclOperation operation, AclResourceType type) const;

  // Nobody needs to be asked anything more.
  bool has_all() const { return rules_.has_all(); }

  // What the client may do with a resource, as a field of bits 1 << operation.
  std::int32_t Operations(AclResourceType type, std::string_view name) const;

 private:
  MetadataImagePtr image_;  // that the rules are of; null without an authorizer
  AccessRules rules_;
};

// How often Access::May has denied something in this process. Threads: any.
std::uint64_t AuthorizationDenials(AclResourceType type);

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/ip/address.hpp>

#include "server/config/authorizer_config.h"
#include "server/metadata/acl.h"
#include "server/metadata/acl_table.h"

namespace gneiss::server {

// Who asks, and from where.
struct Asker {
  std::string principal;
  std::string host;  // an address as text
};

// AccessRules says what somebody may do by the ACLs, as Kafka's StandardAuthorizer decides: super
// users may do everything; a rule that denies beats all that allow; a resource that no rule is
// about is as allow.everyone.if.no.acl.found says.
//
// His rules are looked up once, so a question costs no more where there are ten thousand for
// others. Threads: any.
class AccessRules {
 public:
  // `acls` outlives it, unchanged; null where has_all() is to be true. So does `config`.
  AccessRules(const AuthorizerConfig& config, const AclTable* acls, Asker asker);

  const Asker& asker() const { return asker_; }
  // Nobody needs to be asked anything more.
  bool has_all() const { return has_all_; }

  // An internal dead-letter topic has the permissions of its source topic, and so has the group
  // that stores which of its records were sent back. On their own names only a denial counts.
  bool May(AclOperation operation, AclResourceType type, std::string_view name) const;
  // Without that exception.
  bool MayByName(AclOperation operation, AclResourceType type, std::string_view name) const;
  // Whether there could be a resource of the type with which he may do it.
  bool MayWithAny(AclOperation operation, AclResourceType type) const;

 private:
  // Null: no rule names him.
  std::optional<AclPermission> Match(AclOperation operation, AclResourceType type,
                                     std::string_view name) const;
  bool IsFor(const AclTable::Entry& entry) const;  // the place that he asks from

  const AuthorizerConfig& config_;
  Asker asker_;
  std::optional<boost::asio::ip::address> address_;  // none: the host is none
  bool has_all_;
  const AclTable* acls_;
  // His own, and those for everybody. Null: there are none.
  std::array<const AclTable::Rules*, 2> rules_{};
};

}  // namespace gneiss::server

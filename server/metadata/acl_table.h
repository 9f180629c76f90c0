// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/base/uuid.h"
#include "server/base/address_range.h"
#include "server/metadata/acl.h"
#include "server/metadata/acl_patterns.h"

namespace gneiss::server {

// AclTable holds the ACLs of a cluster by the principals that they are for: who asks has few,
// though there are ten thousand. Threads: as a container.
class AclTable {
 public:
  struct Entry {
    Uuid id;
    AclRule rule;
    std::optional<AddressRange> hosts;  // where the rule's host is a range
  };
  using Entries = std::vector<Entry>;
  using Rules = AclPatterns<Entries>;

  void Add(const Uuid& id, const AclResource& resource, AclRule rule);
  bool Remove(const Uuid& id);  // false: there is none
  bool Contains(const AclResource& resource, const AclRule& rule) const;
  std::size_t size() const { return positions_.size(); }

  // Null: there are none. As long as the table is not changed.
  const Rules* RulesFor(std::string_view principal) const;
  // Whether there is one about this name, whoever it is for.
  bool HasAnyAbout(AclResourceType type, std::string_view name) const;
  // A resource comes once for each principal, in no order.
  void VisitAll(const std::function<void(const AclResource&, const Entries&)>& visit) const;

 private:
  struct AclPosition {
    AclResource resource;
    std::string principal;
  };
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const {
      return std::hash<std::string_view>()(text);
    }
  };

  std::unordered_map<std::string, Rules, Hash, std::equal_to<>> by_principal_;
  AclPatterns<std::size_t> counts_;  // of rules
  std::unordered_map<Uuid, AclPosition> positions_;
};

}  // namespace gneiss::server

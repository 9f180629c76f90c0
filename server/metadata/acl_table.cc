// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/acl_table.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {

void AclTable::Add(const Uuid& id, const AclResource& resource, AclRule rule) {
  Remove(id);  // or it would count twice
  positions_.emplace(id, AclPosition{.resource = resource, .principal = rule.principal});
  ++counts_[resource];
  Entries& entries = by_principal_[rule.principal][resource];
  std::optional<AddressRange> hosts = AddressRange::Parse(rule.host);
  entries.push_back({.id = id, .rule = std::move(rule), .hosts = std::move(hosts)});
}

bool AclTable::Remove(const Uuid& id) {
  const auto known = positions_.find(id);
  if (known == positions_.end()) return false;
  const AclPosition position = std::move(known->second);
  positions_.erase(known);
  const auto rules = by_principal_.find(position.principal);
  Entries& entries = rules->second[position.resource];
  std::erase_if(entries, [&id](const Entry& entry) { return entry.id == id; });
  if (entries.empty()) rules->second.Erase(position.resource);
  if (rules->second.empty()) by_principal_.erase(rules);
  if (--counts_[position.resource] == 0) counts_.Erase(position.resource);
  return true;
}

bool AclTable::Contains(const AclResource& resource, const AclRule& rule) const {
  const Rules* const rules = RulesFor(rule.principal);
  const Entries* const entries = rules == nullptr ? nullptr : rules->Find(resource);
  return entries != nullptr && std::ranges::find(*entries, rule, &Entry::rule) != entries->end();
}

const AclTable::Rules* AclTable::RulesFor(std::string_view principal) const {
  const auto rules = by_principal_.find(principal);
  return rules == by_principal_.end() ? nullptr : &rules->second;
}

bool AclTable::HasAnyAbout(AclResourceType type, std::string_view name) const {
  bool has_any = false;
  counts_.VisitMatching(type, name, [&has_any](std::size_t) {
    has_any = true;
    return false;
  });
  return has_any;
}

void AclTable::VisitAll(
    const std::function<void(const AclResource&, const Entries&)>& visit) const {
  for (const auto& [principal, rules] : by_principal_) {
    for (const auto& [resource, entries] : rules) visit(resource, entries);
  }
}

}  // namespace gneiss::server

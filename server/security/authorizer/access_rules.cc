// SPDX-License-Identifier: Apache-2.0
#include "server/security/authorizer/access_rules.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/base/address_text.h"
#include "server/base/dead_letter_topics.h"

namespace gneiss::server {
namespace {

// A name that nobody gives a resource, so that only rules for every name hold for it.
constexpr std::string_view kSomeName = "hardcode";

// Who may read or change something may know of it. Only for what is allowed: a client that may not
// write can still be allowed to look.
bool Implies(AclOperation allowed, AclOperation operation) {
  if (operation == AclOperation::kDescribe) {
    return allowed == AclOperation::kRead || allowed == AclOperation::kWrite ||
           allowed == AclOperation::kDelete || allowed == AclOperation::kAlter;
  }
  return operation == AclOperation::kDescribeConfigs && allowed == AclOperation::kAlterConfigs;
}

bool Names(const AclRule& rule, AclOperation operation) {
  return rule.operation == operation || rule.operation == AclOperation::kAll;
}

// Names and prefixes of one kind of rules.
struct Patterns {
  std::vector<std::string_view> names, prefixes;

  bool HasName(std::string_view name) const {
    return std::ranges::find(names, name) != names.end();
  }
  bool HasPrefixOf(std::string_view name) const {
    return std::ranges::any_of(prefixes,
                               [&](std::string_view prefix) { return name.starts_with(prefix); });
  }
};

}  // namespace

AccessRules::AccessRules(const AuthorizerConfig& config, const AclTable* acls, Asker asker)
    : config_(config),
      asker_(std::move(asker)),
      has_all_(!config.enabled || config.super_users.contains(asker_.principal)),
      acls_(acls) {
  if (has_all_) return;
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(asker_.host, error);
  if (!error) address_ = address;
  // Rules have addresses of IPv6 as Java writes them, whoever asks.
  if (!error && address.is_v6()) asker_.host = JavaAddress(address).substr(1);
  rules_ = {acls_->RulesFor(asker_.principal), acls_->RulesFor(kEveryPrincipal)};
}

bool AccessRules::IsFor(const AclTable::Entry& entry) const {
  return entry.rule.host == kEverything || entry.rule.host == asker_.host ||
         (entry.hosts && address_ && entry.hosts->Contains(*address_));
}

bool AccessRules::May(AclOperation operation, AclResourceType type, std::string_view name) const {
  if (has_all_) return true;
  using enum AclOperation;
  const bool is_group = type == AclResourceType::kGroup;
  const auto source = SourceOfDeadLetterTopic(is_group ? name.substr(0, name.find(':')) : name);
  if (!source || (!is_group && type != AclResourceType::kTopic))
    return MayByName(operation, type, name);
  if (!is_group && (operation == kWrite || operation == kDescribe) &&
      MayByName(kClusterAction, AclResourceType::kCluster, kClusterResource))
    return true;  // brokers write them
  if (Match(operation, type, name) == AclPermission::kDeny) return false;
  if (source->empty()) return MayByName(kAlter, AclResourceType::kCluster, kClusterResource);
  if (is_group && operation != kDescribe) operation = kWrite;
  return May(operation, AclResourceType::kTopic, *source);
}

bool AccessRules::MayByName(AclOperation operation, AclResourceType type,
                            std::string_view name) const {
  if (has_all_) return true;
  if (const auto matched = Match(operation, type, name)) return matched == AclPermission::kAllow;
  return config_.allow_without_acl && !acls_->HasAnyAbout(type, name);
}

std::optional<AclPermission> AccessRules::Match(AclOperation operation, AclResourceType type,
                                                std::string_view name) const {
  bool is_allowed = false, is_denied = false;
  for (const AclTable::Rules* const rules : rules_) {
    if (rules == nullptr || is_denied) continue;
    rules->VisitMatching(type, name, [&](const AclTable::Entries& entries) {
      for (const AclTable::Entry& entry : entries) {
        const bool denies = entry.rule.permission == AclPermission::kDeny;
        const bool is_meant =
            Names(entry.rule, operation) || (!denies && Implies(entry.rule.operation, operation));
        if (is_meant && IsFor(entry)) (denies ? is_denied : is_allowed) = true;
      }
      return !is_denied;
    });
  }
  if (!is_denied && !is_allowed) return std::nullopt;
  return is_denied ? AclPermission::kDeny : AclPermission::kAllow;
}

bool AccessRules::MayWithAny(AclOperation operation, AclResourceType type) const {
  if (May(operation, type, kSomeName)) return true;
  Patterns allowed, denied;
  for (const AclTable::Rules* const rules : rules_) {
    if (rules == nullptr) continue;
    for (const auto& [resource, entries] : *rules) {
      if (resource.type != type) continue;
      for (const AclTable::Entry& entry : entries) {
        if (!Names(entry.rule, operation) || !IsFor(entry)) continue;
        Patterns& patterns = entry.rule.permission == AclPermission::kDeny ? denied : allowed;
        auto& of_kind =
            resource.pattern == AclPatternType::kPrefixed ? patterns.prefixes : patterns.names;
        of_kind.push_back(resource.name);
      }
    }
  }
  if (denied.HasName(kEverything)) return false;
  const auto is_prefix_open = [&](std::string_view prefix) { return !denied.HasPrefixOf(prefix); };
  const auto is_name_open = [&](std::string_view name) {
    return name == kEverything || (!denied.HasPrefixOf(name) && !denied.HasName(name));
  };
  return std::ranges::any_of(allowed.prefixes, is_prefix_open) ||
         std::ranges::any_of(allowed.names, is_name_open);
}

}  // namespace gneiss::server

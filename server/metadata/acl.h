// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace gneiss::server {

// The numbers are those of the wire and of the metadata log. ON DISK: never renumber.

enum class AclResourceType : std::int8_t {
  kAny = 1,  // filters only
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};

enum class AclPatternType : std::int8_t {
  kAny = 1,    // filters only: this name, in whatever pattern
  kMatch = 2,  // filters only: all that holds for this name
  kLiteral = 3,
  kPrefixed = 4,
};

enum class AclOperation : std::int8_t {
  kAny = 1,  // filters only
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};

enum class AclPermission : std::int8_t {
  kAny = 1,  // filters only
  kDeny = 2,
  kAllow = 3,
};

// The name of the one resource of type kCluster.
inline constexpr std::string_view kClusterResource = "kafka-cluster";
// A literal name, a host: every one. "User:*" is every principal.
inline constexpr std::string_view kEverything = "*";
inline constexpr std::string_view kEveryPrincipal = "User:*";

// What a rule is about.
struct AclResource {
  AclResourceType type = AclResourceType::kTopic;
  AclPatternType pattern = AclPatternType::kLiteral;
  std::string name;
  auto operator<=>(const AclResource&) const = default;
};

struct AclRule {
  std::string principal;  // "User:alice"
  std::string host;       // an address, a range of them in CIDR notation, or "*"
  AclOperation operation = AclOperation::kAll;
  AclPermission permission = AclPermission::kAllow;
  auto operator<=>(const AclRule&) const = default;
};

}  // namespace gneiss::server

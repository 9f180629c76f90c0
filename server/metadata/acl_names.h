// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gneiss::server {

// Kafka's names. The index is the number on the wire.
inline constexpr std::string_view kAclOperationNames[] = {"UNKNOWN",
                                                          "ANY",
                                                          "ALL",
                                                          "READ",
                                                          "WRITE",
                                                          "CREATE",
                                                          "DELETE",
                                                          "ALTER",
                                                          "DESCRIBE",
                                                          "CLUSTER_ACTION",
                                                          "DESCRIBE_CONFIGS",
                                                          "ALTER_CONFIGS",
                                                          "IDEMPOTENT_WRITE",
                                                          "CREATE_TOKENS",
                                                          "DESCRIBE_TOKENS",
                                                          "TWO_PHASE_COMMIT"};
inline constexpr std::string_view kAclResourceTypeNames[] = {
    "UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
inline constexpr std::string_view kAclPatternNames[] = {"UNKNOWN", "ANY", "MATCH", "LITERAL",
                                                        "PREFIXED"};
inline constexpr std::string_view kAclPermissionNames[] = {"UNKNOWN", "ANY", "DENY", "ALLOW"};

template <std::size_t kCount, class Kind>
std::string_view AclName(const std::string_view (&names)[kCount], Kind kind) {
  const std::size_t at = static_cast<std::uint8_t>(kind);
  return at < kCount ? names[at] : names[0];
}

}  // namespace gneiss::server

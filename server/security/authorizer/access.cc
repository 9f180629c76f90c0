// SPDX-License-Identifier: Apache-2.0
#include "server/security/authorizer/access.h"

#include <array>
#include <atomic>
#include <initializer_list>
#include <utility>

#include <glog/logging.h>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/metadata/acl_names.h"

namespace gneiss::server {
namespace {

using enum AclOperation;

std::atomic<std::uint64_t>& DenialCounter(AclResourceType type) {
  static std::array<std::atomic<std::uint64_t>, std::size(kAclResourceTypeNames)> counters{};
  return counters.at(static_cast<std::size_t>(type));
}

// What there is to do with a resource of each type, as Kafka's AclEntry has it.
std::initializer_list<AclOperation> OperationsOf(AclResourceType type) {
  static constexpr auto kTopic = {kRead,  kWrite,    kCreate,          kDelete,
                                  kAlter, kDescribe, kDescribeConfigs, kAlterConfigs};
  static constexpr auto kGroup = {kRead, kDelete, kDescribe, kDescribeConfigs, kAlterConfigs};
  static constexpr auto kCluster = {kCreate,         kAlter,           kDescribe,
                                    kClusterAction,  kDescribeConfigs, kAlterConfigs,
                                    kIdempotentWrite};
  switch (type) {
    case AclResourceType::kTopic:
      return kTopic;
    case AclResourceType::kGroup:
      return kGroup;
    case AclResourceType::kCluster:
      return kCluster;
    default:
      return {};
  }
}

}  // namespace

Access::Access(const AuthorizerConfig& config, const Principal& client, std::string host,
               const MetadataImagePtr& image)
    : image_(config.enabled ? image : nullptr),
      rules_(config, image_ == nullptr ? nullptr : &image_->acls(),
             config.enabled ? Asker{.principal = client.ToString(), .host = std::move(host)}
                            : Asker()) {}

bool Access::May(AclOperation operation, AclResourceType type, std::string_view name) const {
  if (Allows(operation, type, name)) return true;
  DenialCounter(type).fetch_add(1, std::memory_order_relaxed);
  LOG_BURST(INFO, "authorization denied")
      << " principal=" << Quotable(rules_.asker().principal) << " host=" << rules_.asker().host
      << " operation=" << AclName(kAclOperationNames, operation)
      << " resource_type=" << AclName(kAclResourceTypeNames, type)
      << " resource=" << Quotable(name);
  return false;
}

bool Access::MayWithAny(AclOperation operation, AclResourceType type) const {
  return rules_.MayWithAny(operation, type);
}

std::int32_t Access::Operations(AclResourceType type, std::string_view name) const {
  std::int32_t operations = 0;
  for (const AclOperation operation : OperationsOf(type)) {
    if (Allows(operation, type, name)) operations |= 1 << static_cast<int>(operation);
  }
  return operations;
}

std::uint64_t AuthorizationDenials(AclResourceType type) {
  return DenialCounter(type).load(std::memory_order_relaxed);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/plan.h"

#include "server/quota/mutation_quota.h"

namespace gneiss::server {

std::optional<Refusal> PlanContext::CheckQuota(std::size_t partitions) const {
  if (quota == nullptr || quota->HasRoomFor(partitions)) return std::nullopt;
  return Refusal{ErrorCode::kThrottlingQuotaExceeded,
                 "The client has created and deleted as many partitions as its quota allows."};
}

MetadataRecord ConfigChangeRecord(const ConfigResource& resource, std::string name,
                                  std::optional<std::string> value) {
  protocol::ConfigRecord record;
  record.resource_type = static_cast<std::int8_t>(resource.first);
  record.resource_name = resource.second;
  record.name = std::move(name);
  record.value = std::move(value);
  return record;
}

Refusal AboveRecordsMax(const std::string& what) {
  return {ErrorCode::kPolicyViolation, "The request " + what + " than the " +
                                           std::to_string(kRecordsPerRequestMax) + " allowed."};
}

Refusal NeedsMetadataVersion(const std::string& what, std::int16_t level) {
  return {ErrorCode::kUnsupportedVersion,
          what + " needs metadata.version " + std::to_string(level) + " or higher."};
}

}  // namespace gneiss::server

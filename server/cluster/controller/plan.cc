// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/plan.h"

#include "server/quota/mutation_quota.h"

namespace gneiss::server {

std::optional<Refusal> PlanContext::CheckQuota(std::size_t partitions) const {
  if (quota == nullptr || quota->HasRoomFor(partitions)) return std::nullopt;
  return Refusal{ErrorCode::kThrottlingQuotaExceeded,
                 "The client has created and deleted as many partitions as its quota allows."};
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

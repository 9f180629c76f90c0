// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "server/cluster/controller/acls_plan.h"
#include "server/cluster/controller/alter_configs_plan.h"
#include "server/cluster/controller/client_quotas_plan.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/create_partitions_plan.h"
#include "server/cluster/controller/create_topics_plan.h"
#include "server/cluster/controller/delegation_tokens_plan.h"
#include "server/cluster/controller/delete_topics_plan.h"
#include "server/cluster/controller/scram_credentials_plan.h"
#include "server/cluster/controller/update_features_plan.h"

// Which plan serves which request, on a standalone broker and in a quorum alike. Only requests
// about replicas and nodes differ: see standalone_responses.h and quorum/term_plans.h.

namespace gneiss::server {

struct PlanInput {
  const MetadataImage& image;
  PlanContext context;
  const ControllerRequest& who;
  TimestampMs now;
  std::int16_t metadata_version;  // in which the records will be written
};

inline auto PlanRequest(const PlanInput& in, const protocol::CreateTopicsRequest& request) {
  return PlanCreateTopics(in.image, in.context, request);
}

inline auto PlanRequest(const PlanInput& in, const protocol::DeleteTopicsRequest& request) {
  return PlanDeleteTopics(in.image, in.context, in.who.version, request);
}

inline auto PlanRequest(const PlanInput& in, const protocol::CreatePartitionsRequest& request) {
  return PlanCreatePartitions(in.image, in.context, request);
}

inline auto PlanRequest(const PlanInput& in,
                        const protocol::IncrementalAlterConfigsRequest& request) {
  return PlanIncrementalAlterConfigs(in.image, in.context, request);
}

inline auto PlanRequest(const PlanInput& in, const protocol::AlterConfigsRequest& request) {
  return PlanAlterConfigs(in.image, in.context, request);
}

inline auto PlanRequest(const PlanInput& in, const protocol::AlterClientQuotasRequest& request) {
  return PlanAlterClientQuotas(in.image, request);
}

inline auto PlanRequest(const PlanInput& in,
                        const protocol::AlterUserScramCredentialsRequest& request) {
  return PlanAlterScramCredentials(in.image, request, in.metadata_version);
}

inline auto PlanRequest(const PlanInput& in,
                        const protocol::CreateDelegationTokenRequest& request) {
  return PlanCreateDelegationToken(in.image, in.context.config.delegation_tokens,
                                   PrincipalOf(in.who), request, in.now, in.metadata_version);
}

inline auto PlanRequest(const PlanInput& in, const protocol::RenewDelegationTokenRequest& request) {
  return PlanRenewDelegationToken(in.image, in.context.config.delegation_tokens,
                                  PrincipalOf(in.who), request, in.now);
}

inline auto PlanRequest(const PlanInput& in,
                        const protocol::ExpireDelegationTokenRequest& request) {
  return PlanExpireDelegationToken(in.image, in.context.config.delegation_tokens,
                                   PrincipalOf(in.who), request, in.now);
}

inline auto PlanRequest(const PlanInput& in, const protocol::CreateAclsRequest& request) {
  return PlanCreateAcls(in.image, request, in.metadata_version);
}

inline auto PlanRequest(const PlanInput& in, const protocol::DeleteAclsRequest& request) {
  return PlanDeleteAcls(in.image, request);
}

inline auto PlanRequest(const PlanInput& in, const protocol::UpdateFeaturesRequest& request) {
  return PlanUpdateFeatures(in.image, in.context, in.who.version, request);
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/envelope_handler.h"

#include <utility>

#include "server/controller_server/controller_apis.h"
#include "server/controller_server/controller_server.h"
#include "server/handlers/common/serve_envelope.h"

namespace gneiss::server {
namespace {

constexpr ApiKey kForwardableApis[] = {ApiKey::kCreateTopics,
                                       ApiKey::kDeleteTopics,
                                       ApiKey::kCreateAcls,
                                       ApiKey::kDeleteAcls,
                                       ApiKey::kAlterConfigs,
                                       ApiKey::kCreatePartitions,
                                       ApiKey::kCreateDelegationToken,
                                       ApiKey::kRenewDelegationToken,
                                       ApiKey::kExpireDelegationToken,
                                       ApiKey::kElectLeaders,
                                       ApiKey::kIncrementalAlterConfigs,
                                       ApiKey::kAlterPartitionReassignments,
                                       ApiKey::kListPartitionReassignments,
                                       ApiKey::kAlterClientQuotas,
                                       ApiKey::kAlterUserScramCredentials,
                                       ApiKey::kDescribeQuorum,
                                       ApiKey::kUpdateFeatures,
                                       ApiKey::kUnregisterBroker,
                                       ApiKey::kAllocateProducerIds,
                                       ApiKey::kAddRaftVoter,
                                       ApiKey::kRemoveRaftVoter,
                                       ApiKey::kUnregisterController};

}  // namespace

asio::awaitable<EnvelopeHandler::Response> EnvelopeHandler::Handle(RequestContext& ctx,
                                                                   Request request) {
  return ServeEnvelope(ctx, std::move(request),
                       {.apis = ControllerApis(),
                        .forwardable = kForwardableApis,
                        .is_standby = !ControllerServerOf(ctx).controller().is_active()});
}

}  // namespace gneiss::server

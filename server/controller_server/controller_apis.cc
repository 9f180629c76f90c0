// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/controller_apis.h"

#include <utility>

#include "server/base/text.h"
#include "server/controller_server/cluster_action_handlers.h"
#include "server/controller_server/controller_server.h"
#include "server/controller_server/discovery_handlers.h"
#include "server/controller_server/envelope_handler.h"
#include "server/handlers/add_raft_voter.h"
#include "server/handlers/alter_client_quotas.h"
#include "server/handlers/alter_configs.h"
#include "server/handlers/alter_partition_reassignments.h"
#include "server/handlers/alter_user_scram_credentials.h"
#include "server/handlers/create_acls.h"
#include "server/handlers/create_delegation_token.h"
#include "server/handlers/create_partitions.h"
#include "server/handlers/create_topics.h"
#include "server/handlers/delete_acls.h"
#include "server/handlers/delete_topics.h"
#include "server/handlers/describe_acls.h"
#include "server/handlers/describe_configs.h"
#include "server/handlers/describe_delegation_token.h"
#include "server/handlers/describe_quorum.h"
#include "server/handlers/describe_user_scram_credentials.h"
#include "server/handlers/elect_leaders.h"
#include "server/handlers/expire_delegation_token.h"
#include "server/handlers/incremental_alter_configs.h"
#include "server/handlers/list_partition_reassignments.h"
#include "server/handlers/remove_raft_voter.h"
#include "server/handlers/renew_delegation_token.h"
#include "server/handlers/sasl_authenticate.h"
#include "server/handlers/sasl_handshake.h"
#include "server/handlers/unregister_broker.h"
#include "server/handlers/unregister_controller.h"
#include "server/handlers/update_features.h"
#include "server/net/dispatch/handler_list.h"
#include "server/security/sasl_session.h"

namespace gneiss::server {
namespace {

// The admin APIs have the broker's handlers, and so the same permissions.
// clang-format off
using ControllerHandlers = HandlerList<
    ControllerFetchHandler,
    SaslHandshakeHandler,
    ControllerApiVersionsHandler,
    CreateTopicsHandler,
    DeleteTopicsHandler,
    DescribeAclsHandler,
    CreateAclsHandler,
    DeleteAclsHandler,
    DescribeConfigsHandler,
    AlterConfigsHandler,
    SaslAuthenticateHandler,
    CreatePartitionsHandler,
    CreateDelegationTokenHandler,
    RenewDelegationTokenHandler,
    ExpireDelegationTokenHandler,
    DescribeDelegationTokenHandler,
    ElectLeadersHandler,
    IncrementalAlterConfigsHandler,
    AlterPartitionReassignmentsHandler,
    ListPartitionReassignmentsHandler,
    AlterClientQuotasHandler,
    DescribeUserScramCredentialsHandler,
    AlterUserScramCredentialsHandler,
    DescribeQuorumHandler,
    AlterPartitionHandler,
    UpdateFeaturesHandler,
    EnvelopeHandler,
    FetchSnapshotHandler,
    DescribeControllersHandler,
    BrokerRegistrationHandler,
    BrokerHeartbeatHandler,
    UnregisterBrokerHandler,
    AllocateProducerIdsHandler,
    ControllerRegistrationHandler,
    AssignReplicasToDirsHandler,
    AddRaftVoterHandler,
    RemoveRaftVoterHandler,
    UnregisterControllerHandler,
    RaftExchangeHandler,
    ReportLogEndsHandler>;
// clang-format on
static_assert(ControllerHandlers::KeysRise());

// Others than super users are disconnected until the ACLs are complete. They then try another
// controller, whereas an authorization error would be final.
asio::awaitable<Status> ServeIfAuthorizable(RequestContext& ctx, wire::Reader in,
                                            wire::Writer& out) {
  ControllerServer& server = ControllerServerOf(ctx);
  const bool is_loaded = server.HasLoadedMetadata();
  const bool is_raft = ctx.api_key() == ApiKey::kRaftExchange;
  if ((is_loaded || !is_raft) && ctx.sasl() != nullptr && ctx.sasl()->is_provisional()) {
    co_return Fail(Errc::kInvalidArgument,
                   Quotable(ctx.principal().ToString()) +
                       " logged in before this controller had caught up, and must log in again");
  }
  if (!is_loaded && !AccessOf(ctx).has_all()) {
    if (is_raft) server.startup_logins().NoteDeniedVoter(ctx.principal().ToString());
    co_return Fail(Errc::kInvalidArgument,
                   Quotable(ctx.principal().ToString()) +
                       " is not in super.users, and this controller has not loaded the ACLs yet");
  }
  const ServedApi* const api =
      FindApi(ControllerHandlers::kApis, static_cast<std::int16_t>(ctx.api_key()));
  co_return co_await api->serve(ctx, std::move(in), out);
}

constexpr auto kControllerApis = [] {
  auto apis = ControllerHandlers::kApis;
  for (ServedApi& api : apis) {
    const bool is_public = api.key == ApiKey::kApiVersions || api.key == ApiKey::kSaslHandshake ||
                           api.key == ApiKey::kSaslAuthenticate;
    if (!is_public) api.serve = &ServeIfAuthorizable;
  }
  return apis;
}();

}  // namespace

std::span<const ServedApi> ControllerApis() { return kControllerApis; }

}  // namespace gneiss::server

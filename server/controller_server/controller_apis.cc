// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/controller_apis.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/controller/api_list.h"
#include "server/controller_server/cluster_action_handlers.h"
#include "server/controller_server/controller_server.h"
#include "server/controller_server/discovery_handlers.h"
#include "server/controller_server/envelope_handler.h"
#include "server/net/dispatch/handler_list.h"
#include "server/security/sasl_session.h"

namespace gneiss::server {
namespace {

template <class... Apis>
constexpr auto OwnApisWith(ControllerApiList<Apis...>) {
  return HandlerList<
      ControllerFetchHandler, ControllerApiVersionsHandler, EnvelopeHandler, FetchSnapshotHandler,
      DescribeControllersHandler, RaftExchangeHandler,
      ClusterActionHandler<typename Apis::Request, typename Apis::Response>...>::kApis;
}

// These and AdminApis have the broker's handlers, and so the same permissions.
constexpr ApiKey kSharedWithBroker[] = {ApiKey::kSaslHandshake,
                                        ApiKey::kSaslAuthenticate,
                                        ApiKey::kDescribeAcls,
                                        ApiKey::kDescribeConfigs,
                                        ApiKey::kDescribeDelegationToken,
                                        ApiKey::kDescribeUserScramCredentials};

std::vector<ServedApi> CollectControllerApis() {
  constexpr auto kOwn = OwnApisWith(NodeApis());
  std::vector<ServedApi> apis(kOwn.begin(), kOwn.end());
  const auto share = [&apis](ApiKey key) {
    apis.push_back(*CHECK_NOTNULL(FindApi(ServedApis(), static_cast<std::int16_t>(key))));
  };
  std::ranges::for_each(AdminApis::kKeys, share);
  std::ranges::for_each(kSharedWithBroker, share);
  std::ranges::sort(apis, {}, &ServedApi::key);
  return apis;
}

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
  static const std::vector<ServedApi> kUnguarded = CollectControllerApis();
  const ServedApi* const api = FindApi(kUnguarded, static_cast<std::int16_t>(ctx.api_key()));
  co_return co_await api->serve(ctx, std::move(in), out);
}

std::vector<ServedApi> GuardedControllerApis() {
  std::vector<ServedApi> apis = CollectControllerApis();
  for (ServedApi& api : apis) {
    const bool is_public = api.key == ApiKey::kApiVersions || api.key == ApiKey::kSaslHandshake ||
                           api.key == ApiKey::kSaslAuthenticate;
    if (!is_public) api.serve = &ServeIfAuthorizable;
  }
  return apis;
}

}  // namespace

std::span<const ServedApi> ControllerApis() {
  static const std::vector<ServedApi> kApis = GuardedControllerApis();
  return kApis;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/check_replica.h"

#include <utility>

#include <glog/logging.h>

#include "engine/api/replica_health.h"
#include "protocol/replica_checks.h"
#include "server/base/loops/await_callback.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/copy_source.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/verify/replica_check.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

boost::asio::awaitable<CheckReplicaHandler::Response> CheckReplicaHandler::Handle(
    RequestContext& ctx, Request request) {
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id, access, AclOperation::kRead);
  PartitionLookup found = finder.FindReplica(request.topic, PartitionId(request.partition));
  if (found.partition != nullptr && found.partition->config->link.mode == UpstreamMode::kCache &&
      broker.upstream() != nullptr &&
      broker.upstream()->copies().StatusOf(*found.partition).is_denied)
    found.error = ErrorCode::kTopicAuthorizationFailed;
  if (found.error != ErrorCode::kNone) {
    Response refusal;
    refusal.error_code = ToWire(found.error);
    co_return refusal;
  }
  using enum protocol::ReplicaCheck;
  if (const protocol::ReplicaCheck check{request.check};
      check == kMarkWrong || check == kMarkRight || check == kMarkProvenWrong) {
    if (!access.MayCluster(AclOperation::kAlter)) co_return UnauthorizedForCluster<Response>();
    LOG_IF(ERROR, check == kMarkWrong)
        << "gneiss cluster verify has found a replica wrong partition=" << found.partition->tp;
    const auto mark = check == kMarkProvenWrong ? engine::ReplicaMark::kProvenWrong
                                                : engine::ReplicaMark::kFoundWrong;
    const Status stored = co_await AwaitCallback<Status>([&](auto done) {
      found.partition->log->SetMark(mark, check != kMarkRight, std::move(done));
    });
    Response response;
    if (!stored) response.error_code = ToWire(ToKafka(stored.error().code));
    co_return response;
  }
  auto work = [&found, &request] { return CheckReplica(*found.partition->log, request); };
  co_return co_await broker.queues()
      .log_dir(found.partition->log->log_dir_index())
      .reads.Run(std::move(work), ClaimOf(ctx));
}

}  // namespace gneiss::server

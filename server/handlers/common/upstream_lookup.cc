// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/upstream_lookup.h"

#include <memory>
#include <utility>

#include "server/base/isolation_level.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_wakeup.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/proxy/proxy.h"
#include "server/upstream/unlinked_cache.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

bool MayAskUpstream(const RequestContext& ctx) {
  const Upstream* const upstream = ctx.broker().upstream();
  return upstream != nullptr && !upstream->client().IsUpstreamsClientId(ctx.client_id());
}

boost::asio::awaitable<void> AwaitUpstreamMetadata(RequestContext& ctx,
                                                   std::vector<PartitionPtr> copies) {
  UpstreamClient& client = ctx.broker().upstream()->client();
  const auto must_wait = [&] {
    std::erase_if(copies, [&](const PartitionPtr& copy) {
      return client.FindTopic(copy->tp.topic) != nullptr;
    });
    return !copies.empty() && !client.IsBackingOff(kAnyUpstreamBroker);
  };
  if (!must_wait()) co_return;
  const TimePoint deadline = Clock::System().Now() + kUpstreamLookupWait;
  const auto wakeup = std::make_shared<RequestWakeup>();
  const auto watch = ctx.broker().upstream()->proxy().WatchChanges(wakeup->Notifier());
  while (must_wait()) {
    if (!co_await wakeup->Wait(ctx, deadline)) break;
  }
}

boost::asio::awaitable<UpstreamOffsets> ListUpstreamOffsets(
    RequestContext& ctx, std::vector<UpstreamOffsetQuery> queries, std::int8_t isolation_level,
    std::chrono::seconds wait) {
  const TimePoint deadline = Clock::System().Now() + wait;
  std::vector<PartitionPtr> copies;
  for (const UpstreamOffsetQuery& query : queries) copies.push_back(query.partition);
  co_await AwaitUpstreamMetadata(ctx, std::move(copies));
  const auto wakeup = std::make_shared<RequestWakeup>();
  const auto results = ctx.broker().upstream()->proxy().lookups().ListOffsets(
      queries, isolation_level, wakeup->Notifier());
  co_await wakeup->Wait(ctx, deadline);
  co_return results->Take();
}

boost::asio::awaitable<UpstreamGroups> FetchUpstreamPositions(RequestContext& ctx,
                                                              std::set<std::string> groups,
                                                              PositionStability stability,
                                                              std::chrono::seconds wait) {
  const auto wakeup = std::make_shared<RequestWakeup>();
  const auto results = ctx.broker().upstream()->proxy().lookups().FetchPositions(
      groups, stability, ctx.broker().metadata().image(), wakeup->Notifier());
  co_await wakeup->Wait(ctx, Clock::System().Now() + wait);
  co_return results->Take();
}

CopyStatus RequestWholeCopy(const RequestContext& ctx, const Partition& copy) {
  if (IsUnlinkedCache(ctx.broker(), copy)) return StatusOfUnlinkedCache(ctx.broker(), copy);
  CopySource& copies = ctx.broker().upstream()->copies();
  const CopyStatus status = copies.StatusOf(copy);
  if (copy.config->link.IsMirror()) return status;
  if (status.is_partial) copies.NoteRead(copy, Offset(0), kReadUncommitted);
  copies.NoteRead(copy, copy.log->offsets().log_end, kReadUncommitted);
  return status;
}

}  // namespace gneiss::server

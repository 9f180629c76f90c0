// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/find_key.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "server/base/limits.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/key_indexer.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/replication/replica_set.h"
#include "server/upstream/unlinked_cache.h"

namespace gneiss::server {
namespace {

constexpr std::int64_t kFindKeyScanBytesMax = 16 << 20;
constexpr std::int32_t kFindKeyHistoryMax = 10'000;

ErrorCode FindKeyError(Errc code) {
  if (code == Errc::kWouldBlock) return ErrorCode::kUnstableOffsetCommit;
  return code == Errc::kResourceExhausted ? ErrorCode::kOffsetNotAvailable : ToKafka(code);
}

struct KeySearch {
  const RequestContext& ctx;
  const protocol::FindKeyRequest& request;
  const PartitionFinder& finder;
  engine::KeyIndex& index;
  engine::ScanBudget budget{kFindKeyScanBytesMax};
  std::set<std::int32_t> searched{};
  protocol::FindKeyResponse response{};

  ErrorCode SearchPartition(std::int32_t id) {
    if (!searched.insert(id).second) return ErrorCode::kInvalidRequest;
    const auto [partition, error] = finder.Find(request.topic_id, PartitionId(id));
    if (error != ErrorCode::kNone) return error;
    // A new leader's high watermark may still be below acknowledged records (KIP-207).
    if (partition->replicas != nullptr &&
        partition->log->offsets().high_watermark < partition->replicas->epoch_start()) {
      return ErrorCode::kLeaderNotAvailable;
    }
    if (request.limit > 0) return SearchHistory(*partition);
    const TopicLink& link = partition->config->link;
    const bool is_copy = (link.IsCopy() && ctx.broker().upstream() != nullptr) ||
                         IsUnlinkedCache(ctx.broker(), *partition);
    if (is_copy) {
      const CopyStatus status = RequestWholeCopy(ctx, *partition);
      if (status.is_denied && !link.IsMirror()) return ErrorCode::kTopicAuthorizationFailed;
      if (status.is_behind) return ErrorCode::kLeaderNotAvailable;
    }
    const auto found = index.Find(*partition->log, request.key.text(), budget);
    if (!found) return FindKeyError(found.error().code);
    if (is_copy && !*found) {
      const CopyStatus status = RequestWholeCopy(ctx, *partition);
      if (status.is_partial || status.is_behind) return ErrorCode::kLeaderNotAvailable;
    }
    if (*found) response.matches.push_back({id, (*found)->offset.value(), (*found)->timestamp});
    return ErrorCode::kNone;
  }

  ErrorCode SearchHistory(const Partition& partition) {
    if (request.limit > kFindKeyHistoryMax) return ErrorCode::kInvalidRequest;
    // The caller may have seen a promotion that this broker has not.
    if (!partition.config->events.has_conditions) return ErrorCode::kLeaderNotAvailable;
    engine::HistoryRange range{Offset(0), Offset(INT64_MAX),
                               static_cast<std::size_t>(request.limit), request.is_backward};
    (range.is_backward ? range.to : range.from) = Offset(request.start_offset);
    const auto found = index.History(*partition.log, request.key.text(), range, budget);
    if (!found) return FindKeyError(found.error().code);
    for (const Offset offset : *found)
      response.matches.push_back({partition.tp.partition.value(), offset.value(), kNoTimestamp});
    return ErrorCode::kNone;
  }

  int NextLogDir() const {
    if (searched.size() == request.partitions.size()) return 0;
    const auto found =
        finder.Find(request.topic_id, PartitionId(request.partitions[searched.size()]));
    return found.partition != nullptr ? found.partition->log->log_dir_index() : 0;
  }

  // One turn on a thread of NextLogDir. True: the response is complete.
  bool Continue() {
    const TimePoint stop = Clock::System().Now() + limits::kStorageTurn;
    const int dir = NextLogDir();
    while (response.error_code == 0 && searched.size() < request.partitions.size()) {
      if (Clock::System().Now() >= stop || NextLogDir() != dir) return false;
      response.error_code = ToWire(SearchPartition(request.partitions[searched.size()]));
    }
    return true;
  }
};

}  // namespace

boost::asio::awaitable<FindKeyHandler::Response> FindKeyHandler::Handle(RequestContext& ctx,
                                                                        Request request) {
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id, access, AclOperation::kRead);
  KeySearch search{ctx, request, finder, broker.key_indexer()->index()};
  for (bool is_complete = false; !is_complete;) {
    auto work = [&search] { return search.Continue(); };
    is_complete = co_await broker.queues()
                      .log_dir(search.NextLogDir())
                      .reads.Run(std::move(work), ClaimOf(ctx));
  }
  co_return std::move(search.response);
}

}  // namespace gneiss::server

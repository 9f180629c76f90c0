// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/share_fetch.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/base/limits.h"
#include "server/handlers/common/share_request.h"
#include "server/net/counters/loop_metrics.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/net/dispatch/claim.h"
#include "server/net/dispatch/memory_turn.h"
#include "server/net/dispatch/request_wakeup.h"
#include "server/replica/fetch/fetch_memory_budget.h"
#include "server/share/share_fetch_pass.h"
#include "server/share/share_partition_manager.h"

namespace gneiss::server {
namespace {

using protocol::ShareFetchRequest;
using ShareFetchItems = std::vector<ShareFetchItem>;

constexpr std::int8_t kBatchOptimizedMode = 0;
constexpr std::int8_t kRecordLimitMode = 1;
constexpr std::chrono::milliseconds kShareLowMemoryThrottle{200};
// A member reads its other partitions while a disk has not responded for so long.
constexpr std::chrono::seconds kSkippedDiskStall{2};

bool IsValidShareFetch(const ShareFetchRequest& request) {
  const bool asks_for_records = request.max_wait_ms != 0 || request.min_bytes != 0 ||
                                request.max_bytes != 0 || request.max_records != 0;
  if (request.is_renew_ack && asks_for_records) return false;
  return request.share_acquire_mode == kBatchOptimizedMode ||
         request.share_acquire_mode == kRecordLimitMode;
}

ErrorCode BeginShareFetch(ShareRequest& share, ShareFetchRequest& request) {
  const ErrorCode error = share.Identify(request.group_id, request.member_id);
  if (error != ErrorCode::kNone) return error;
  if (!IsValidShareFetch(request)) return ErrorCode::kInvalidRequest;
  ShareSessionUpdate update{.epoch = request.share_session_epoch,
                            .added = share.TakeAcknowledgements(request.topics)};
  if (update.epoch == kInitialShareEpoch && share.has_acknowledgements()) {
    return ErrorCode::kInvalidRequest;
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t index : topic.partitions) {
      update.forgotten.push_back({topic.topic_id, PartitionId(index)});
    }
  }
  return share.UpdateSession(std::move(update));
}

ShareFetchLimits ShareLimitsOf(const RequestContext& ctx, const ShareFetchRequest& request,
                               std::string_view member) {
  const double allowed = std::min({ctx.broker().quotas().BurstMax(QuotaKind::kFetch, PayerOf(ctx)),
                                   static_cast<double>(ctx.broker().config().fetch_max_bytes),
                                   static_cast<double>(limits::kFetchBytesOnLoopMax)});
  const auto bytes_max = std::clamp(request.max_bytes, 0, std::max(1, static_cast<int>(allowed)));
  return {.acquire = {.member = member,
                      .max_records = request.max_records,
                      .batch_size = request.batch_size,
                      .record_limit = request.share_acquire_mode == kRecordLimitMode},
          .bytes_min = static_cast<std::size_t>(std::clamp(request.min_bytes, 0, bytes_max)),
          .bytes_max = static_cast<std::size_t>(bytes_max),
          .account = ctx.connection().response_account.get()};
}

// The partitions of the session. The first is chosen by a hash of the epoch: ShareAcknowledge
// takes epochs too, so a plain rotation could skip the same partitions every time.
ShareFetchItems LookUpShareItems(RequestContext& ctx, const ShareRequest& share,
                                 std::int32_t epoch) {
  constexpr std::uint32_t kGoldenRatio = 0x9e3779b9;
  const std::vector<ShareTopicPartition>& ids = share.session_partitions();
  const std::uint32_t fraction = static_cast<std::uint32_t>(epoch) * kGoldenRatio;
  const std::size_t first = (fraction * ids.size()) >> 32U;
  ShareFetchItems items(ids.size());
  std::vector<PartitionPtr> partitions;
  partitions.reserve(ids.size());
  for (std::size_t i = 0; i < ids.size(); ++i) {
    ShareFetchItem& item = items[i];
    item.id = ids[(first + i) % ids.size()];
    const PartitionLookup found = share.Find(item.id);
    item.result.error = found.error;
    partitions.push_back(found.partition);
  }
  SharePartitionManager& manager = ctx.broker().share_partitions();
  std::vector<SharePartitionLeaderPtr> current = manager.FindCurrent(share.key().group, partitions);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (partitions[i] == nullptr) continue;
    ShareFetchItem& item = items[i];
    item.leader = current[i] != nullptr ? std::move(current[i])
                                        : manager.FindOrLoad(share.key().group, partitions[i]);
    if (item.leader == nullptr) item.result.error = ErrorCode::kNotLeaderOrFollower;
  }
  return items;
}

// Errors that a metadata refresh does not cure wait like an empty partition, or clients would spin.
bool EndsShareWait(const ShareFetchItem& item) {
  const ErrorCode error = item.result.error;
  return !item.result.acquired.empty() || error == ErrorCode::kNotLeaderOrFollower ||
         (error != ErrorCode::kNone && item.leader != nullptr && !item.result.is_denied_upstream);
}

// A client that fetches ahead sends its acknowledgements only after this fetch, which may be
// waiting for just those. So a member that blocks a key waits only as long as it has held the
// record. Returns when to look again: a record that it holds may get a successor meanwhile.
TimePoint ShortenWaitOfKeyHolder(const ShareFetchItems& items, std::string_view member,
                                 TimePoint now, TimePoint& deadline) {
  constexpr TimePoint::duration kWaitMin = std::chrono::milliseconds(10);
  TimePoint next = deadline;
  for (const ShareFetchItem& item : items) {
    const auto held = item.leader != nullptr ? item.leader->KeysHeldBy(member) : std::nullopt;
    if (!held) continue;
    const TimePoint end = now + std::max(now - held->since, kWaitMin);
    next = std::min(next, end);
    if (held->is_blocking) deadline = std::min(deadline, end);
  }
  return next;
}

boost::asio::awaitable<void> AcquireShareRecords(RequestContext& ctx, ShareRequest& share,
                                                 ShareFetchItems& items, ShareFetchLimits bounds,
                                                 TimePoint deadline) {
  if (bounds.acquire.max_records <= 0 || bounds.bytes_max == 0) co_return;
  const auto is_readable = [](const ShareFetchItem& item) { return item.leader != nullptr; };
  if (std::ranges::none_of(items, is_readable)) co_return;
  std::shared_ptr<RequestWakeup> wakeup;
  std::optional<ParkedShareFetch> parked;
  MemoryTurn memory(ctx);
  while (!ctx.closed()) {
    if (memory.is_needed() && !co_await memory.Wait(deadline)) co_return;
    if (share.RefreshMetadata()) {  // a leader or an ACL may have changed during a wait
      if (!share.MayReadGroup()) co_return;
      for (ShareFetchItem& item : items) {
        if (item.leader != nullptr) item.result.error = share.Find(item.id).error;
      }
    }
    const bool is_last = ctx.broker().clock().Now() >= deadline;
    if (is_last) bounds.bytes_min = 0;
    ShareFetchPass pass(items, bounds);
    while (!pass.Run(engine::ReadTier::kMemory)) {
      WorkQueue& reads = ctx.broker().queues().log_dir(pass.next_log_dir()).reads;
      if (reads.Stall() >= kSkippedDiskStall) {
        pass.SkipNext();
        continue;
      }
      auto work = [&pass, &ctx] {
        const ThreadTime time(ctx);
        return pass.Run(engine::ReadTier::kAll);
      };
      co_await reads.Run(std::move(work), ClaimOf(ctx));
    }
    if (is_last || std::ranges::any_of(items, EndsShareWait)) co_return;
    if (memory.is_needed()) continue;
    if (wakeup == nullptr) {
      wakeup = std::make_shared<RequestWakeup>();
      parked.emplace(items, ShareWaiter{wakeup->Notifier(), bounds.bytes_min > 1});
    } else {
      // A fetch that skips aborted batches wakes itself, and would not let other requests run.
      co_await boost::asio::post(ctx.executor(), boost::asio::use_awaitable);
    }
    const TimePoint until =
        ShortenWaitOfKeyHolder(items, bounds.acquire.member, ctx.broker().clock().Now(), deadline);
    ctx.metrics().parked_fetches.Add();
    co_await wakeup->Wait(ctx, until);
    ctx.metrics().parked_fetches.Subtract(1);
  }
}

// The partitions of the response. A new session without any records is told of all.
std::map<ShareTopicPartition, ShareFetchResult> ShareResultsToSend(ShareFetchItems& items,
                                                                   std::int32_t epoch) {
  const auto has_records = [](const ShareFetchItem& item) { return !item.result.acquired.empty(); };
  const bool sends_all = epoch == kInitialShareEpoch && std::ranges::none_of(items, has_records);
  std::map<ShareTopicPartition, ShareFetchResult> results;
  for (ShareFetchItem& item : items) {
    if (sends_all || has_records(item) || item.result.error != ErrorCode::kNone) {
      results.emplace(item.id, std::move(item.result));
    }
  }
  return results;
}

}  // namespace

boost::asio::awaitable<ShareFetchHandler::Response> ShareFetchHandler::Handle(RequestContext& ctx,
                                                                              Request request) {
  Response response;
  ShareRequest share(ctx);
  const ErrorCode error = BeginShareFetch(share, request);
  response.error_code = ToWire(error);
  if (error != ErrorCode::kNone) co_return response;

  const TimePoint deadline =
      ctx.broker().clock().Now() + std::chrono::milliseconds(request.max_wait_ms);
  ShareAcknowledgeResults acknowledged = co_await share.Acknowledge(request.is_renew_ack);
  const std::int32_t epoch = request.share_session_epoch;
  const bool fetches = epoch != kFinalShareEpoch && !request.is_renew_ack;
  const FetchMemoryBudget::Share memory(ctx.broker().fetch_memory(),
                                        fetches ? share.session_partitions().size() : 0);
  const bool may_park = memory.grant() == FetchMemoryBudget::Grant::kWhole;
  if (!may_park) ctx.Pause(kShareLowMemoryThrottle);
  ShareFetchItems items;
  if (fetches && memory.grant() != FetchMemoryBudget::Grant::kNone) {
    items = LookUpShareItems(ctx, share, epoch);
    const ShareFetchLimits bounds = ShareLimitsOf(ctx, request, share.key().member);
    co_await AcquireShareRecords(ctx, share, items, bounds, may_park ? deadline : TimePoint());
  }

  auto results = ShareResultsToSend(items, epoch);
  for (const auto& [id, result] : acknowledged) results.try_emplace(id);
  std::size_t bytes = 0;
  for (auto& [id, result] : results) {
    auto& partition = share.AddPartition(response, id, result.error);
    if (const auto found = acknowledged.find(id); found != acknowledged.end()) {
      partition.acknowledge_error_code = ToWire(found->second.error);
      partition.acknowledge_error_message = std::move(found->second.message);
    }
    for (const AcquiredRange& range : result.acquired) {
      partition.acquired_records.push_back({range.first, range.last, range.delivery_count});
    }
    bytes += result.records.size();
    partition.records = std::move(result.records);
  }
  response.acquisition_lock_timeout_ms = share.LockTimeoutMs();
  // Acquired records are sent even beyond the quota: withholding them would use up a delivery.
  Charge(ctx, QuotaKind::kFetch, static_cast<double>(bytes));
  co_return response;
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/disk_fetch.h"

#include <chrono>
#include <memory>
#include <utility>

#include <boost/asio/steady_timer.hpp>

#include "server/base/limits.h"
#include "server/net/dispatch/claim.h"
#include "server/net/dispatch/request_wakeup.h"

namespace gneiss::server {
namespace {

void ExpireRegularly(const asio::any_io_executor& loop, std::weak_ptr<ColdReads> reads) {
  const auto timer = std::make_shared<asio::steady_timer>(loop, std::chrono::seconds(1));
  timer->async_wait([timer, weak = std::move(reads)](boost::system::error_code) {
    const std::shared_ptr<ColdReads> alive = weak.lock();
    if (alive != nullptr && alive->Expire(Clock::System().Now()))
      ExpireRegularly(timer->get_executor(), weak);
  });
}

ColdReads::Terms ColdTermsOf(const RequestContext& ctx, const FetchLimits& fetch) {
  const bool is_follower = fetch.follower >= BrokerId(0);
  auto submit = [&queues = ctx.server().queues(), claim = ClaimOf(ctx), is_follower](int index,
                                                                                     auto run) {
    const WorkQueues::LogDir& dir = queues.log_dir(index);
    (is_follower ? dir.replica_reads : dir.reads).Submit({claim, std::move(run)});
  };
  ColdReads::Terms terms{
      .patience = is_follower ? limits::kFollowerDiskPatience : limits::kConsumerDiskPatience,
      .submit = std::move(submit)};
  // Without a connection there is no next fetch that could take the results.
  if (ctx.connection().presence == nullptr) terms.patience = std::chrono::days(1);
  if (fetch.account != nullptr) terms.account = fetch.account->shared_from_this();
  return terms;
}

}  // namespace

asio::awaitable<void> FinishFromDisks(RequestContext& ctx, FetchPass& pass) {
  std::shared_ptr<ColdReads>& reads = ctx.mutable_connection().cold_reads;
  if (reads == nullptr) reads = std::make_shared<ColdReads>();
  pass.TakeFrom(reads.get());
  ColdReads::Terms terms = ColdTermsOf(ctx, pass.limits());
  const TimePoint deadline = Clock::System().Now() + terms.patience;
  BulkQueue* const bulk = BulkQueueOfFetch(ctx);
  do {
    terms.bytes_max = pass.bytes_left();
    bool is_read = reads->Start(pass.Missing(), terms);
    const auto wakeup = std::make_shared<RequestWakeup>();
    // GCC 16.2 crashes on a temporary with a destructor to the left of "&& co_await".
    const bool is_pending = reads->WatchAwaited(wakeup->Notifier());
    if (is_pending && !co_await wakeup->Wait(ctx, deadline)) is_read = false;
    if (reads->was_dropped()) throw WorkDropped();
    if (!is_read || Clock::System().Now() >= deadline) {
      reads->StopAwaiting();
      pass.SkipMissing();
    }
    if (bulk != nullptr && bulk->is_busy() && !co_await bulk->Wait(ClaimOf(ctx)))
      throw WorkDropped();
  } while (RunCharged(pass, bulk) == FetchPass::Progress::kNeedsThread);
  ctx.AddThreadTime(reads->TakeThreadTime());
  if (reads->ClaimExpiry()) ExpireRegularly(ctx.executor(), reads);
}

BulkQueue* BulkQueueOfFetch(const RequestContext& ctx) {
  const ConnectionInfo& connection = ctx.connection();
  return connection.is_replica || connection.fetches_little ? nullptr
                                                            : &BulkQueue::Of(ctx.executor());
}

FetchPass::Progress RunCharged(FetchPass& pass, BulkQueue* bulk) {
  if (bulk == nullptr) return pass.Run();
  if (bulk->is_crowded()) pass.LimitBytesOnLoop(limits::kBytesPerLoopTurn);
  const TimePoint began = Clock::System().Now();
  const FetchPass::Progress progress = pass.Run();
  bulk->ChargeSince(began);
  return progress;
}

}  // namespace gneiss::server

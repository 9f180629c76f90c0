// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/follower_read.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "protocol/base/clock.h"
#include "server/base/limits.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/fetch/disk_fetch.h"
#include "server/replica/fetch/feed_wait.h"
#include "server/replica/fetch/fetch_session_cache.h"
#include "server/replica/partitions/rack_selector.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using News = ReplicaFeed::News;

// A new high watermark waits so long for records to go with. Longer than the 5 ms of a producer's
// linger.ms, or each Produce would cost two round trips. Consumers of followers do not wait for
// that.
constexpr std::chrono::milliseconds kWatermarkDelay{20}, kWatermarkDelayForConsumers{5};
// Only a new request lets a follower join the ISR, so one that is about to be unfenced asks often.
constexpr std::chrono::milliseconds kFencedFollowerWaitMax{50};

// For whom a look is, and whether it is the first of its request, which tells how far that is.
struct Looker {
  const ReplicaSet::Fetcher& replica;
  bool tells_progress = true;
};

asio::awaitable<FollowerRead> LookAtDue(RequestContext& ctx, std::vector<FetchTarget> due,
                                        std::size_t bytes_max, Looker looker) {
  const Broker& broker = ctx.broker();
  FollowerRead look{.finder = PartitionFinder(broker.partitions(), broker.metadata().image(),
                                              broker.config().node_id),
                    .targets = std::move(due),
                    .items = {},
                    .answers = {}};
  look.items.reserve(look.targets.size());
  for (const FetchTarget& target : look.targets) {
    PartitionLookup found = look.finder.Find(target.topic->id, target.partition);
    look.items.push_back({&target, std::move(found.partition), found.error});
  }
  FetchPass pass(look.items, {.bound = FetchBound::kLogEnd,
                              .bytes_max = bytes_max,
                              .replica = looker.tells_progress ? &looker.replica : nullptr,
                              .follower = looker.replica.id});
  pass.TakeFrom(ctx.connection().cold_reads.get());
  if (pass.Run() == FetchPass::Progress::kNeedsThread) co_await FinishFromDisks(ctx, pass);
  look.answers = pass.TakeAnswers();
  for (FetchedPartition& answer : look.answers) {
    if (answer.awaits_disk) answer.pause = limits::kDiskWaitPollInterval;  // so it stays due
  }
  co_return look;
}

// The feed that the request goes on with, or a new one. Null: it is not known.
std::shared_ptr<ReplicaFeed> FeedFor(ReplicaFeeds& feeds, const FollowerRequest& request) {
  const bool is_full =
      request.session_epoch == kInitialFetchEpoch || request.session_epoch == kFinalFetchEpoch;
  if (!is_full) return feeds.Find(request.replica, request.session_id);
  // A full request ends the session that it names.
  feeds.Close(request.replica, request.session_id);
  return std::make_shared<ReplicaFeed>(request.replica);
}

// Any client may call itself a broker, by any number, and is refused everything then.
bool MayBeReplica(const FollowerRequest& request, const FollowerRead& look) {
  const auto is_refused = [](const FetchedPartition& answer) {
    return answer.error != ErrorCode::kNone;
  };
  // After a wait there may be nothing to look at, and no error either.
  return !request.wanted.empty() &&
         (look.answers.empty() || !std::ranges::all_of(look.answers, is_refused));
}

// The session's id as the answer tells it. A new feed gets one.
std::int32_t IdToTell(ReplicaFeeds& feeds, const FollowerRequest& request,
                      const std::shared_ptr<ReplicaFeed>& feed, const FollowerRead& look) {
  if (request.session_epoch == kInitialFetchEpoch) {
    return MayBeReplica(request, look) ? feeds.Add(feed) : kNoFetchSession;
  }
  return request.session_epoch == kFinalFetchEpoch ? kNoFetchSession : request.session_id;
}

struct ReplicaTerms {
  ReplicaSet::Fetcher replica;
  std::size_t bytes_max = 0;
  TimePoint deadline;
};

// When a partition that has to pause may go on.
std::chrono::nanoseconds ShortestPause(const FollowerRead& look) {
  auto shortest = std::chrono::nanoseconds::max();
  for (const FetchedPartition& answer : look.answers) {
    if (answer.pause.count() == 0) continue;
    shortest = std::min<std::chrono::nanoseconds>(shortest, answer.pause);
  }
  return shortest;
}

// Whether the follower has records that are about to be committed.
bool ExpectsWatermark(const FollowerRead& look) {
  for (std::size_t i = 0; i < look.targets.size(); ++i) {
    const FetchTarget& target = look.targets[i];
    if (target.known_watermark != kAnyWatermark &&
        look.answers[i].high_watermark < target.fetch_offset)
      return true;
  }
  return false;
}

// What the last look has found is to be told.
asio::awaitable<FollowerRead> AwaitNews(RequestContext& ctx, ReplicaFeed& feed,
                                        ReplicaFeed::Turn turn, ReplicaTerms terms) {
  const Clock& clock = ctx.broker().clock();
  std::optional<FollowerRead> look =
      co_await LookAtDue(ctx, feed.Due(turn), terms.bytes_max, {.replica = terms.replica});
  const bool has_consumers = SelectsReplicasByRack(ctx.broker().config());
  auto interest = ReplicaFeed::Interest::kAll;
  while (true) {
    const News news = feed.Judge(turn, look->items, look->answers);
    const TimePoint now = clock.Now();
    const bool is_over = now >= terms.deadline || ctx.closed();
    if (news == News::kNow || news == News::kTurnIsOver || is_over) break;
    if (news == News::kWatermark || (!has_consumers && ExpectsWatermark(*look))) {
      terms.deadline = std::min(
          terms.deadline, now + (has_consumers ? kWatermarkDelayForConsumers : kWatermarkDelay));
      interest = ReplicaFeed::Interest::kRecords;
    }
    const auto time =
        std::min<std::chrono::nanoseconds>(terms.deadline - now, ShortestPause(*look));
    if (std::ranges::any_of(look->answers, &FetchedPartition::awaits_disk))
      ctx.connection().cold_reads->WatchNews(feed.Waker());
    look.reset();  // parked, nothing is pinned
    co_await WaitForNews(ctx, feed, turn, time, interest);
    look = co_await LookAtDue(ctx, feed.Due(turn), terms.bytes_max,
                              {.replica = terms.replica, .tells_progress = false});
  }
  static_cast<void>(ctx.TakeThreadTime());  // followers do not pay
  co_return std::move(*look);
}

}  // namespace

asio::awaitable<std::expected<FollowerReadResult, ErrorCode>> ReadForFollower(
    RequestContext& ctx, FollowerRequest request) {
  ctx.mutable_connection().is_replica = true;
  const TimePoint now = ctx.broker().clock().Now();
  ReplicaFeeds& feeds = ctx.broker().fetch_sessions().replica_feeds();
  const std::shared_ptr<ReplicaFeed> feed = FeedFor(feeds, request);
  if (feed == nullptr) co_return std::unexpected(ErrorCode::kFetchSessionIdNotFound);
  const ReplicaSet::Fetcher replica =
      FetcherIn(*ctx.broker().metadata().image(), request.replica, request.replica_epoch);
  const bool is_fenced = replica.registered_epoch != kNoBrokerEpoch && !replica.may_join;
  feed->SetFenced(is_fenced);
  const std::optional<ReplicaFeed::Turn> turn =
      feed->Begin(request.session_epoch, request.wanted, request.forgotten, now, request.last);
  if (!turn) co_return std::unexpected(ErrorCode::kInvalidFetchSessionEpoch);

  std::chrono::milliseconds wait(std::max(0, request.max_wait_ms));
  if (is_fenced) wait = std::min(wait, kFencedFollowerWaitMax);
  FollowerRead look =
      co_await AwaitNews(ctx, *feed, *turn,
                         {.replica = replica,
                          .bytes_max = static_cast<std::size_t>(std::max(0, request.max_bytes)),
                          .deadline = now + wait});

  std::optional<std::vector<bool>> must_send = feed->Tell(*turn, look.answers);
  if (!must_send) co_return std::unexpected(ErrorCode::kInvalidFetchSessionEpoch);
  co_return FollowerReadResult{.session_id = IdToTell(feeds, request, feed, look),
                               .look = std::move(look),
                               .must_send = *std::move(must_send)};
}

}  // namespace gneiss::server

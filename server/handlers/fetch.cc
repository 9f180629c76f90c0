// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/fetch.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/isolation_level.h"
#include "server/base/limits.h"
#include "server/base/loops/bulk_queue.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/handlers/common/confirm_metadata.h"
#include "server/handlers/fetch_upstream.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/net/dispatch/claim.h"
#include "server/net/dispatch/memory_turn.h"
#include "server/replica/fetch/disk_fetch.h"
#include "server/replica/fetch/fetch_memory_budget.h"
#include "server/replica/fetch/fetch_messages.h"
#include "server/replica/fetch/fetch_pass.h"
#include "server/replica/fetch/fetch_session_cache.h"
#include "server/replica/fetch/fetch_waiter.h"
#include "server/replica/fetch/follower_fetch.h"
#include "server/replica/health/replica_plan.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/partitions/rack_selector.h"
#include "server/replica/replication/replica_set.h"

// One request:
//
//  1. The fetch session adds what the client did not repeat: it names only partitions that have
//     changed. If memory has no room for so many partitions, the client gets nothing now.
//     It leaves out idle partitions, as long as others have records (FetchSession).
//  2. Gather reads what is in memory at once, and only what lies on the disk on a thread
//     of its log directory. It does not wait long for a slow one if other partitions have records.
//  3. If that is less than the client wants, the answer waits for more until its time is over, or
//     until another broker leads one of the partitions. What was read is let go of meanwhile, so
//     that a parked fetch keeps no file alive, and is read again afterwards.
//  4. MustPause charges the client's quotas. Beyond them it gets nothing now and asks again
//     later.
//  5. The session tells for which partitions there is news, and only these are sent.
//
// Followers are answered by server/replica/fetch/follower_fetch.cc.

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::FetchRequest;

constexpr std::int32_t kDebuggingReplica = -2;
constexpr std::int16_t kFirstFetchFromFollower = 11;
constexpr std::chrono::milliseconds kNoRoomWait{500};  // what clients wait for records by default
constexpr std::chrono::milliseconds kTurnPause{200};

// What a fetch asks for besides its partitions.
struct Terms {
  ErrorCode refusal = ErrorCode::kNone;  // of the fetch as a whole: each partition answers it
  FetchLimits limits;
  std::size_t bytes_min = 0;
  TimePoint deadline;
  bool knows_followers = false;  // by its version (KIP-392)
  bool has_rack = false;
  std::string rack;  // of the consumer, if it is to be sent to a replica nearby
};

// Tools such as kafka-replica-verification read all that a replica has, committed or not.
bool IsOfTool(const FetchRequest& request) {
  return std::min(request.replica_id, request.replica_state.replica_id) == kDebuggingReplica;
}

// What is wrong with a fetch as a whole; every partition is answered with it.
ErrorCode CheckRequest(const FetchRequest& request) {
  const bool known =
      request.isolation_level == kReadUncommitted || request.isolation_level == kReadCommitted;
  return known ? ErrorCode::kNone : ErrorCode::kUnknownServerError;
}

FetchBound BoundOf(const FetchRequest& request) {
  if (IsOfTool(request)) return FetchBound::kLogEnd;
  return request.isolation_level == kReadCommitted ? FetchBound::kLastStableOffset
                                                   : FetchBound::kHighWatermark;
}

// The rack of a consumer that is to be sent to a replica nearby.
std::string RackOf(const BrokerConfig& config, const FetchRequest& request) {
  if (request.rack_id.empty()) return {};
  return SelectsReplicasByRack(config) ? request.rack_id : std::string();
}

Terms ReadTerms(const RequestContext& ctx, const FetchRequest& request) {
  // More than the quota allows at once would have to wait for ever.
  const double quota = ctx.broker().quotas().BurstMax(QuotaKind::kFetch, PayerOf(ctx));
  const auto bytes_max = static_cast<std::int32_t>(std::clamp<double>(
      request.max_bytes, 0, std::min<double>(quota, ctx.broker().config().fetch_max_bytes)));
  const std::int32_t bytes_min = std::clamp(request.min_bytes, 0, bytes_max);
  const std::chrono::milliseconds wait(std::max(0, request.max_wait_ms));
  return {.refusal = CheckRequest(request),
          .limits = {.bound = BoundOf(request),
                     .bytes_max = static_cast<std::size_t>(bytes_max),
                     .account = ctx.connection().response_account.get()},
          .bytes_min = static_cast<std::size_t>(bytes_min),
          .deadline = ctx.broker().clock().Now() + wait,
          .knows_followers = ctx.version() >= kFirstFetchFromFollower,
          .has_rack = !request.rack_id.empty(),
          .rack = RackOf(ctx.broker().config(), request)};
}

// One look at the partitions of a fetch. Each look has a metadata image of its own: topics come and
// go while a fetch is parked.
struct Look {
  PartitionFinder finder;
  std::vector<FetchItem> items;
  std::vector<FetchedPartition> answers;  // one per item
  bool has_copies = false;
  bool has_followers = false;
  bool leaves_out_records = false;
};

// A replica in the consumer's rack, if it has what he wants and this broker is elsewhere.
BrokerId ReplicaNear(const Partition& partition, const FetchTarget& target, const Terms& terms,
                     const Broker& broker, const PartitionFinder& finder) {
  constexpr BrokerId kHere{-1};
  if (partition.replicas == nullptr || broker.config().rack == terms.rack) return kHere;
  // Only a fetch at its leader starts a cache.
  if (partition.config->link.mode == UpstreamMode::kCache) return kHere;
  const MetadataImage& image = finder.image();
  for (const BrokerId id : partition.replicas->HoldersOf(target.fetch_offset)) {
    const auto found = image.brokers().find(id);
    if (found != image.brokers().end() && found->second.rack == terms.rack) return id;
  }
  return kHere;
}

// A consumer without a rack was not sent here, and would stay with a replica that has stopped
// fetching. Only a fetch at its leader starts a cache.
bool MayReadFollower(const Partition& replica, const PartitionImage& image, BrokerId self,
                     const Terms& terms) {
  if (terms.limits.bound == FetchBound::kLogEnd) return true;  // a tool
  return terms.knows_followers &&
         (terms.has_rack || (image.IsInSync(self) && !replica.config->link.IsCopy())) &&
         PlanForReplica(replica.log->health(), image, self, *replica.config).serves_as_follower;
}

// What a partition that another broker leads is answered with. As in Kafka a wrong leader epoch is
// told first.
PartitionLookup LookAtFollowed(const Broker& broker, const PartitionFinder& finder,
                               const FetchTarget& target, const Terms& terms) {
  const MetadataImage& image = finder.image();
  const std::shared_ptr<const TopicImage> topic = target.topic->name.empty()
                                                      ? image.FindTopic(target.topic->id)
                                                      : image.FindTopic(target.topic->name);
  const auto index = static_cast<std::size_t>(target.partition.value());
  if (topic == nullptr || index >= topic->partitions.size())
    return {nullptr, ErrorCode::kNotLeaderOrFollower};
  PartitionPtr replica = finder.Replica(topic->name, target.partition);
  if (replica == nullptr || replica->topic_id != topic->id)
    return {nullptr, ErrorCode::kNotLeaderOrFollower};
  if (MayReadFollower(*replica, topic->partitions[index], broker.config().node_id, terms))
    return {std::move(replica)};
  const LeaderEpoch asked = std::max(target.current_leader_epoch, kNoLeaderEpoch);
  const ErrorCode wrong = CheckLeaderEpoch(*replica, asked);
  return {nullptr, wrong == ErrorCode::kNone ? ErrorCode::kNotLeaderOrFollower : wrong};
}

Look LookUp(const Broker& broker, const Access& access, const FetchScope& scope,
            const Terms& terms) {
  const bool may_be_stale = broker.metadata().MayBeStale();
  Look look{.finder = PartitionFinder(broker.partitions(), broker.metadata().image(),
                                      broker.config().node_id, access, AclOperation::kRead),
            .items = {},
            .answers = {}};
  look.items.reserve(scope.targets.size());
  for (const FetchTarget& target : scope.targets) {
    PartitionLookup found = scope.naming == TopicNaming::kById
                                ? look.finder.Find(target.topic->id, target.partition)
                                : look.finder.Find(target.topic->name, target.partition);
    if (found.error == ErrorCode::kNotLeaderOrFollower) {
      found = LookAtFollowed(broker, look.finder, target, terms);
      look.has_followers = true;
    }
    if (found.partition != nullptr && terms.refusal != ErrorCode::kNone)
      found = {nullptr, terms.refusal};
    FetchItem& item = look.items.emplace_back(&target, std::move(found.partition), found.error);
    look.has_copies = look.has_copies || CopyFetch::IsCopy(item);
    item.may_be_stale =
        may_be_stale && item.partition != nullptr && item.partition->is_replicated();
    if (terms.rack.empty() || item.partition == nullptr) continue;
    item.preferred_replica = ReplicaNear(*item.partition, target, terms, broker, look.finder);
  }
  return look;
}

// Watches every log that was read. False when there is none: nothing can come.
bool WatchAll(const Look& look, FetchBound bound, FetchWaiter& waiter) {
  bool any = false;
  for (std::size_t i = 0; i < look.items.size(); ++i) {
    if (look.items[i].partition == nullptr) continue;
    any = true;
    if (look.items[i].error != ErrorCode::kNone) continue;  // a cache whose log was not read
    const FetchedPartition& answer = look.answers[i];
    if (answer.error == ErrorCode::kNotLeaderOrFollower) continue;  // the metadata may be stale
    if (answer.awaits_disk) continue;
    if (answer.awaits_download) {
      waiter.WatchRemote(*look.items[i].partition->log, look.items[i].target->fetch_offset);
      continue;
    }
    const bool is_committed = bound == FetchBound::kLastStableOffset;
    waiter.Watch(look.items[i].partition->log, answer.high_watermark,
                 is_committed ? std::optional(answer.last_stable_offset) : std::nullopt);
  }
  return any;
}

// Whether partitions that other brokers may come to lead are as they were when they were looked up.
// A log calls those who wait when that happens, but not who has begun to wait only afterwards.
bool IsOfNow(const Look& look) {
  return std::ranges::all_of(look.items, [&](const FetchItem& item) {
    if (item.partition == nullptr || item.partition->replicas == nullptr) return true;
    const TopicPartition& tp = item.partition->tp;
    return look.finder.Led(tp.topic, tp.partition) == item.partition;
  });
}

std::chrono::milliseconds RemoteFetchWait(const Broker& broker) {
  return std::chrono::milliseconds(ConfigInteger(BrokerSettingInForce(
      broker.config(), *broker.metadata().image(), "remote.fetch.max.wait.ms")));
}

// When a fetch that has found nothing but unread records gives up, so that its consumer can ask for
// other partitions. Java's, which have sessions, leave out all whose records they still process.
TimePoint DiskDeadline(const RequestContext& ctx, const FetchScope& scope) {
  constexpr std::chrono::milliseconds kWithoutSession{5000};
  return ctx.received_at() + (scope.session_id == kNoFetchSession ? kWithoutSession : kNoRoomWait);
}

bool ResetsConsumerAhead(const Look& look) {
  for (std::size_t i = 0; i < look.items.size(); ++i) {
    const FetchItem& item = look.items[i];
    if (look.answers[i].error == ErrorCode::kOffsetOutOfRange && item.partition != nullptr &&
        item.partition->is_replicated() &&
        item.target->fetch_offset >= item.partition->log->offsets().log_start)
      return true;
  }
  return false;
}

bool HasRecords(const Look& look) {
  return std::ranges::any_of(look.answers,
                             [](const auto& answer) { return answer.view.bytes > 0; });
}

// The logs that a session is to watch in place of reading them. That pays only while records flow
// and any of them completes a fetch. Beside a backlog, a partition has to keep its place in the
// order, or its next record would wait for all the others' turns.
std::vector<std::shared_ptr<engine::PartitionLog>> IdleLogsOf(const Look& look,
                                                              const FetchScope& scope,
                                                              const Terms& terms) {
  if (scope.kind != FetchScope::Kind::kIncremental ||
      scope.size() < FetchSessionCache::kLargeSession || terms.bytes_min > 1 ||
      terms.limits.bound == FetchBound::kLogEnd || look.has_copies || !HasRecords(look) ||
      look.leaves_out_records)
    return {};
  std::vector<std::shared_ptr<engine::PartitionLog>> logs(look.items.size());
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const FetchItem& item = look.items[i];
    const FetchedPartition& answer = look.answers[i];
    const bool is_at_end = answer.error == ErrorCode::kNone && !answer.diverging_epoch &&
                           !answer.awaits_disk && answer.preferred_replica < BrokerId(0) &&
                           answer.high_watermark == item.target->fetch_offset;
    if (is_at_end && (item.partition->leads || terms.has_rack)) logs[i] = item.partition->log;
  }
  return logs;
}

// Images share their ACLs until those change. Should an address recur, a revoked permission is
// reported later, but no record is served.
FetchScope BeginInSession(const RequestContext& ctx, const FetchRequest& request) {
  Broker& broker = ctx.broker();
  FetchSessionRequest session = ReadFetchSession(request, ctx.version());
  if (session.session_id != kNoFetchSession) {
    session.generation = broker.partitions().version() +
                         reinterpret_cast<std::uintptr_t>(&broker.metadata().image()->acls());
  }
  return broker.fetch_sessions().Begin(std::move(session));
}

// IdleTargets brings a session's idle partitions into one request when they are needed.
class IdleTargets {
 public:
  IdleTargets(Broker& broker, FetchScope& scope) : broker_(broker), scope_(scope) {}

  bool any() const { return scope_.idle.count > 0; }

  // Before each look.
  void Activate(bool needs_all) {
    using enum FetchSessionCache::Activation;
    needs_all = needs_all || repeats_ > kRepeatsMax;
    were_active_ = std::ssize(scope_.targets);
    if (any() && (needs_all || !scope_.idle.notices->empty()))
      broker_.fetch_sessions().Activate(scope_, needs_all ? kAll : kNoticed);
  }

  // True: look again. The pass has fixed its last stable offsets, and might lack a partition of a
  // transaction that has ended by then.
  bool MayMissTransaction(const FetchPass& pass) {
    if (!any() || pass.limits().bound != FetchBound::kLastStableOffset ||
        scope_.idle.notices->empty())
      return false;
    ++repeats_;
    return true;
  }

  // A partition that was deleted while it was idle ends the wait, as a watched one does.
  bool WasOneLost(const Look& look) const {
    return std::ranges::count(look.items | std::views::drop(were_active_), nullptr,
                              &FetchItem::partition) > 0;
  }

  void Watch(const FetchWaiter& waiter) const {
    if (any()) scope_.idle.notices->Watch(waiter.Waker());
  }

 private:
  static constexpr int kRepeatsMax = 2;

  Broker& broker_;
  FetchScope& scope_;
  std::ptrdiff_t were_active_ = 0;
  int repeats_ = 0;
};

// Reads until there is enough, or something that cannot wait, or the time is over.
// `access` is renewed after a wait, whose length the client chooses: READ may have been revoked.
asio::awaitable<Look> Gather(RequestContext& ctx, std::optional<Access>& access, Terms terms,
                             FetchScope& scope) {
  bool last = false, is_confirmed = false;
  std::optional<CopyFetch> copies;
  std::optional<TimePoint> remote_deadline;
  MemoryTurn memory(ctx);
  IdleTargets idle(ctx.broker(), scope);
  BulkQueue* const bulk = BulkQueueOfFetch(ctx);
  while (true) {
    if (bulk != nullptr && bulk->is_busy() && !co_await bulk->Wait(ClaimOf(ctx)))
      throw WorkDropped();
    if (memory.is_needed()) memory.Enqueue([] {});
    idle.Activate(last || terms.bytes_min > 1);
    Look look = LookUp(ctx.broker(), *access, scope, terms);
    // A consumer that waits at the leader is told when another broker takes over.
    if (!look.has_followers && !terms.has_rack) terms.knows_followers = false;
    if (look.has_copies && !copies) copies.emplace(ctx, terms.limits);
    if (copies) co_await copies->Prepare(look.items);
    FetchPass pass(look.items, terms.limits);
    if (idle.MayMissTransaction(pass)) continue;
    pass.TakeFrom(ctx.connection().cold_reads.get());
    if (RunCharged(pass, bulk) == FetchPass::Progress::kNeedsThread)
      co_await FinishFromDisks(ctx, pass);
    look.answers = pass.TakeAnswers();
    look.leaves_out_records = pass.leaves_out_records();
    if (!is_confirmed && terms.limits.follower < BrokerId(0) && ResetsConsumerAhead(look)) {
      is_confirmed = true;
      look.answers.clear();
      co_await ConfirmMetadata(ctx);
      if (!access->has_all()) access.emplace(AccessOf(ctx));
      continue;
    }
    if (copies) last |= co_await copies->ReadMisses(look.items, look.answers);
    // Whatever the client's limits are, an empty response waits for a download.
    const bool awaits_download =
        pass.readable_bytes() == 0 &&
        std::ranges::any_of(look.answers, &FetchedPartition::awaits_download);
    if (awaits_download && !remote_deadline) {
      remote_deadline =
          std::max(terms.deadline, ctx.broker().clock().Now() + RemoteFetchWait(ctx.broker()));
    }
    TimePoint deadline = awaits_download ? *remote_deadline : terms.deadline;
    const bool awaits_disk = std::ranges::any_of(look.answers, &FetchedPartition::awaits_disk);
    if (awaits_disk) deadline = std::max(deadline, DiskDeadline(ctx, scope));
    const bool awaits_memory = pass.awaits_memory() || memory.is_needed();
    if (awaits_memory) deadline = std::max(deadline, ctx.received_at() + kNoRoomWait);
    const bool is_incomplete = awaits_download || awaits_disk || awaits_memory;
    const std::size_t bytes_min = is_incomplete ? 1 : terms.bytes_min;
    last =
        last || pass.must_answer() || pass.readable_bytes() >= bytes_min || idle.WasOneLost(look);
    if (last || ctx.broker().clock().Now() >= deadline || ctx.closed()) {
      last = true;
      if (idle.any() && !HasRecords(look)) continue;  // such a response reports on all
      if (copies) copies->Finish(look.items, look.answers);
      co_return look;
    }

    FetchWaiter waiter(ctx, ctx.broker().clock());
    for (FetchedPartition& answer : look.answers) answer.view = {};  // parked, nothing is pinned
    if (!WatchAll(look, terms.limits.bound, waiter) && !idle.any()) co_return look;
    if (!IsOfNow(look)) continue;
    idle.Watch(waiter);
    TimePoint until = copies ? std::min(deadline, copies->NextPoll()) : deadline;
    if (awaits_memory) {
      memory.Enqueue(waiter.Waker());
    } else if (!awaits_disk) {
      memory.Release();
    }
    if (awaits_disk) {
      ctx.connection().cold_reads->WatchNews(waiter.Waker());
      until = std::min(until, ctx.broker().clock().Now() + limits::kDiskWaitPollInterval);
    }
    const FetchWaiter::Wake wake = co_await waiter.Wait(bytes_min - pass.readable_bytes(), until);
    last = wake == FetchWaiter::Wake::kLost;
    if (!access->has_all()) access.emplace(AccessOf(ctx));
  }
}

// Charges what was read to the client. Whether it gets nothing now, since it is to pause for its
// quotas.
bool MustPause(RequestContext& ctx, const Look& look) {
  ChargeThreadTime(ctx);
  if (ctx.pause().count() > 0) return true;
  ClientQuotas& quotas = ctx.broker().quotas();
  if (!quotas.IsLimited(QuotaKind::kFetch)) return false;
  double bytes = 0;
  for (const FetchedPartition& answer : look.answers) {
    bytes += static_cast<double>(answer.view.bytes);
  }
  // A batch that the quota never allows at once has to go out some time, or its consumer would
  // stand still for ever, as it does with Kafka. It does when nothing else is owed.
  const bool never_fits = bytes > quotas.BurstMax(QuotaKind::kFetch, PayerOf(ctx));
  Charge(ctx, QuotaKind::kFetch, never_fits ? 0 : bytes);
  if (ctx.pause().count() > 0) {
    if (!never_fits) quotas.TakeBack(QuotaKind::kFetch, PayerOf(ctx), bytes);
    return true;
  }
  if (never_fits) Charge(ctx, QuotaKind::kFetch, bytes);
  return false;
}

// The answer is held back, and not the next request: that would take the memory that producers
// need.
asio::awaitable<void> TurnAway(RequestContext& ctx) {
  Clock& clock = ctx.broker().clock();
  FetchWaiter waiter(ctx, clock);
  co_await waiter.Wait(1, clock.Now() + kNoRoomWait);
  ctx.Pause(std::chrono::milliseconds(1));  // clients take an answer without partitions only so
}

void CountFetched(const FetchItem& item, const FetchedPartition& answer) {
  if (answer.view.batches.empty()) return;
  TopicTraffic& traffic = *item.partition->traffic;
  traffic.fetched_bytes.Add(answer.view.bytes);
  traffic.fetched_batches.Add(answer.view.batches.size());
}

}  // namespace

asio::awaitable<FetchHandler::Response> FetchHandler::Handle(RequestContext& ctx, Request request) {
  if (IsFromFollower(request)) co_return co_await HandleFollowerFetch(ctx, std::move(request));
  Broker& broker = ctx.broker();
  Response response;
  Terms terms = ReadTerms(ctx, request);
  FetchScope scope = BeginInSession(ctx, request);
  if (scope.error != ErrorCode::kNone) {
    response.error_code = ToWire(scope.error);
    co_return response;
  }
  // A client that is to pause gets nothing now and asks again. Its session goes on.
  response.session_id = scope.session_id;
  const FetchMemoryBudget::Share room(broker.fetch_memory(), scope.size());
  if (room.grant() == FetchMemoryBudget::Grant::kNone) {
    request = {};  // it waits with none of its partitions
    scope = {};
    co_await TurnAway(ctx);
    co_return response;
  }
  const bool is_brief = room.grant() == FetchMemoryBudget::Grant::kBrief;
  if (is_brief) terms.bytes_min = 0;
  std::optional<Access> access = AccessOf(ctx);
  Look look = co_await Gather(ctx, access, terms, scope);
  if (MustPause(ctx, look)) co_return response;
  if (is_brief) ctx.Pause(kTurnPause);  // or it would be back before those who were turned away

  const FetchSessionAnswer session =
      broker.fetch_sessions().End(scope, look.answers, IdleLogsOf(look, scope, terms));
  response.error_code = ToWire(session.error);
  response.session_id = session.session_id;
  if (session.error != ErrorCode::kNone) co_return response;
  FetchAnswerWriter writer(ctx, look.finder, response);
  for (std::size_t i = 0; i < look.items.size(); ++i) {
    if (!session.must_send.empty() && !session.must_send[i]) continue;
    CountFetched(look.items[i], look.answers[i]);
    writer.Add(look.items[i], std::move(look.answers[i]));
  }
  co_return response;
}

}  // namespace gneiss::server

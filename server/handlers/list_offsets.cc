// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/list_offsets.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "server/base/error_mapping.h"
#include "server/base/isolation_level.h"
#include "server/base/limits.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/handlers/common/repeated_partitions.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/net/dispatch/request_wakeup.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/replication/replica_set.h"
#include "server/upstream/topics/linked_topics.h"
#include "server/upstream/unlinked_cache.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using OffsetAnswer = ListOffsetsResponse::ListOffsetsPartitionResponse;

// Timestamps below zero that ask for a mark of the log.
constexpr std::int64_t kLatest = -1;
constexpr std::int64_t kEarliest = -2;
constexpr std::int64_t kMaxTimestamp = -3;
constexpr std::int64_t kEarliestLocal = -4;
constexpr std::int64_t kLatestTiered = -5;
constexpr std::int64_t kEarliestPendingUpload = -6;

constexpr std::int16_t kFirstVersionWithLeaderEpochs = 4;
constexpr std::int16_t kFirstVersionWithOffsetNotAvailable = 5;
constexpr std::int32_t kConsumer = -1;    // ReplicaId; others see the whole log
constexpr std::int32_t kAnyReplica = -2;  // Kafka's debugging ReplicaId, which followers serve too

bool IsTimestampKnown(std::int64_t timestamp, std::int16_t version) {
  if (timestamp >= kEarliest) return true;
  switch (timestamp) {
    case kMaxTimestamp:
      return version >= 7;
    case kEarliestLocal:
      return version >= 8;
    case kLatestTiered:
      return version >= 9;
    case kEarliestPendingUpload:
      return version >= 11;
    default:
      return false;
  }
}

// What the asker may see of a log.
Offset UpperBound(const ListOffsetsRequest& request, const engine::LogOffsets& offsets) {
  // A follower truncates to this, and may have counted for batches that are not fsynced here yet.
  if (request.replica_id >= 0) return offsets.written_end();
  if (request.replica_id != kConsumer) return offsets.log_end;
  return request.isolation_level == kReadCommitted ? offsets.last_stable : offsets.high_watermark;
}

// A lookup that reads the log, to be done on a storage thread.
struct Search {
  PartitionPtr partition;
  std::int64_t timestamp = 0;
  Offset upper_bound;
  ErrorCode error_if_none = ErrorCode::kNone;
  OffsetAnswer* answer = nullptr;  // in the response under way
  bool awaits_download = false;
};

// Versions that have no leader epochs do not take one either.
void DropLeaderEpochs(ListOffsetsResponse& response) {
  for (ListOffsetsResponse::ListOffsetsTopicResponse& topic : response.topics) {
    for (OffsetAnswer& answer : topic.partitions) answer.leader_epoch = kNoLeaderEpoch.value();
  }
}

void Run(Search& search) {
  const engine::PartitionLog& log = *search.partition->log;
  // The greatest timestamp is that of the whole log: one that the asker may not see counts as none.
  const Result<std::optional<engine::TimestampOffset>> found =
      search.timestamp == kMaxTimestamp ? log.FindMaxTimestamp(log.offsets().log_end)
                                        : log.FindTimestamp(search.timestamp, search.upper_bound);
  search.awaits_download = !found && found.error().code == Errc::kRemotePending;
  if (search.awaits_download) return;
  if (!found) {
    search.answer->error_code = ToWire(ToKafka(found.error().code));
    return;
  }
  if (!*found || (*found)->offset >= search.upper_bound) {
    search.answer->error_code = ToWire(search.error_if_none);  // and -1 -1, as it is
    return;
  }
  search.answer->timestamp = (*found)->timestamp;
  search.answer->offset = (*found)->offset.value();
  search.answer->leader_epoch = (*found)->leader_epoch.value();
}

// Searches on from `next`, for one turn and within one log directory. Returns where it stopped.
std::size_t RunSome(std::vector<Search>& searches, std::size_t next) {
  const TimePoint stop = Clock::System().Now() + limits::kStorageTurn;
  const int dir = searches[next].partition->log->log_dir_index();
  do {
    Run(searches[next++]);
  } while (next < searches.size() && Clock::System().Now() < stop &&
           searches[next].partition->log->log_dir_index() == dir);
  return next;
}

std::chrono::milliseconds RemoteLookupWait(const Broker& broker, std::int32_t asked_ms) {
  if (asked_ms > 0) return std::chrono::milliseconds(asked_ms);
  const std::int64_t set = ConfigInteger(BrokerSettingInForce(
      broker.config(), *broker.metadata().image(), "remote.list.offsets.request.timeout.ms"));
  return std::chrono::milliseconds(std::min<std::int64_t>(set, INT32_MAX));
}

// No storage thread waits for tiered storage: a search is repeated until its downloads are there.
asio::awaitable<void> RunSearches(RequestContext& ctx, std::vector<Search> searches,
                                  std::int32_t timeout_ms) {
  Broker& broker = ctx.broker();
  const TimePoint began = broker.clock().Now();
  Backoff backoff(std::chrono::milliseconds(5), std::chrono::milliseconds(200));
  while (true) {
    for (std::size_t done = 0; done < searches.size();) {
      auto work = [&searches, &done] { return RunSome(searches, done); };
      done = co_await broker.queues()
                 .log_dir(searches[done].partition->log->log_dir_index())
                 .reads.Run(std::move(work), ClaimOf(ctx));
    }
    std::erase_if(searches, std::not_fn(&Search::awaits_download));
    const TimePoint now = broker.clock().Now();
    if (searches.empty() || ctx.closed() || now - began >= RemoteLookupWait(broker, timeout_ms))
      break;
    const auto wakeup = std::make_shared<RequestWakeup>();
    co_await wakeup->Wait(ctx, now + backoff.Next());
  }
  for (const Search& search : searches)
    search.answer->error_code = ToWire(ErrorCode::kRequestTimedOut);
}

void AnswerMark(Offset offset, LeaderEpoch epoch, OffsetAnswer& answer) {
  answer.offset = offset.value();
  answer.leader_epoch = epoch.value();
}

// Unlike Kafka's, a follower reports the epoch of its last record: UncleanRecovery compares logs by
// it.
LeaderEpoch EpochOfLatest(const Partition& partition, Offset end) {
  if (partition.leads) return partition.leader_epoch;
  return end > Offset(0) ? partition.log->EpochAt(end - 1) : kNoLeaderEpoch;
}

// PartitionQuery answers one partition, or leaves a Search behind.
class PartitionQuery {
 public:
  PartitionQuery(const RequestContext& ctx, const ListOffsetsRequest& request,
                 const PartitionFinder& finder)
      : ctx_(ctx), request_(request), finder_(finder) {}

  std::optional<Search> Ask(const std::string& topic,
                            const ListOffsetsRequest::ListOffsetsPartition& asked,
                            OffsetAnswer& answer) const {
    const PartitionId id(asked.partition_index);
    if (const ErrorCode error = Check(asked); error != ErrorCode::kNone) {
      answer.error_code = ToWire(error);
      return std::nullopt;
    }
    PartitionLookup found = finder_.FindInEpoch(topic, id, LeaderEpoch(asked.current_leader_epoch));
    if (found.error == ErrorCode::kNotLeaderOrFollower && request_.replica_id == kAnyReplica) {
      found = finder_.FindReplica(topic, id);
    }
    if (found.error != ErrorCode::kNone) {
      answer.error_code = ToWire(found.error);
      return std::nullopt;
    }
    return Ask(found.partition, asked.timestamp, answer);
  }

 private:
  ErrorCode Check(const ListOffsetsRequest::ListOffsetsPartition& asked) const {
    if (!IsTimestampKnown(asked.timestamp, ctx_.version())) return ErrorCode::kUnsupportedVersion;
    const bool known =
        request_.isolation_level == kReadUncommitted || request_.isolation_level == kReadCommitted;
    return known ? ErrorCode::kNone : ErrorCode::kUnknownServerError;
  }

  std::optional<Search> Ask(const PartitionPtr& partition, std::int64_t timestamp,
                            OffsetAnswer& answer) const {
    const engine::LogOffsets offsets = partition->log->offsets();
    const Offset upper_bound = UpperBound(request_, offsets);
    const ErrorCode error_if_late = ErrorIfLate(*partition, offsets);
    switch (timestamp) {
      case kLatest:
        if (error_if_late != ErrorCode::kNone) {
          answer.error_code = ToWire(error_if_late);
          return std::nullopt;
        }
        if (IsPromotionCheck(*partition)) {
          const bool is_broker = AccessOf(ctx_).AllowsCluster(AclOperation::kClusterAction);
          const std::chrono::milliseconds hold(is_broker ? request_.timeout_ms : 0);
          answer.offset =
              ctx_.broker().upstream()->topics().PromotableOffset(*partition, hold).value();
          return std::nullopt;
        }
        AnswerMark(upper_bound, EpochOfLatest(*partition, upper_bound), answer);
        return std::nullopt;
      case kEarliest:
      case kEarliestLocal: {
        const Offset start = timestamp == kEarliest ? offsets.log_start : offsets.local_start;
        AnswerMark(start, partition->log->EpochAt(start), answer);
        return std::nullopt;
      }
      case kLatestTiered:
      case kEarliestPendingUpload:
        if (offsets.tiered_end > offsets.log_start) {
          const Offset mark = offsets.tiered_end - (timestamp == kLatestTiered ? 1 : 0);
          AnswerMark(mark, partition->log->EpochAt(mark), answer);
        }
        return std::nullopt;
      default:
        return Search{partition, timestamp, upper_bound, error_if_late, &answer};
    }
  }

  // This is how the broker that completes a promotion asks the other leaders.
  bool IsPromotionCheck(const Partition& partition) const {
    return request_.replica_id == kAnyReplica && request_.isolation_level == kReadCommitted &&
           partition.config->link.IsMirror() && ctx_.broker().upstream() != nullptr;
  }

  // The high watermark of a new leader may be behind that of the last one for a moment. Consumers
  // are not told of an end below what they have read (KIP-207).
  ErrorCode ErrorIfLate(const Partition& partition, const engine::LogOffsets& offsets) const {
    if (partition.replicas == nullptr || request_.replica_id != kConsumer) return ErrorCode::kNone;
    if (offsets.high_watermark >= partition.replicas->epoch_start()) return ErrorCode::kNone;
    return ctx_.version() >= kFirstVersionWithOffsetNotAvailable ? ErrorCode::kOffsetNotAvailable
                                                                 : ErrorCode::kLeaderNotAvailable;
  }

  const RequestContext& ctx_;
  const ListOffsetsRequest& request_;
  const PartitionFinder& finder_;
};

// How often each partition of a topic is named. Empty if each is named once.
std::unordered_map<std::int32_t, int> CountPartitions(
    const ListOffsetsRequest::ListOffsetsTopic& topic) {
  using Asked = ListOffsetsRequest::ListOffsetsPartition;
  if (!RepeatsPartition(topic.partitions, &Asked::partition_index)) return {};
  std::unordered_map<std::int32_t, int> counts;
  for (const Asked& partition : topic.partitions) ++counts[partition.partition_index];
  return counts;
}

std::vector<Search> Answers(const PartitionQuery& query, const ListOffsetsRequest& request,
                            ListOffsetsResponse& response) {
  std::vector<Search> searches;
  response.topics.reserve(request.topics.size());
  for (const ListOffsetsRequest::ListOffsetsTopic& topic : request.topics) {
    auto& topic_answer = response.topics.emplace_back();
    topic_answer.name = topic.name;
    topic_answer.partitions.reserve(topic.partitions.size());  // searches point into it
    std::unordered_map<std::int32_t, int> counts = CountPartitions(topic);
    for (const ListOffsetsRequest::ListOffsetsPartition& partition : topic.partitions) {
      const int count = counts.empty() ? 1 : std::exchange(counts[partition.partition_index], 0);
      if (count == 0) continue;  // answered already
      OffsetAnswer& answer = topic_answer.partitions.emplace_back();
      answer.partition_index = partition.partition_index;
      if (count > 1) {
        answer.error_code = ToWire(ErrorCode::kInvalidRequest);
        continue;
      }
      if (std::optional<Search> search = query.Ask(topic.name, partition, answer)) {
        searches.push_back(std::move(*search));
      }
    }
  }
  return searches;
}

// Whether the local result is what upstream would have returned at the last contact.
bool IsKnownLocally(const UpstreamOffsetQuery& query, const CopyStatus& status, Offset local) {
  const engine::LogOffsets log = query.partition->log->offsets();
  if (query.timestamp == kLatest) return !status.is_behind;
  if (query.timestamp == kMaxTimestamp) return !status.is_behind && !status.is_partial;
  if (local < Offset(0) || log.log_start == log.log_end) {
    return !status.is_behind && (!status.is_partial || log.log_start < log.log_end);
  }
  return !status.is_partial || (query.timestamp != kEarliest && local > log.log_start);
}

bool NamesUnlinkedCache(const Broker& broker, const ListOffsetsRequest& request) {
  const MetadataImagePtr image = broker.metadata().image();
  return broker.upstream() == nullptr &&
         std::ranges::any_of(request.topics, [&image](const auto& topic) {
           return ReadTopicLink(*image, topic.name).mode == UpstreamMode::kCache;
         });
}

CopyStatus StatusOfListedCopy(const Broker& broker, const Partition& copy) {
  if (IsUnlinkedCache(broker, copy)) return StatusOfUnlinkedCache(broker, copy);
  return broker.upstream() != nullptr ? broker.upstream()->copies().StatusOf(copy)
                                      : CopyStatus{.is_detached = true};
}

struct LocalOffset {
  OffsetAnswer* answer = nullptr;
  bool is_known = false;
};

// `upstream` is null if it has not answered.
void TakeUpstreamOffset(const UpstreamOffsetQuery& query, const UpstreamOffset* upstream,
                        const LocalOffset& local) {
  OffsetAnswer& answer = *local.answer;
  const bool is_mirror = query.partition->config->link.IsMirror();
  const bool is_denied = upstream != nullptr && upstream->is_denied;
  if (local.is_known && (upstream == nullptr || (is_denied && is_mirror))) return;
  if (upstream == nullptr || is_denied || upstream->must_retry) {
    answer = {.partition_index = answer.partition_index,
              .error_code = ToWire(is_denied ? ErrorCode::kTopicAuthorizationFailed
                                             : ErrorCode::kLeaderNotAvailable)};
    return;
  }
  Offset offset = upstream->offset;
  if (is_mirror) {  // it serves only its own log, and all of it
    const Offset log_start = query.partition->log->offsets().log_start;
    const Offset floor = query.timestamp == kLatest ? Offset(answer.offset) : log_start;
    if (offset < Offset(0) || (offset < floor && answer.offset >= 0)) return;
    offset = std::max(offset, log_start);
  }
  answer.timestamp = upstream->timestamp;
  AnswerMark(offset, kNoLeaderEpoch, answer);
}

// For the caches and mirrors that were served without an error.
asio::awaitable<void> AskUpstream(RequestContext& ctx, const ListOffsetsRequest& request,
                                  ListOffsetsResponse& response) {
  std::vector<UpstreamOffsetQuery> queries;
  std::map<TopicPartition, LocalOffset> answers;
  std::chrono::seconds wait = kUpstreamLookupWait;
  PartitionTable::Cursor cursor;
  for (std::size_t i = 0; i < request.topics.size(); ++i) {
    std::unordered_map<std::int32_t, std::int64_t> timestamps;
    bool names_epoch = false;
    for (const auto& asked : request.topics[i].partitions) {
      names_epoch = asked.current_leader_epoch >= 0;
      timestamps[asked.partition_index] =
          asked.timestamp == kEarliestLocal ? kEarliest : asked.timestamp;
    }
    for (OffsetAnswer& answer : response.topics[i].partitions) {
      const std::int64_t timestamp = timestamps[answer.partition_index];
      if (answer.error_code != 0 || timestamp < kMaxTimestamp) continue;
      PartitionPtr partition = ctx.broker().partitions().FindNext(
          cursor, request.topics[i].name, PartitionId(answer.partition_index), /*must_lead=*/true);
      if (partition == nullptr || !partition->config->link.IsCopy()) continue;
      // A follower needs the local log's offsets. Some clients send a replica id too, but no epoch.
      if (request.replica_id >= 0 && names_epoch && partition->replicas != nullptr) continue;
      const CopyStatus status = StatusOfListedCopy(ctx.broker(), *partition);
      if (status.is_detached) continue;
      UpstreamOffsetQuery query{std::move(partition), timestamp};
      const LocalOffset local{&answer, IsKnownLocally(query, status, Offset(answer.offset))};
      if (!answers.emplace(query.partition->tp, local).second) {
        answer = {.partition_index = answer.partition_index,
                  .error_code = ToWire(ErrorCode::kInvalidRequest)};
        continue;
      }
      if (!local.is_known) wait = kUpstreamLookupWaitMax;
      queries.push_back(std::move(query));
    }
  }
  if (queries.empty()) co_return;
  UpstreamOffsets offsets;
  if (MayAskUpstream(ctx))
    offsets = co_await ListUpstreamOffsets(ctx, queries, request.isolation_level, wait);
  for (const UpstreamOffsetQuery& query : queries) {
    const auto found = offsets.find(query.partition->tp);
    TakeUpstreamOffset(query, found == offsets.end() ? nullptr : &found->second,
                       answers[query.partition->tp]);
  }
}

}  // namespace

asio::awaitable<ListOffsetsHandler::Response> ListOffsetsHandler::Handle(RequestContext& ctx,
                                                                         Request request) {
  Broker& broker = ctx.broker();
  Response response;
  const Access access = AccessOf(ctx);
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id, access, AclOperation::kDescribe);
  const PartitionQuery query(ctx, request, finder);
  std::vector<Search> searches = Answers(query, request, response);
  if (!searches.empty()) co_await RunSearches(ctx, std::move(searches), request.timeout_ms);
  if (request.replica_id != kAnyReplica &&
      (MayAskUpstream(ctx) || NamesUnlinkedCache(broker, request))) {
    co_await AskUpstream(ctx, request, response);
  }
  if (ctx.version() < kFirstVersionWithLeaderEpochs) DropLeaderEpochs(response);
  co_return response;
}

}  // namespace gneiss::server

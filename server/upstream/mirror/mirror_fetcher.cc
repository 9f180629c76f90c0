// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirror_fetcher.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "server/net/client/calls/list_offsets.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/topics/copy_plan.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

constexpr std::chrono::milliseconds kMirrorFetchWait{5'000};
constexpr std::chrono::milliseconds kMirrorFetchPause{100};
constexpr std::int16_t kLastFetchByName = 12;
constexpr std::int16_t kFirstFetchById = 13;

PartitionKey LocalKeyOf(const MirrorAssignment& as) {
  return {as.partition->topic_id, as.partition->tp.partition};
}

}  // namespace

MirrorFetcher::MirrorFetcher(UpstreamClient& client, BrokerId broker)
    : client_(client), connection_(client, broker) {
  worker_.Start([this] { Run(); });
}

MirrorFetcher::~MirrorFetcher() { Interrupt(); }

void MirrorFetcher::Assign(std::vector<MirrorAssignment> assignments) {
  const MutexLock lock(mutex_);
  if (assignments != given_) is_given_new_ = true;
  given_ = std::move(assignments);
  connection_.Wake();  // also without a change: the broker's back-off may have ended
}

bool MirrorFetcher::HasNewAssignments() {
  const MutexLock lock(mutex_);
  return is_given_new_;
}

void MirrorFetcher::TakeAssignments() {
  const MutexLock lock(mutex_);
  if (!std::exchange(is_given_new_, false)) return;
  for (const auto& [key, as] : assignments_) session_.Unwant(key);
  session_.Lost();
  assignments_.clear();
  active_.clear();
  local_id_by_upstream_id_.clear();
  local_id_by_name_.clear();
  has_topic_ids_ = true;
  for (const MirrorAssignment& as : given_) {
    assignments_[LocalKeyOf(as)] = as;
    active_.insert(LocalKeyOf(as));
    local_id_by_upstream_id_[as.upstream_topic_id] = as.partition->topic_id;
    local_id_by_name_[as.partition->tp.topic] = as.partition->topic_id;
    if (as.upstream_topic_id.IsZero()) has_topic_ids_ = false;
  }
}

void MirrorFetcher::Run() {
  for (TimePoint due; connection_.Wait(due) != UpstreamConnection::Event::kInterrupted;) {
    TakeAssignments();
    // The promise is never set: its future is ready when the last write has released it.
    auto writes = std::make_shared<std::promise<void>>();
    const std::future<void> written = writes->get_future();
    const Result<TimePoint> next = RunRound(writes);
    writes.reset();
    written.wait();
    if (next) {
      due = *next;
      continue;
    }
    connection_.Close();
    generation_ = 0;
    for (const auto& [key, as] : assignments_) {
      as.mirrored->report().ForgetLag();
      client_.RequestRefresh(as.partition->tp.topic);
    }
    due = std::max(connection_.retry_at(), Clock::System().Now() + kMirrorFetchPause);
  }
  connection_.Close();
  assignments_.clear();
  has_ended_ = true;
}

Result<TimePoint> MirrorFetcher::RunRound(const MirroredPartition::Writes& writes) {
  if (assignments_.empty()) return TimePoint::max();
  GNEISS_RETURN_IF_ERROR(connection_.Connect());
  // Even in the same leader epoch: a broker may have restarted with less data.
  if (std::exchange(generation_, connection_.generation()) != connection_.generation()) {
    session_.Lost();
    for (const auto& [key, as] : assignments_) {
      as.mirrored->OnNewConnection(as);
      active_.insert(key);
    }
  }
  Round round = Plan();
  if (!round.need_log_start.empty() || !round.need_cache_start.empty()) {
    GNEISS_RETURN_IF_ERROR(FindLogStarts(round.need_log_start, writes));
    GNEISS_RETURN_IF_ERROR(FindCacheBounds(round.need_cache_start, writes));
    round.next_retry = {};
  }
  if (session_.wanted() == 0) return round.next_retry;
  return Fetch(round, writes);
}

MirrorFetcher::Round MirrorFetcher::Plan() {
  using enum MirrorNeed::Kind;
  const TimePoint now = Clock::System().Now();
  Round round;
  for (const PartitionKey& key : std::exchange(active_, {})) {
    const MirrorAssignment& as = assignments_.at(key);
    const MirrorNeed need = as.mirrored->Next(as, now);
    if (!need.is_verified) active_.insert(key);
    round.next_retry = std::min(round.next_retry, need.until);
    if (need.kind == kLogStart) round.need_log_start.push_back(&as);
    if (need.kind == kCacheStart) round.need_cache_start.push_back(&as);
    if (need.kind != kFetch) {
      session_.Unwant(key);
      continue;
    }
    if (!need.is_verified) round.unverified.push_back(&as);
    if (session_.OffsetOf(key) == need.fetch_offset) continue;
    session_.Want(key,
                  {as.leader.epoch, {need.fetch_offset, kNoLeaderEpoch, kNoOffset, kNoOffset}});
  }
  return round;
}

// Any request may reconnect.
Status MirrorFetcher::CheckSameConnection() const {
  if (connection_.generation() == generation_) return {};
  return Fail(Errc::kShuttingDown, "the connection was replaced");
}

Status MirrorFetcher::FindLogStarts(Assignments copies, const MirroredPartition::Writes& writes) {
  GNEISS_ASSIGN_OR_RETURN(auto starts, ListOffsets(copies, client::kEarliest));
  std::erase_if(copies, [&starts](const auto* as) { return !starts.contains(as->partition->tp); });
  GNEISS_ASSIGN_OR_RETURN(copies, WithSameSource(copies));
  for (const auto* as : copies) as->mirrored->OnStartOffset(*as, starts[as->partition->tp], writes);
  return {};
}

Status MirrorFetcher::FindCacheBounds(Assignments caches, const MirroredPartition::Writes& writes) {
  // In this order, so that records which arrive in between are not skipped.
  GNEISS_ASSIGN_OR_RETURN(auto starts, ListOffsets(caches, client::kEarliest));
  GNEISS_ASSIGN_OR_RETURN(auto ends, ListOffsets(caches, client::kLatest));
  auto recent = starts;
  if (const auto retention = client_.config().cache_retention) {
    const auto oldest = std::max<TimestampMs>(Clock::System().WallMs() - retention->count(), 0);
    GNEISS_ASSIGN_OR_RETURN(recent, ListOffsets(caches, oldest));
  }
  GNEISS_ASSIGN_OR_RETURN(caches, WithSameSource(caches));
  for (const auto* as : caches) {
    const TopicPartition& tp = as->partition->tp;
    if (!starts.contains(tp) || !ends.contains(tp) || !recent.contains(tp)) continue;
    const Offset first_recent = recent[tp] < Offset(0) ? ends[tp] : recent[tp];
    as->mirrored->OnCacheBounds(*as, {starts[tp], first_recent, ends[tp]}, writes);
  }
  return {};
}

// The partitions that the result lacks have been given their error.
Result<std::map<TopicPartition, Offset>> MirrorFetcher::ListOffsets(const Assignments& of,
                                                                    TimestampMs time) {
  std::map<TopicPartition, Offset> offsets;
  if (of.empty()) return offsets;
  client::ListOffsets call{.isolation_level = kReadCommitted};
  for (const auto* as : of) call.partitions.push_back({as->partition->tp, time, as->leader.epoch});
  GNEISS_ASSIGN_OR_RETURN(const auto listed, connection_.Call(call));
  for (std::size_t i = 0; i < of.size(); ++i) {
    if (listed[i].error_code != 0) {
      of[i]->mirrored->OnError(*of[i], protocol::ErrorCodeFromWire(listed[i].error_code));
    } else if (listed[i].offset < 0 && time < 0) {
      of[i]->mirrored->OnError(*of[i], ErrorCode::kOffsetNotAvailable);
    } else {
      offsets[of[i]->partition->tp] = Offset(listed[i].offset);
    }
  }
  return offsets;
}

// For requests that name topics: this broker's topic of that name may be a new one.
Result<MirrorFetcher::Assignments> MirrorFetcher::WithSameSource(const Assignments& candidates) {
  Assignments same;
  if (candidates.empty()) return same;
  std::map<std::string, client::TopicPtr> topics;
  for (const auto* as : candidates) topics.try_emplace(as->partition->tp.topic);
  client::Metadata call;
  for (const auto& [name, topic] : topics) call.topics->push_back(name);
  GNEISS_ASSIGN_OR_RETURN(const auto response, connection_.Call(call));
  GNEISS_RETURN_IF_ERROR(CheckSameConnection());
  for (const auto& topic : client::ReadTopics(response, {})) topics[topic->name] = topic;
  for (const auto* as : candidates) {
    const client::TopicPtr& topic = topics[as->partition->tp.topic];
    if (topic && MatchSource(*as->partition->config->link.source, *topic) == SourceMatch::kSame) {
      same.push_back(as);
    } else {
      as->mirrored->OnError(*as, ErrorCode::kUnknownTopicOrPartition);
    }
  }
  return same;
}

Result<TimePoint> MirrorFetcher::Fetch(const Round& round,
                                       const MirroredPartition::Writes& writes) {
  constexpr int kFruitlessFetchesMax = 10;
  GNEISS_ASSIGN_OR_RETURN(const std::int16_t version,
                          connection_.VersionOf<protocol::FetchRequest>(
                              has_topic_ids_ ? kFirstFetchById : kLastFetchByName));
  if (version < kFirstFetchById) {
    GNEISS_ASSIGN_OR_RETURN(const Assignments same, WithSameSource(round.unverified));
    if (same != round.unverified) return TimePoint();
  }
  const client::Fetch request = MakeRequest(round);
  const TimePoint sent_at = Clock::System().Now();
  GNEISS_RETURN_IF_ERROR(connection_.Send(request, version));
  GNEISS_RETURN_IF_ERROR(CheckSameConnection());
  if (!AwaitResponse(request.wait_ms)) {
    connection_.Close();
    ++generation_;  // closed by us, so the partitions stay verified
    return TimePoint();
  }
  GNEISS_ASSIGN_OR_RETURN(const auto response, connection_.Receive<protocol::FetchResponse>());
  const bool has_progress =
      session_.Answered(protocol::ErrorCodeFromWire(response.error_code), response.session_id) &&
      Apply(round, response, version >= kFirstFetchById, writes);
  fruitless_fetches_ = has_progress ? 0 : std::min(fruitless_fetches_ + 1, kFruitlessFetchesMax);
  if (response.throttle_time_ms > 0) {
    return Clock::System().Now() +
           std::min(std::chrono::milliseconds(response.throttle_time_ms), kUpstreamTimeout);
  }
  return fruitless_fetches_ < kFruitlessFetchesMax ? TimePoint() : sent_at + kMirrorFetchPause;
}

client::Fetch MirrorFetcher::MakeRequest(const Round& round) {
  LinkSession::Request next = session_.Next();
  // Without a session upstream does not rotate, and the first partitions would starve the others.
  if (next.epoch == 0 && !next.named.empty()) {
    const auto first = static_cast<std::ptrdiff_t>(rotation_++ % next.named.size());
    std::ranges::rotate(next.named, next.named.begin() + first);
  }
  const TimePoint now = Clock::System().Now();
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(
      std::clamp(round.next_retry, now, now + kMirrorFetchWait) - now);
  client::Fetch request{
      .partition_bytes_max = bytes_max_,
      .bytes_max = bytes_max_,
      .bytes_min = 1,
      .wait_ms = round.unverified.empty() ? static_cast<std::int32_t>(wait.count()) : 0,
      .session_id = next.id,
      .session_epoch = next.epoch};
  for (const LinkSession::Named& named : next.named) {
    const MirrorAssignment& as = assignments_.at(named.key);
    request.partitions.push_back({as.partition->tp, named.wanted.position.offset,
                                  named.wanted.leader_epoch, as.upstream_topic_id});
  }
  for (const PartitionKey& key : next.forgotten) {
    const MirrorAssignment& as = assignments_.at(key);
    request.forgotten.push_back({.tp = as.partition->tp, .topic_id = as.upstream_topic_id});
  }
  return request;
}

// False if the fetch is to be abandoned: new partitions do not wait for the end of a long poll.
bool MirrorFetcher::AwaitResponse(std::int32_t wait_ms) {
  const TimePoint patience = Clock::System().Now() + kMirrorFetchPause;
  const bool is_long = wait_ms > kMirrorFetchPause.count();
  while (true) {
    const auto event =
        connection_.Wait(is_long && HasNewAssignments() ? patience : TimePoint::max());
    if (event != UpstreamConnection::Event::kWoken) {
      return event == UpstreamConnection::Event::kResponse;
    }
  }
}

MirrorFetcher::News MirrorFetcher::ReadNews(const protocol::FetchResponse& response,
                                            bool has_ids) const {
  const auto find = [](const auto& ids, const auto& key) {
    const auto found = ids.find(key);
    return found == ids.end() ? Uuid() : found->second;
  };
  News news;
  for (const auto& topic : response.responses) {
    const Uuid id = has_ids ? find(local_id_by_upstream_id_, topic.topic_id)
                            : find(local_id_by_name_, topic.topic);
    for (const auto& one : topic.partitions) {
      const PartitionKey key{id, PartitionId(one.partition_index)};
      if (session_.Wants(key)) news.try_emplace(key, &one);
    }
  }
  return news;
}

bool MirrorFetcher::Apply(const Round& round, const protocol::FetchResponse& response, bool has_ids,
                          const MirroredPartition::Writes& writes) {
  constexpr std::chrono::seconds kIdleVisitInterval{1};
  News news = ReadNews(response, has_ids);
  if (news.empty() && response.throttle_time_ms > 0) return false;
  // Only a full response has the partitions without news.
  const auto has_news = [&news](const auto* as) { return news.contains(LocalKeyOf(*as)); };
  if (!std::ranges::all_of(round.unverified, has_news)) session_.Lost();
  if (const TimePoint now = Clock::System().Now(); now >= idle_visit_due_) {
    idle_visit_due_ = now + kIdleVisitInterval;
    for (const auto& [key, as] : assignments_) {
      if (session_.Wants(key)) news.try_emplace(key, nullptr);
    }
  }
  bool has_progress = false;
  for (const auto& [key, fetched] : news) {
    const MirrorAssignment& as = assignments_.at(key);
    active_.insert(key);
    if (as.partition->config->link.source->cluster_id != connection_.cluster_id()) {
      as.mirrored->OnError(as, ErrorCode::kUnknownTopicOrPartition);
    } else if (as.mirrored->OnFetched(as, fetched, writes)) {
      has_progress = true;
    }
  }
  return has_progress;
}

}  // namespace gneiss::server

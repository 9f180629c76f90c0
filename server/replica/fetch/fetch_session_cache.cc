// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_session_cache.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "protocol/base/process_memory.h"
#include "server/base/limits.h"
#include "server/replica/fetch/replica_feed.h"

namespace gneiss::server {

namespace {

// A session is safe from eviction for this long after its creation or its last use.
constexpr std::chrono::minutes kSafeFromEviction{2};

constexpr std::chrono::milliseconds kIdleMin{500}, kIdleMax{60'000};

// A partition in a session takes 200 bytes, or 400 while it is idle, and all of them a sixteenth of
// the memory at most.
constexpr std::size_t kMemoryPerPartition = std::size_t{16} * 400;

}  // namespace

FetchSessionCache::FetchSessionCache(std::size_t slots, Clock& clock, std::size_t partitions_max)
    : replica_feeds_(std::make_unique<ReplicaFeeds>()),
      slots_max_(slots),
      partitions_max_(std::min(partitions_max, ProcessMemory::Own().limit() / kMemoryPerPartition)),
      clock_(clock),
      random_(std::random_device{}()) {}

FetchSessionCache::~FetchSessionCache() = default;

FetchScope FetchSessionCache::Begin(FetchSessionRequest request) {
  const bool wants_session = request.session_epoch == kInitialFetchEpoch;
  if (!wants_session && request.session_epoch != kFinalFetchEpoch) return BeginIncremental(request);
  Close(request.session_id);  // a full request closes the session that it names
  return {.kind = wants_session ? FetchScope::Kind::kNewSession : FetchScope::Kind::kSessionless,
          .naming = request.naming,
          .targets = std::move(request.wanted)};
}

FetchScope FetchSessionCache::BeginIncremental(const FetchSessionRequest& request) {
  SlotPtr slot;  // if the session is to go, it goes when the mutex is free
  {
    const MutexLock lock(mutex_);
    const auto found = slots_.find(request.session_id);
    if (found == slots_.end()) return {.error = ErrorCode::kFetchSessionIdNotFound, .targets = {}};
    slot = found->second;
    if (!slot->is_large) return Settle(*slot, Continue(*slot, request));
  }
  const MutexLock session_lock(slot->mutex);
  FetchScope scope = Continue(*slot, request);
  const MutexLock lock(mutex_);
  return Settle(*slot, std::move(scope));
}

FetchScope FetchSessionCache::Settle(Slot& slot, FetchScope scope) {
  const std::int32_t id = slot.session.id();
  const std::size_t size = scope.size();
  if (scope.error != ErrorCode::kNone || !slots_.contains(id)) return scope;
  if (size == 0) {
    Remove(id);
  } else if (size > slot.size && !HasRoomFor(size - slot.size)) {
    Remove(id);  // the client begins again with a full request
    return {.error = ErrorCode::kFetchSessionIdNotFound, .targets = {}};
  } else {
    Touch(slot, size);
  }
  return scope;
}

FetchScope FetchSessionCache::Continue(Slot& slot, const FetchSessionRequest& request) const {
  FetchSession& session = slot.session;
  if (session.epoch() != request.session_epoch) {
    return {.error = ErrorCode::kInvalidFetchSessionEpoch, .targets = {}};
  }
  if (session.naming() != request.naming) {
    return {.error = ErrorCode::kFetchSessionTopicIdError, .targets = {}};
  }
  session.Update(request.wanted, request.forgotten);
  session.AdvanceEpoch();  // also if it ends, for a request that this one overtakes
  if (session.size() == 0) return {.naming = request.naming, .targets = {}};
  FetchScope scope{.kind = FetchScope::Kind::kIncremental,
                   .naming = request.naming,
                   .session_id = session.id(),
                   .next_epoch = session.epoch(),
                   .targets = {}};
  const bool is_current = std::exchange(slot.generation, request.generation) == request.generation;
  const bool stay_idle = is_current && clock_.Now() < slot.idle_until;
  ListTargets(slot, stay_idle ? Activation::kNoticed : Activation::kAll, scope);
  return scope;
}

void FetchSessionCache::ListTargets(Slot& slot, Activation which, FetchScope& scope) const {
  FetchSession& session = slot.session;
  if (which == Activation::kAll) {
    session.ActivateAll();
    slot.idle_until =
        clock_.Now() + std::clamp(kIdleTimePerPartition * std::ssize(session), kIdleMin, kIdleMax);
  } else {
    session.ActivateNoticed();
  }
  scope.targets = session.Targets();
  scope.idle = {session.size() - scope.targets.size(), session.notices()};
}

void FetchSessionCache::Activate(FetchScope& scope, Activation which) {
  if (std::exchange(scope.idle, {}).count == 0) return;
  scope.targets.clear();
  scope.error = ErrorCode::kFetchSessionIdNotFound;
  SlotPtr slot;
  {
    const MutexLock lock(mutex_);
    const auto found = slots_.find(scope.session_id);
    if (found == slots_.end() || !found->second->is_large) return;
    slot = found->second;
  }
  const MutexLock session_lock(slot->mutex);
  const bool is_latest = slot->session.epoch() == scope.next_epoch;
  scope.error = is_latest ? ErrorCode::kNone : ErrorCode::kInvalidFetchSessionEpoch;
  if (is_latest) ListTargets(*slot, which, scope);
}

FetchSessionAnswer FetchSessionCache::End(const FetchScope& scope,
                                          std::span<const FetchedPartition> answers,
                                          FetchSession::IdleLogs idle_logs) {
  if (scope.error != ErrorCode::kNone) return {.error = scope.error, .must_send = {}};
  if (scope.kind == FetchScope::Kind::kSessionless) return {.must_send = {}};
  if (scope.kind == FetchScope::Kind::kNewSession) {
    return {.session_id = Open(scope, answers), .must_send = {}};
  }
  SlotPtr large;
  {
    const MutexLock lock(mutex_);
    const auto found = slots_.find(scope.session_id);
    // Evicted while the request was parked. Its answer is complete enough to be used once more; the
    // next request learns that the session is gone.
    if (found == slots_.end()) return {.session_id = scope.session_id, .must_send = {}};
    if (!found->second->is_large) return Answer(found->second->session, scope, answers);
    large = found->second;
  }
  const MutexLock session_lock(large->mutex);
  return Answer(large->session, scope, answers, idle_logs);
}

FetchSessionAnswer FetchSessionCache::Answer(FetchSession& session, const FetchScope& scope,
                                             std::span<const FetchedPartition> answers,
                                             FetchSession::IdleLogs idle_logs) {
  if (session.epoch() != scope.next_epoch) {
    // Another request of the session overtook this one.
    return {.error = ErrorCode::kInvalidFetchSessionEpoch, .must_send = {}};
  }
  return {.session_id = scope.session_id, .must_send = session.NoteAnswers(answers, idle_logs)};
}

std::size_t FetchSessionCache::size() const {
  const MutexLock lock(mutex_);
  return slots_.size();
}

FetchSessionCache::Metrics FetchSessionCache::metrics() const {
  const MutexLock lock(mutex_);
  return {.sessions = slots_.size(), .partitions = partitions_, .evictions = evictions_};
}

std::int32_t FetchSessionCache::Open(const FetchScope& scope,
                                     std::span<const FetchedPartition> answers) {
  SlotPtr evicted;
  std::int32_t id = kNoFetchSession;
  {
    const MutexLock lock(mutex_);
    if (!HasRoom(scope.targets.size())) evicted = Evict(scope.targets.size());
    if (!HasRoom(scope.targets.size())) return kNoFetchSession;
    id = NewId();
  }
  auto slot = std::make_shared<Slot>(id, scope.naming);
  slot->session.Update(scope.targets, {});
  // A partition that is named twice has one entry and two answers: nothing is noted then, and the
  // first incremental answer tells all of it again.
  if (slot->session.size() == answers.size()) slot->session.NoteAnswers(answers);
  const MutexLock lock(mutex_);
  slot->created = slot->used = clock_.Now();
  if (!slots_.emplace(id, slot).second) return kNoFetchSession;  // drawn twice at the same time
  by_use_.emplace(slot->used, id);
  Touch(*slot, slot->session.size());
  return id;
}

void FetchSessionCache::Close(std::int32_t id) {
  SlotPtr closed;
  const MutexLock lock(mutex_);
  closed = Remove(id);
}

FetchSessionCache::SlotPtr FetchSessionCache::Evict(std::size_t partitions) {
  if (by_use_.empty()) return nullptr;
  const auto [used, stale_id] = *by_use_.begin();
  if (clock_.Now() - used > kSafeFromEviction) {
    ++evictions_;
    return Remove(stale_id);
  }
  // Ranks are refreshed by use, so a session that has not been used since it came of age is found
  // by its age above, not here.
  if (by_size_.empty()) return nullptr;
  const auto [smallest, smallest_id] = *by_size_.begin();
  if (smallest > partitions || !HasRoomFor(partitions - smallest)) return nullptr;
  ++evictions_;
  return Remove(smallest_id);
}

void FetchSessionCache::Touch(Slot& slot, std::size_t size) {
  const std::int32_t id = slot.session.id();
  by_use_.erase({slot.used, id});
  slot.used = clock_.Now();
  by_use_.emplace(slot.used, id);
  by_size_.erase({slot.size, id});
  partitions_ = partitions_ - slot.size + size;
  slot.size = size;
  if (slot.used - slot.created > kSafeFromEviction) by_size_.emplace(slot.size, id);
  slot.is_large = slot.is_large || size >= kLargeSession;
}

FetchSessionCache::SlotPtr FetchSessionCache::Remove(std::int32_t id) {
  const auto found = slots_.find(id);
  if (found == slots_.end()) return nullptr;
  SlotPtr removed = std::move(found->second);
  slots_.erase(found);
  by_use_.erase({removed->used, id});
  by_size_.erase({removed->size, id});
  partitions_ -= removed->size;
  return removed;
}

std::int32_t FetchSessionCache::NewId() {
  std::uniform_int_distribution<std::int32_t> ids(1, std::numeric_limits<std::int32_t>::max());
  while (true) {
    const std::int32_t id = ids(random_);
    if (!slots_.contains(id)) return id;
  }
}

}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/registry/service/schema_registry.h"

#include <algorithm>
#include <chrono>
#include <future>

#include <glog/logging.h>

#include "protocol/base/backoff.h"
#include "protocol/base/utf8.h"
#include "protocol/records/record_iterator.h"
#include "server/base/burst_log.h"

namespace gneiss::server {
namespace {

// How long a broker may still serve by id what was deleted through another one.
constexpr std::chrono::milliseconds kSchemasPollInterval{250};
// Calls wait this long for a leader. Later ones fail at once, to keep threads free for look-ups.
constexpr std::chrono::seconds kSchemasLeaderWait{3};
constexpr std::chrono::seconds kSchemasTimeout{10};
constexpr std::chrono::microseconds kSchemasBackoffMin{200};
constexpr std::chrono::microseconds kSchemasBackoffMax{10'000};

std::unexpected<Error> RegistryStopped() {
  return Fail(Errc::kShuttingDown, "the broker is shutting down");
}

registry::State EmptyRegistryState(const RegistryConfig& config) {
  return registry::State(*registry::ParseCompatibilityLevel(config.compatibility_level));
}

// Returns whether the batch consists of exactly the `expected` records.
Result<bool> ApplySchemasBatch(const records::RecordBatchView& batch,
                               const SchemaRegistry::Records& expected, registry::State& state) {
  GNEISS_ASSIGN_OR_RETURN(auto records, records::RecordIterator::Open(batch));
  bool matches = !expected.empty() && batch.header().record_count == std::ssize(expected);
  for (std::size_t i = 0;; ++i) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, records.Next());
    if (!record) return matches;
    matches = matches && record->key == expected[i].key && record->value == expected[i].value;
    const auto applied = state.Apply(record->key.value_or(""), record->value, record->timestamp);
    if (applied.warning.empty()) continue;
    LOG_BURST(WARNING, "schema registry: stored record")
        << " " << PrintableText(applied.warning) << " offset=" << record->offset.value();
  }
}

}  // namespace

SchemaRegistry::SchemaRegistry(const SchemasTopic::Parts& parts)
    : topic_(parts), max_ids_(parts.broker), state_(EmptyRegistryState(topic_.config())) {}

SchemaRegistry::~SchemaRegistry() {
  Stop();
  Join();
}

void SchemaRegistry::Start() {
  worker_.Start([this] { Run(); });
}

void SchemaRegistry::Stop() {
  std::vector<Done> waiters;
  {
    const MutexLock lock(mutex_);
    worker_.RequestStop();
    waiters.swap(waiters_);
  }
  topic_.Stop();
  max_ids_.RequestStop();
  for (Done& done : waiters) done(RegistryStopped());
}

void SchemaRegistry::Join() {
  worker_.Stop();
  max_ids_.Join();
}

SchemasPosition SchemaRegistry::position() const {
  const std::shared_lock lock(state_mutex_);
  return position_;
}

Status SchemaRegistry::CatchUp() {
  if (topic_.IsLocalEnd(position())) return {};
  std::promise<Status> promise;
  std::future<Status> future = promise.get_future();
  CatchUpAsync(
      [done = std::move(promise)](Status status) mutable { done.set_value(std::move(status)); });
  if (future.wait_for(kSchemasTimeout) == std::future_status::ready) return future.get();
  return Fail(Errc::kTimedOut, "timed out reading topic " + topic_.config().topic);
}

void SchemaRegistry::CatchUpAsync(Done done) {
  {
    const MutexLock lock(mutex_);
    if (!worker_.is_stopping()) {
      waiters_.push_back(std::move(done));
      worker_.Wake();
      return;
    }
  }
  done(RegistryStopped());
}

void SchemaRegistry::Run() {
  std::vector<Done> served;  // all came before the fetch began
  TimePoint next_check{};
  while (true) {
    const Status fetched = FetchWithRetries();
    for (Done& done : std::exchange(served, {})) done(fetched);
    if (Clock::System().Now() >= next_check) {
      CheckTopic();
      next_check = Clock::System().Now() + kSchemasPollInterval;
    }
    if (!worker_.WaitFor(kSchemasPollInterval)) return;
    const MutexLock lock(mutex_);
    served.swap(waiters_);
  }
}

// For what is done to the topic directly: records that are copied in, and changes of its configs.
void SchemaRegistry::CheckTopic() {
  max_ids_.Raise(Read(std::mem_fn(&State::max_ids)));
  const Status writable = topic_.CheckWritable();
  LOG_IF(WARNING, was_writable_ && !writable)
      << "schema registry: read-only: " << writable.error().detail;
  was_writable_ = writable.has_value();
}

// After an unclean election the log may lack ids that this broker has never read.
void SchemaRegistry::RaiseMaxIds() {
  for (const auto& [context, id] : max_ids_.Known()) {
    if (Read([&](const State& state) { return state.MaxId(context); }) >= id) continue;
    const std::unique_lock lock(state_mutex_);
    state_.RaiseMaxId(context, id);
  }
}

Status SchemaRegistry::FetchWithRetries() {
  while (true) {
    const TimePoint start = Clock::System().Now();
    Status fetched = MaybeCreateTopic();
    if (fetched) fetched = Fetch();
    if (fetched) {
      failing_since_.reset();
      is_loaded_ = true;
      return {};
    }
    if (!failing_since_) failing_since_ = start;
    if (Clock::System().Now() - *failing_since_ >= kSchemasLeaderWait) {
      LOG_EVERY_T(WARNING, 60) << "schema registry: " << fetched.error().detail;
      return fetched;
    }
    if (!worker_.Sleep(kSchemasBackoffMax)) return RegistryStopped();
  }
}

Status SchemaRegistry::MaybeCreateTopic() {
  if (topic_.id() != Uuid()) {
    // After a deletion it is left to the next write, so that a copy can take its place.
    prepares_topic_ = false;
    return {};
  }
  if (needs_topic_) return topic_.Create();
  if (!topic_.HasEnoughBrokers() || !prepares_topic_.exchange(false)) return {};
  return topic_.Create();
}

Status SchemaRegistry::Fetch() {
  const Uuid topic_id = topic_.id();
  if (topic_id != position_.topic_id) return Reload(topic_id);
  for (bool is_at_end = topic_id == Uuid(); !is_at_end;) {
    const Result<SchemasTopic::Fetched> fetched = topic_.Fetch(position_);
    if (!fetched && fetched.error().code != Errc::kOutOfRange)
      return std::unexpected(fetched.error());
    if (!fetched || position_.offset < fetched->clean_offset) return Reload(topic_id);
    is_at_end = fetched->is_at_end;
    if (fetched->next == position_) break;
    const std::unique_lock lock(state_mutex_);
    GNEISS_RETURN_IF_ERROR(Apply(*fetched, state_));
    position_ = fetched->next;
  }
  return {};
}

// Readers see the old state until the new one is complete.
Status SchemaRegistry::Reload(const Uuid& topic_id) {
  max_ids_.Raise(Read(std::mem_fn(&State::max_ids)));
  const State::MaxIds known = max_ids_.Known();  // first, so that a complete topic has them all
  State state = EmptyRegistryState(topic_.config());
  SchemasPosition next{.topic_id = topic_id};
  for (bool is_at_end = topic_id == Uuid(); !is_at_end;) {
    GNEISS_ASSIGN_OR_RETURN(const SchemasTopic::Fetched fetched, topic_.Fetch(next));
    GNEISS_RETURN_IF_ERROR(Apply(fetched, state));
    next = fetched.next;
    is_at_end = fetched.is_at_end;
  }
  for (const auto& [context, id] : known) {
    if (state.MaxId(context) >= id || topic_id != topic_.id()) continue;
    LOG_BURST(
        WARNING,
        "schema registry: the topic was deleted or has lost schemas, whose ids are not reused")
        << " topic=" << topic_.config().topic << " context=" << PrintableText(context)
        << " highest_id=" << id << " highest_in_topic=" << state.MaxId(context);
    state.RaiseMaxId(context, id);
  }
  const std::unique_lock lock(state_mutex_);
  std::swap(state_, state);
  position_ = next;
  is_loaded_ = true;
  return {};
}

Status SchemaRegistry::Apply(const SchemasTopic::Fetched& fetched, State& state) {
  const Records none;
  const std::shared_ptr<Proposal> proposal = this->proposal();
  for (const SharedBytes& bytes : fetched.batches) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(bytes.view()));
    const bool may_match =
        proposal != nullptr && batch.header().base_offset >= proposal->position.offset;
    GNEISS_ASSIGN_OR_RETURN(const bool matches,
                            ApplySchemasBatch(batch, may_match ? proposal->records : none, state));
    if (may_match && matches) proposal->is_in_log = true;
  }
  return {};
}

std::shared_ptr<SchemaRegistry::Proposal> SchemaRegistry::proposal() {
  const MutexLock lock(mutex_);
  return proposal_.lock();
}

Status SchemaRegistry::Write(const Decide& decide) {
  const TimePoint deadline = Clock::System().Now() + kSchemasTimeout;
  {
    const MutexLock turn(write_mutex_);
    Status written = WriteUntil(decide, deadline);
    needs_topic_ = false;
    if (!written) return written;
  }
  max_ids_.RaiseAndWait(Read(std::mem_fn(&State::max_ids)));
  return {};
}

Status SchemaRegistry::WriteUntil(const Decide& decide, TimePoint deadline) {
  std::shared_ptr<Proposal> current;
  BasicBackoff backoff(kSchemasBackoffMin, kSchemasBackoffMax);
  while (Clock::System().Now() < deadline) {
    GNEISS_RETURN_IF_ERROR(CatchUp());
    RaiseMaxIds();
    std::shared_lock reading(state_mutex_);
    if (current != nullptr && current->position == position_) {
      reading.unlock();
      backoff.Sleep();
    } else {
      if (current != nullptr && current->may_be_appended && current->is_in_log) return {};
      current = std::make_shared<Proposal>(decide(state_), position_);
      reading.unlock();
      if (current->records.empty()) return {};
      backoff.Reset();
    }
    GNEISS_RETURN_IF_ERROR(Propose(current));
  }
  return Fail(Errc::kTimedOut, "timed out writing to topic " + topic_.config().topic);
}

// Repeating it is safe: only one append can succeed at a position.
Status SchemaRegistry::Propose(const std::shared_ptr<Proposal>& proposal) {
  needs_topic_ = proposal->position.topic_id == Uuid();
  if (needs_topic_) return {};
  const LeaderEpoch epoch = topic_.leader_epoch();
  if (proposal->appended_in == epoch) return {};
  {
    const MutexLock lock(mutex_);
    proposal_ = proposal;
  }
  GNEISS_ASSIGN_OR_RETURN(const auto outcome, topic_.Append(proposal->position, proposal->records));
  if (outcome != SchemasTopic::Outcome::kRejected) proposal->may_be_appended = true;
  if (outcome == SchemasTopic::Outcome::kAppended) proposal->appended_in = epoch;
  return {};
}

}  // namespace gneiss::server

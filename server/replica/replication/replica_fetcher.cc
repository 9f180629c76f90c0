// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/replica_fetcher.h"

#include <algorithm>
#include <set>
#include <string>

#include <glog/logging.h>

#include "engine/api/commit_burst.h"
#include "engine/api/key_index.h"
#include "engine/api/producer_list.h"
#include "protocol/base/process_memory.h"
#include "protocol/base/thread_name.h"
#include "protocol/error_codes.h"
#include "protocol/messages/gneiss/fetch_write_batches.h"
#include "protocol/records/record_batch.h"
#include "server/base/burst_log.h"
#include "server/replica/replication/log_ends.h"

namespace gneiss::server {

using protocol::ErrorCode;

namespace {

constexpr std::chrono::milliseconds kKeyIndexPause{50};
// So long a round waits for the writes of the one before; then it goes on without those partitions.
constexpr std::chrono::milliseconds kWritePatience{50};
// A request that may have to name more partitions soon does not wait longer for news.
constexpr std::chrono::milliseconds kShortWait{20};
// New partitions come in swarms: after an election, with a new topic.
constexpr std::chrono::milliseconds kSwarm{200};
constexpr std::chrono::milliseconds kFirstReconnectPause{50};
// A link that is to stop waits for a connection that is being made.
constexpr std::chrono::milliseconds kConnectMax{3000};
// Answers that are not yet written, over all partitions of the link.
constexpr std::size_t kHeldBytesMax = std::size_t{64} << 20;
// A log directory that holds these for so long does not hold up the others any longer.
constexpr std::chrono::milliseconds kSlowWrite{200};
// Beyond it a log's own writes are as large as they need to be.
constexpr std::size_t kJoinedBytesMax = std::size_t{1} << 20;
// After so many FetchWriteBatches without a good answer the leader is asked by Fetch. Connections
// that are made so much later try again.
constexpr int kUnansweredMax = 3;
constexpr std::chrono::minutes kFetchInstead{5};

TimePoint Now() { return Clock::System().Now(); }

}  // namespace

ReplicaFetcher::ReplicaFetcher(Options options)
    : options_(std::move(options)),
      mailbox_(std::make_shared<LinkMailbox>()),
      patience_(options_.patience) {
  thread_ = std::thread([this] { Run(); });
}

ReplicaFetcher::~ReplicaFetcher() {
  BeginStop();
  thread_.join();
}

void ReplicaFetcher::BecomeFollower(PartitionPtr partition,
                                    std::shared_ptr<FollowProgress> progress) {
  const PartitionKey key{partition->topic_id, partition->tp.partition};
  mailbox_->Tell({key, std::move(partition), std::move(progress)});
}

void ReplicaFetcher::Forget(const PartitionKey& key) { mailbox_->Tell({key, nullptr, nullptr}); }

void ReplicaFetcher::LetGo(const PartitionKey& key, std::shared_ptr<FollowProgress> progress) {
  mailbox_->Tell(
      {.key = key, .partition = nullptr, .progress = std::move(progress), .goes_elsewhere = true});
}

void ReplicaFetcher::BeginStop() { mailbox_->TellStop(); }

void ReplicaFetcher::Run() {
  NameThisThread("fetcher-" + std::to_string(options_.leader.value()));
  while (Gather()) {
    if (!Connect()) continue;
    if (!without_ends_.empty()) AskForEnds();
    if (connection_ != nullptr && session_.wanted() > 0) Fetch();
  }
}

bool ReplicaFetcher::Gather() {
  const TimePoint patience = Now() + kWritePatience;
  while (true) {
    const TimePoint now = Now();
    EndPauses(now);
    const std::optional<TimePoint> until = GatherUntil(now, patience);
    // The next request waits for all writes of the round, so one wake-up will do.
    const bool awaits_round = awaited_ > 0 && until == patience && reads_producers_in_ != round_;
    LinkMailbox::Mail mail = mailbox_->Take(until, awaits_round ? awaited_ : 1);
    if (mail.stop) return false;
    if (mail.empty() && until && *until <= now) return true;
    TakeIn(std::move(mail));
  }
}

// Without a time: until there is mail.
std::optional<TimePoint> ReplicaFetcher::GatherUntil(TimePoint now, TimePoint patience) {
  if (HoldsTooMuch() && !SuspendSlowLogDirs()) return now + kWritePatience;
  if (awaited_ > 0 && now < patience) return patience;
  const bool asks = session_.wanted() > 0 || !without_ends_.empty();
  if (asks && now >= connect_at_) return now;
  std::optional<TimePoint> until;
  if (!pauses_.empty()) until = pauses_.begin()->first;
  if (asks) until = std::min(until.value_or(connect_at_), connect_at_);
  return until;
}

void ReplicaFetcher::TakeIn(LinkMailbox::Mail mail) {
  for (auto& [ticket, status, at] : mail.worked) TakeInWork(ticket, std::move(status), at);
  for (LinkMailbox::Change& change : mail.changes) {
    if (change.goes_elsewhere) {
      const auto found = slots_.find(change.key);
      if (found != slots_.end() && found->second.state.phase() == Phase::kWriting) {
        found->second.goes_elsewhere = true;
        continue;
      }
    }
    Drop(change.key);
    if (change.goes_elsewhere) options_.has_let_go(change.key, change.progress.get());
    if (change.partition == nullptr) continue;
    const LeaderEpoch epoch = change.partition->leader_epoch;
    Slot& slot = slots_
                     .emplace(change.key, Slot{.number = ++last_number_,
                                               .partition = std::move(change.partition),
                                               .progress = std::move(change.progress),
                                               .state = {epoch, options_.settings.backoff}})
                     .first->second;
    GoOn(change.key, slot);
    hurry_until_ = Now() + kSwarm;
  }
}

void ReplicaFetcher::TakeInWork(const LinkMailbox::Ticket& ticket, Status status, TimePoint at) {
  Slot* const slot = Find(ticket);
  if (auto append = slot != nullptr ? std::exchange(slot->awaits_producers, {}) : std::nullopt) {
    auto& [work, log_end] = *append;
    if (slot->partition->log->offsets().log_end == log_end)
      return StartWork(ticket, *slot, std::move(work));
    status = Fail(Errc::kOutOfRange, "the log end offset changed while producers were read");
  }
  for (auto& [dir, writes] : suspended_) writes.erase(ticket.number);
  std::erase_if(suspended_, [](const auto& dir) { return dir.second.empty(); });
  if (slot == nullptr) return;
  speeds_.NoteWrite(slot->partition->log->log_dir_index(), at - slot->work_began);
  CHECK_GT(writing_, 0U);
  --writing_;
  if (slot->round == round_) --awaited_;
  if (!status.has_value()) {
    LOG_EVERY_T(WARNING, 10) << "replica cannot be written partition=" << slot->partition->tp
                             << " error=\"" << status.error().detail << '"';
  }
  slot->state.OnWriteDone(status, Now());
  if (slot->goes_elsewhere) {
    const std::shared_ptr<FollowProgress> progress = slot->progress;
    Drop(ticket.key);
    return options_.has_let_go(ticket.key, progress.get());
  }
  if (status.has_value()) {
    session_.Written(ticket.key, FollowerState::Next(*slot->partition->log));
  }
  GoOn(ticket.key, *slot);
}

void ReplicaFetcher::EndPauses(TimePoint now) {
  while (!pauses_.empty() && pauses_.begin()->first <= now) {
    const LinkMailbox::Ticket ticket = pauses_.begin()->second;
    pauses_.erase(pauses_.begin());
    Slot* const slot = Find(ticket);
    if (slot == nullptr) continue;
    if (slot->state.needs_response()) session_.Lost();
    slot->state.EndPause();
    GoOn(ticket.key, *slot);
  }
}

// An answer is kept whole as long as one of its batches waits for a slow disk.
bool ReplicaFetcher::HoldsTooMuch() {
  std::erase_if(held_, [](const auto& answer) { return answer.first.expired(); });
  std::size_t bytes = 0;
  for (const auto& answer : held_) bytes += answer.second;
  return writing_ > 0 && bytes > std::min(kHeldBytesMax, ProcessMemory::Own().Headroom() / 8);
}

// Counts the held responses for the slow directories instead of the link. False: that helps nobody.
bool ReplicaFetcher::SuspendSlowLogDirs() {
  const TimePoint now = Now();
  if (now < check_slow_at_) return false;
  check_slow_at_ = now + kWritePatience;
  std::set<int> active, slow;
  for (const auto& [key, slot] : slots_) {
    const int dir = slot.partition->log->log_dir_index();
    if (suspended_.contains(dir)) continue;
    active.insert(dir);
    if (slot.state.phase() == Phase::kWriting && now - slot.work_began >= kSlowWrite)
      slow.insert(dir);
  }
  if (slow.empty() || slow == active) return false;
  held_.clear();
  for (const auto& [key, slot] : slots_) {
    const int dir = slot.partition->log->log_dir_index();
    if (slow.contains(dir) && slot.state.phase() == Phase::kWriting)
      suspended_[dir].insert(slot.number);
  }
  for (auto& [key, slot] : slots_) {
    if (session_.OffsetOf(key) && slow.contains(slot.partition->log->log_dir_index()))
      GoOn(key, slot);
  }
  return true;
}

bool ReplicaFetcher::Connect() {
  // The leader may have been started anew while the link slept.
  if (connection_ != nullptr && connection_->is_closed()) {
    connection_.reset();
    session_.Lost();
  }
  if (connection_ != nullptr) return true;
  const Result<HostPort> address = options_.address();
  if (!address) return Lose(address.error()), false;
  PeerOptions peer = options_.peer;
  peer.node_id = options_.leader;
  peer.timeout = std::min(peer.timeout, kConnectMax);
  Result<std::unique_ptr<PeerConnection>> opened = PeerConnection::Open(*address, peer);
  if (!opened) return Lose(opened.error()), false;
  connection_ = std::move(*opened);
  connection_->set_timeout(options_.peer.timeout);
  const bool ships =
      Now() >= ship_at_ && connection_->VersionOf<protocol::FetchWriteBatchesRequest>().has_value();
  // What a session knows of the follower's progress is not the same in both.
  if (ships != ships_.exchange(ships, std::memory_order_relaxed)) session_.Lost();
  connected_.store(true, std::memory_order_relaxed);
  return true;
}

// One line when the leader is lost, and one when it is back.
void ReplicaFetcher::Lose(const Error& why) {
  connection_.reset();
  connected_.store(false, std::memory_order_relaxed);
  session_.Lost();
  if (failures_ == 0 && !mailbox_->stopped()) {
    LOG(WARNING) << "replica fetcher disconnected leader=" << options_.leader << " error=\""
                 << why.detail << '"';
  }
  const int doublings = std::min(failures_++, 10);
  connect_at_ =
      Now() + std::min(kFirstReconnectPause * (1 << doublings), options_.settings.backoff);
}

void ReplicaFetcher::NoteAnswer() {
  if (failures_ > 0) LOG(INFO) << "replica fetcher reconnected leader=" << options_.leader;
  failures_ = 0;
  unanswered_ = 0;
}

void ReplicaFetcher::NoteNoAnswer() {
  if (!ships() || ++unanswered_ < kUnansweredMax) return;
  unanswered_ = 0;
  ship_at_ = Now() + kFetchInstead;
  LOG(WARNING) << "invalid FetchWriteBatches responses, falling back to Fetch"
               << " leader=" << options_.leader;
}

void ReplicaFetcher::AskForEnds() {
  std::vector<std::pair<PartitionKey, Slot*>> slots;
  std::vector<LogEndsWanted> wanted;
  for (const PartitionKey& key : without_ends_) {
    const auto found = slots_.find(key);
    if (found == slots_.end() || found->second.state.phase() != Phase::kLookingForEnds) continue;
    slots.emplace_back(key, &found->second);
    wanted.push_back({found->second.partition->tp, found->second.state.epoch()});
  }
  if (!slots.empty()) {
    if (!mailbox_->BeginCall(*connection_, LinkMailbox::WaitsFor::kAnswer)) return;
    const auto ends = AskForLogEnds(*connection_, options_.own_id, wanted);
    mailbox_->EndCall();
    if (!ends) return Lose(ends.error());  // it is asked again
    for (const auto& [key, slot] : slots) {
      const LogEnds& leader = ends->at(slot->partition->tp);
      if (leader.error != ErrorCode::kNone) {
        slot->state.EndsRefused(leader.error, Now());
        GoOn(key, *slot);
        continue;
      }
      Perform(key, *slot,
              slot->state.OnLeaderOffsets(leader.log_start, leader.log_end, *slot->partition->log,
                                          Now()));
    }
  }
  without_ends_.clear();
}

void ReplicaFetcher::Fetch() {
  const std::chrono::milliseconds wait = WaitMax();
  const auto waits_for =
      wait > kShortWait ? LinkMailbox::WaitsFor::kNews : LinkMailbox::WaitsFor::kAnswer;
  if (!mailbox_->BeginCall(*connection_, waits_for)) return;
  const LinkSession::Request request = session_.Next();
  const Result<LeaderAnswers> answers = Call(request, wait);
  const bool given_up = mailbox_->EndCall();
  ++round_;
  awaited_ = 0;
  if (answers.has_value()) {
    if (session_.Answered(answers->error, answers->session_id)) {
      NoteAnswer();
      TakeAnswers(*answers);
    } else if (request.epoch == 0) {
      // There was no session that it could have forgotten.
      NoteNoAnswer();
      return Lose({Errc::kInternal, "it returned " + std::string(ToString(answers->error))});
    }
  }
  if (given_up) {
    // Kafka's brokers take for told what was in an answer that nobody has read.
    if (!answers) ships() ? session_.GivenUp() : session_.Lost();
    connection_.reset();  // there is a new one at once
  } else if (!answers) {
    NoteNoAnswer();
    Lose(answers.error());
  }
}

std::chrono::milliseconds ReplicaFetcher::WaitMax() const {
  const TimePoint now = Now();
  std::chrono::milliseconds wait = options_.settings.wait_max;
  if (writing_ > 0 || now < hurry_until_) wait = std::min(wait, kShortWait);
  if (!pauses_.empty()) {
    wait = std::min(wait, std::chrono::ceil<std::chrono::milliseconds>(
                              std::max(pauses_.begin()->first - now, TimePoint::duration(1))));
  }
  return wait;
}

Result<LeaderAnswers> ReplicaFetcher::Call(const LinkSession::Request& request,
                                           std::chrono::milliseconds wait) {
  const FetchTerms terms{.own_id = options_.own_id,
                         .broker_epoch = options_.broker_epoch(),
                         .wait = wait,
                         .settings = options_.settings};
  const TimePoint due = Now() + wait;
  connection_->set_timeout(wait + patience_);
  Result<LeaderAnswers> answers =
      ships() ? CallFetchWriteBatches(*connection_, terms, request, session_)
              : CallFetch(*connection_, terms, request);
  LearnPatience(Now() - due, answers.has_value());
  return answers;
}

// What was sent over a link that was cut is sent again less and less often, so the link may be
// whole for long before an answer comes: it comes sooner over a new connection. A leader that is
// only slow gets more time.
void ReplicaFetcher::LearnPatience(std::chrono::nanoseconds late, bool is_answered) {
  if (late >= patience_) {
    patience_ = std::min(2 * patience_, std::max(options_.patience, options_.peer.timeout));
  } else if (is_answered && late < options_.patience) {
    patience_ = options_.patience;
  }
}

void ReplicaFetcher::TakeAnswers(const LeaderAnswers& answers) {
  if (answers.bytes > 0) held_.emplace_back(answers.frame, answers.bytes);
  // What is little goes into one write with that of other partitions.
  std::optional<engine::CommitBurst> burst;
  std::size_t joined = 0;
  for (const auto& [key, answer] : answers.partitions) {
    if (!burst) burst.emplace();
    TakeAnswer(key, answer);
    joined += answer.bytes();
    if (joined < kJoinedBytesMax) continue;
    burst.reset();
    joined = 0;
  }
}

void ReplicaFetcher::TakeAnswer(const PartitionKey& key, const LeaderAnswer& answer) {
  const auto found = slots_.find(key);
  const std::optional<Offset> asked = session_.OffsetOf(key);
  if (found == slots_.end() || !asked) return;  // nobody has asked for it
  Slot& slot = found->second;
  const engine::PartitionLog& log = *slot.partition->log;
  const TimePoint now = Now();
  if (!answer.shipped.empty()) session_.Shipped(key, answer.shipped.back().last_offset + 1);
  if (*asked != log.offsets().log_end) {
    slot.state.AskedTooEarly(now);
    return GoOn(key, slot);
  }
  if (answer.error == ErrorCode::kNone && !answer.diverging) {
    slot.progress->Note(answer.high_watermark, log.offsets().log_end, now);
  }
  if (options_.throttle != nullptr &&
      slot.progress->throttle() != FollowProgress::Throttle::kNone) {
    options_.throttle->Count(answer.bytes(), now);
  }
  if (answer.error == ErrorCode::kOffsetMovedToTieredStorage) {
    if (slot.partition->config->remote_storage) {
      slot.partition->log->AdoptTier(slot.state.epoch());
    } else {
      LOG_EVERY_T(ERROR, 60) << "a replica cannot follow: the records that it needs are in tiered "
                                "storage that this broker cannot read partition="
                             << slot.partition->tp << " leader=" << options_.leader;
    }
  }
  slot.leader_high_watermark = answer.high_watermark;
  Perform(key, slot, slot.state.Answered(answer, log, now));
}

void ReplicaFetcher::Perform(const PartitionKey& key, Slot& slot, LogWork work) {
  if (RefusesTruncation(slot, work)) {
    slot.has_refused_truncation = true;
    slot.state.OnWriteDone(Fail(Errc::kInvalidArgument, "the truncation is refused"), Now());
    return GoOn(key, slot);
  }
  if (!work.problem.empty()) {
    LOG_EVERY_T(WARNING, 10) << "replica fetch failed, will retry partition=" << slot.partition->tp
                             << " leader=" << options_.leader << " why=\"" << work.problem << '"';
  }
  if (work.refused) refused_.fetch_add(1, std::memory_order_relaxed);
  if (work.kind != LogWork::Kind::kNone) {
    ++writing_;
    slot.round.reset();
    if (!speeds_.WouldDelayOthers(slot.partition->log->log_dir_index())) {
      ++awaited_;
      slot.round = round_;
    }
    slot.work_began = Now();
  }
  if (work.kind == LogWork::Kind::kTruncate || work.kind == LogWork::Kind::kRestart)
    ReportCut(slot, work);
  if (const LinkMailbox::Ticket ticket{key, slot.number}; ReadColdProducers(ticket, slot, work)) {
    slot.awaits_producers.emplace(std::move(work), slot.partition->log->offsets().log_end);
  } else {
    StartWork(ticket, slot, std::move(work));
  }
  GoOn(key, slot);
}

// The append would read them on this thread and under the log's mutex, for which requests wait.
bool ReplicaFetcher::ReadColdProducers(const LinkMailbox::Ticket& ticket, const Slot& slot,
                                       const LogWork& work) {
  const engine::PartitionLog& log = *slot.partition->log;
  if (work.batches.empty() || !options_.read_producers || !engine::HasColdProducers(log))
    return false;
  std::vector<ProducerId> ids;
  for (const SharedBytes& batch : work.batches) {
    const auto header = records::BatchHeader::Parse(batch.view());
    if (header && header->has_producer_id() &&
        engine::AppendReadsProducers(log, header->producer_id))
      ids.push_back(header->producer_id);
  }
  if (ids.empty()) return false;
  reads_producers_in_ = round_;
  options_.read_producers(log.log_dir_index(), [mailbox = mailbox_, ticket, ids = std::move(ids),
                                                partition = slot.partition] {
    try {
      engine::PrefetchProducers(*partition->log, ids);
    } catch (const std::bad_alloc&) {  // the append reads them itself
    }
    mailbox->TellWorked(ticket, {});
  });
  return true;
}

void ReplicaFetcher::StartWork(const LinkMailbox::Ticket& ticket, const Slot& slot, LogWork work) {
  auto done = [mailbox = mailbox_, ticket](Status status) {
    mailbox->TellWorked(ticket, std::move(status));
  };
  StartLogWork(std::move(work), *slot.partition->log, slot.state.epoch(), std::move(done));
}

bool ReplicaFetcher::RefusesTruncation(const Slot& slot, const LogWork& work) const {
  const bool is_at_hole = work.kind == LogWork::Kind::kAppend && work.batches.empty();
  if (work.kind != LogWork::Kind::kTruncate && work.kind != LogWork::Kind::kRestart && !is_at_hole)
    return false;
  const engine::LogOffsets own = slot.partition->log->offsets();
  // A new replica of a compacted log does not know the epochs that compaction has removed, so it
  // reports a divergence although it lacks nothing.
  if (slot.partition->config->cleanup_compact && !slot.has_refused_truncation && !is_at_hole &&
      slot.leader_high_watermark >= std::max(own.high_watermark, Offset(1))) {
    return false;
  }
  // After a crash the high watermark is some seconds old, and that of a new partition still 0.
  const bool loses_committed = is_at_hole || work.to < own.high_watermark || work.to == Offset(0);
  if (!loses_committed || !options_.distrusts_leader ||
      !options_.distrusts_leader(slot.partition->tp)) {
    return false;
  }
  LOG_EVERY_T(ERROR, 10)
      << "refusing to truncate committed records: a replica with a new log "
         "directory may have been elected partition="
      << slot.partition->tp << " leader=" << options_.leader << " to=" << work.to
      << " log_end=" << own.log_end
      << ". To keep them, stop the brokers in the ISR and run "
         "kafka-leader-election --election-type unclean. To set them aside instead, set "
         "the topic's unclean.leader.election.enable=true";
  return true;
}

void ReplicaFetcher::ReportCut(const Slot& slot, const LogWork& work) {
  const engine::LogOffsets own = slot.partition->log->offsets();
  if (work.to < own.high_watermark) {
    cut_records_.fetch_add(static_cast<std::uint64_t>(own.high_watermark.value() - work.to.value()),
                           std::memory_order_relaxed);
    // After an unclean election, as the operator has allowed it.
    LOG_BURST(ERROR, "truncating committed records that the leader does not have")
        << " partition=" << slot.partition->tp << " leader=" << options_.leader
        << " from=" << work.to << " high_watermark=" << own.high_watermark
        << " log_end=" << own.log_end;
    return;
  }
  LOG_BURST(INFO, "truncating log to match leader")
      << " partition=" << slot.partition->tp << " leader=" << options_.leader << " to=" << work.to
      << " log_end=" << own.log_end;
}

void ReplicaFetcher::GoOn(const PartitionKey& key, Slot& slot) {
  const TimePoint now = Now();
  slot.state.AwaitEarlierWrites(*slot.partition->log, now);
  const FollowerState& state = slot.state;
  if (state.phase() != Phase::kFetching) session_.Unwant(key);
  switch (state.phase()) {
    case Phase::kFetching: {
      engine::PartitionLog& log = *slot.partition->log;
      if (const std::optional<Offset> start = state.NewLogStart(log)) {
        log.AdvanceLogStart(*start, [](const Result<Offset>&) {});
      }
      if (const auto pause = PauseOf(slot, now); pause.count() > 0) {
        session_.Unwant(key);
        pauses_.emplace(now + pause, LinkMailbox::Ticket{key, slot.number});
      } else {
        session_.Want(key, {state.epoch(), FollowerState::Next(log)});
      }
      break;
    }
    case Phase::kLookingForEnds:
      without_ends_.push_back(key);
      break;
    case Phase::kPausing:
      pauses_.emplace(state.pause_end(), LinkMailbox::Ticket{key, slot.number});
      break;
    case Phase::kWriting:
    case Phase::kFenced:
      break;
  }
}

// A partition that others wait for need not wait itself.
std::chrono::milliseconds ReplicaFetcher::PauseOf(const Slot& slot, TimePoint now) const {
  if (!suspended_.empty() && suspended_.contains(slot.partition->log->log_dir_index()))
    return kSlowWrite;
  // The next fetch could bring it into the ISR, and then it could be elected without its index.
  if (!slot.progress->is_in_isr() && engine::IsKeyIndexBehind(*slot.partition->log) &&
      slot.progress->records(slot.partition->log->offsets().log_end) == 0)
    return kKeyIndexPause;
  const bool may_wait = options_.throttle != nullptr &&
                        slot.progress->throttle() == FollowProgress::Throttle::kWaits &&
                        !slot.progress->is_complete(slot.partition->log->offsets().log_end);
  return may_wait ? options_.throttle->Pause(now) : std::chrono::milliseconds(0);
}

void ReplicaFetcher::Drop(const PartitionKey& key) {
  const auto found = slots_.find(key);
  if (found == slots_.end()) return;
  if (found->second.state.phase() == Phase::kWriting) {
    --writing_;
    if (found->second.round == round_) --awaited_;
  }
  session_.Unwant(key);
  slots_.erase(found);
}

ReplicaFetcher::Slot* ReplicaFetcher::Find(const LinkMailbox::Ticket& ticket) {
  const auto found = slots_.find(ticket.key);
  if (found == slots_.end() || found->second.number != ticket.number) return nullptr;
  return &found->second;
}

}  // namespace gneiss::server

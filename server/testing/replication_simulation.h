// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/records/batch_builder.h"
#include "server/replica/replication/follower_state.h"
#include "server/replica/replication/leader_state.h"
#include "server/testing/memory_partition_log.h"
#include "server/testing/simulated_controller.h"

// Random runs of one partition on three brokers, in simulated time. LeaderState and FollowerState
// are the real ones; log, controller and network are models. Brokers are killed, paused, cut off
// and lose power, an idempotent producer sends again what it got no answer for, and at the end all
// heals. What was acknowledged must be there then, once, and the replicas must be equal.

namespace gneiss::server::replication_simulation {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using testing::MemoryPartitionLog;
using testing::SimulatedController;
using testing::SimulatedImage;

constexpr int kBrokers = SimulatedController::kBrokers;
constexpr int kController = kBrokers;  // as one end of a link
constexpr int kSteps = 1500;
constexpr milliseconds kBackoff{200};
constexpr milliseconds kLagMax{500};

enum class Rule {
  kNone,
  kWatermarkNeedsMinInSync,   // it stands while fewer replicas are in sync
  kSmallerIsrOnceMade,        // it counts when the controller has said so, not when proposed
  kLargerIsrOnceProposed,     // and this one from then on
  kProposalNamesLives,        // the broker epochs in which progress was told
  kJoinsAtWatermark,          // who joins the ISR has all below the watermark
  kJoinsAtEpochStart,         // and all below the start of the epoch
  kProgressOfTheSameLog,      // a replica whose log has parted makes none
  kCutWhereEpochsPart,        // not at the watermark
  kAppendNamesItsEpoch,       // a produce that was looked through before an election
  kNoRoleBeforeRegistration,  // from metadata that are older
  kLeaderKeepsWatermark,      // a new one does not take its log end for it
  kAnswerOfTheLastRequest,    // no other is taken
  kMoreWhenWritten,           // a follower does not ask for it earlier
  kNoFillingOfGaps,           // a log that has lost its tail ends there
  kProofOfCleanStop,          // or the controller must know
  kOnlyLeadersExpire,         // a follower takes the log start over, whatever its clock says
  kProducersFollowCuts,       // what is known of a producer goes back with the log
};

// What a record says: who wrote it, and the how manieth of his it is.
struct Value {
  std::int64_t producer = -1;
  std::int32_t sequence = -1;
  auto operator<=>(const Value&) const = default;
};
constexpr std::int64_t kIdempotent = 1;  // the others write each record once
constexpr std::int64_t kFiller = 2;

inline Value ValueOf(const MemoryPartitionLog::Batch& batch) {
  const auto header = records::BatchHeader::Parse(batch.bytes.view()).value();
  return {header.producer_id.value(), header.base_sequence};
}

inline records::ValidatedBatch BatchOf(const Value& value) {
  records::BatchBuilder builder({.producer_id = ProducerId(value.producer),
                                 .producer_epoch = 0,
                                 .base_sequence = value.sequence});
  builder.Add("k", "v", 1000);
  return testing::ReadyToAppend(builder.Build().value());
}

struct Request {
  std::uint64_t number = 0;
  LeaderEpoch epoch;
  FollowerState::Position position;
  std::int64_t broker_epoch = -1;
  bool for_ends = false;  // ListOffsets
};

struct Answer {
  std::uint64_t number = 0;
  LeaderAnswer fetched{};
  Offset log_start{};
  Offset log_end{};
};

struct Broker {
  explicit Broker(int broker_id) : id(broker_id), log(TopicPartition{"t", PartitionId(0)}) {
    log.HoldWork();
  }

  const int id;
  MemoryPartitionLog log;
  Offset synced;            // a power cut keeps at least so much
  Offset stored_watermark;  // that a restart finds
  std::int64_t epoch = 0;   // of its registration
  std::optional<std::int64_t> proof;
  bool up = true, paused = false;

  std::size_t seen = 0;  // images
  SimulatedImage image;
  LeaderEpoch role_epoch = kNoLeaderEpoch;
  std::unique_ptr<LeaderState> leads;
  std::unique_ptr<FollowerState> follows;
  std::uint64_t asked = 0;  // number of the request under way; 0: none
  bool proposes = false;    // a proposal is on its way
  std::vector<std::pair<LeaderEpoch, Value>> looked_through;  // produces that are not appended yet
  std::vector<std::pair<Offset, Value>> waiting;              // appends that are not answered yet
  std::optional<Offset> not_written;                          // kMoreWhenWritten: what a kill takes
  Value remembered{kIdempotent, 0};  // kProducersFollowCuts: the last it has ever had
};

class Simulation {
 public:
  // `controller` replaces the model of Kafka's.
  Simulation(std::uint64_t seed, Rule broken, testing::PartitionController* controller = nullptr)
      : random_(seed),
        broken_(broken),
        model_(Chance(0.5)),
        controller_(controller != nullptr ? *controller : model_) {
    for (int id = 0; id < kBrokers; ++id) {
      brokers_.push_back(std::make_unique<Broker>(id));
      brokers_.back()->epoch = controller_.now().broker_epochs.at(static_cast<std::size_t>(id));
      Apply(*brokers_.back());
    }
  }

  // What went wrong first; empty: nothing.
  const std::string& Run(int steps = kSteps) {
    for (int i = 0; i < steps && problem_.empty(); ++i) Step();
    if (problem_.empty()) Heal();
    return problem_;
  }
  std::size_t acknowledged() const { return acknowledged_.size(); }

 private:
  bool Off(Rule rule) const { return broken_ == rule; }
  std::int64_t Pick(std::int64_t from, std::int64_t to) {
    return std::uniform_int_distribution<std::int64_t>(from, to)(random_);
  }
  bool Chance(double part) { return std::bernoulli_distribution(part)(random_); }
  void Blame(std::string what) {
    if (problem_.empty()) problem_ = std::move(what);
  }
  bool IsCut(int from, int to) const { return cut_.contains({from, to}); }

  // ---- Metadata ----

  void Apply(Broker& broker) {
    if (broker.seen >= controller_.images().size()) return;
    broker.image = controller_.images()[broker.seen++];
    const PartitionImage& partition = broker.image.partition;
    if (partition.leader_epoch <= broker.role_epoch) {
      if (broker.leads == nullptr) return;
      broker.leads->Changed(partition, MinInSync(), now_);
      return Led(broker);
    }
    broker.role_epoch = partition.leader_epoch;
    broker.waiting.clear();
    broker.asked = 0;
    broker.proposes = false;
    broker.leads.reset();
    broker.follows.reset();
    if (partition.leader != BrokerId(broker.id)) {
      EXPECT_TRUE(broker.log.BecomeFollower(broker.role_epoch).has_value());
      broker.follows = std::make_unique<FollowerState>(broker.role_epoch, kBackoff);
      return;
    }
    CheckHasAll("leader ", broker, broker.role_epoch);
    EXPECT_TRUE(
        broker.log.BecomeLeader(broker.role_epoch, engine::Replication::kReplicated).has_value());
    if (Off(Rule::kLeaderKeepsWatermark)) broker.log.ReplicatedTo(broker.role_epoch, kEndless);
    const Offset start = Off(Rule::kJoinsAtEpochStart) ? Offset(0) : EndOf(broker);
    broker.leads = std::make_unique<LeaderState>(
        LeaderState::Terms{.self = BrokerId(broker.id), .lag_max = kLagMax}, partition, MinInSync(),
        start, now_);
    Led(broker);
  }

  std::int32_t MinInSync() const {
    return Off(Rule::kWatermarkNeedsMinInSync) ? 1 : SimulatedController::kMinInSync;
  }
  static Offset EndOf(const Broker& broker) { return broker.log.offsets().log_end; }

  // ---- The leader ----

  Offset ReplicatedTo(const Broker& broker) const {
    const LeaderState& state = *broker.leads;
    const bool isr_alone_has_all = Off(Rule::kLargerIsrOnceProposed) &&
                                   state.isr().size() >= SimulatedController::kMinInSync &&
                                   state.HoldersOf(EndOf(broker)).size() + 1 == state.isr().size();
    return isr_alone_has_all ? EndOf(broker) : state.replicated_to();
  }

  // After each change of its state.
  void Led(Broker& broker) {
    broker.log.ReplicatedTo(broker.role_epoch, ReplicatedTo(broker));
    const Offset watermark = broker.log.offsets().high_watermark;
    std::erase_if(broker.waiting, [&](const auto& append) {
      if (append.first >= watermark) return false;
      Acknowledge(broker, append.first, append.second);
      return true;
    });
    const IsrProposal* const proposal = broker.leads->proposal();
    if (proposal == nullptr || broker.proposes) return;
    broker.proposes = true;
    const IsrProposal asked = *proposal;
    const bool shrinks = asked.isr.size() < broker.leads->isr().size();
    if (Off(Rule::kSmallerIsrOnceMade) && shrinks) {
      IsrAnswer answer{
          .leader_epoch = asked.leader_epoch, .partition_epoch = asked.partition_epoch, .isr = {}};
      for (const auto& member : asked.isr) answer.isr.push_back(member.id);
      broker.leads->OnAlterPartitionResponse(asked, answer, now_);
    }
    SendAtAnyPace([this, &broker, asked, life = broker.epoch] {
      if (IsCut(broker.id, kController)) return Answered(broker, life, asked, std::nullopt);
      IsrProposal sent = asked;
      if (Off(Rule::kProposalNamesLives)) {
        for (auto& member : sent.isr) member.broker_epoch = kNoBrokerEpoch;
      }
      controller_.AlterPartition(
          broker.id, life, sent,
          std::bind_front(&Simulation::SendBack, this, std::ref(broker), life, asked));
    });
  }

  void SendBack(Broker& broker, std::int64_t life, const IsrProposal& asked,
                const std::optional<IsrAnswer>& answer) {
    if (answer && answer->partition_epoch == controller_.now().partition.partition_epoch) {
      for (const BrokerId id : answer->isr)
        CheckInSync(*brokers_.at(static_cast<std::size_t>(id.value())));
    }
    const bool lost = Chance(0.05);
    Send([this, &broker, asked, life, answer, lost] {
      Answered(broker, life, asked, lost ? std::nullopt : answer);
    });
  }

  void Answered(Broker& broker, std::int64_t life, const IsrProposal& asked,
                const std::optional<IsrAnswer>& answer) {
    if (!broker.up || broker.epoch != life || broker.leads == nullptr) return;
    if (asked.leader_epoch != broker.role_epoch) return;
    broker.proposes = false;
    if (answer) broker.leads->OnAlterPartitionResponse(asked, *answer, now_);
    Led(broker);
  }

  // As the handlers of Fetch and ListOffsets do.
  Answer Serve(Broker& leader, int follower, const Request& request) {
    const engine::LogOffsets own = leader.log.offsets();
    Answer answer{.number = request.number, .log_start = own.log_start, .log_end = own.log_end};
    LeaderAnswer& fetched = answer.fetched;
    if (leader.leads == nullptr || request.epoch != leader.role_epoch) {
      fetched.error = leader.leads == nullptr             ? ErrorCode::kNotLeaderOrFollower
                      : request.epoch < leader.role_epoch ? ErrorCode::kFencedLeaderEpoch
                                                          : ErrorCode::kUnknownLeaderEpoch;
      return answer;
    }
    if (request.for_ends) return answer;
    const FollowerState::Position& at = request.position;
    if (at.offset < own.log_start) {
      fetched.error = ErrorCode::kOffsetOutOfRange;
      return answer;
    }
    if (at.last_epoch != kNoLeaderEpoch && !Off(Rule::kCutWhereEpochsPart)) {
      const engine::EpochEnd end = leader.log.EndOffsetForEpoch(at.last_epoch);
      if (end.end_offset == kNoOffset) {
        fetched.error = ErrorCode::kOffsetOutOfRange;
        return answer;
      }
      if (end.leader_epoch < at.last_epoch || end.end_offset < at.offset) {
        fetched.diverging = end;
        if (Off(Rule::kProgressOfTheSameLog)) {
          Progress(leader, follower, request, std::min(at.offset, own.log_end));
        }
        return answer;
      }
    }
    if (at.offset > own.log_end) {
      fetched.error = ErrorCode::kOffsetOutOfRange;
      return answer;
    }
    fetched.error = Progress(leader, follower, request, at.offset);
    if (fetched.error != ErrorCode::kNone) return answer;
    fetched.high_watermark = leader.log.offsets().high_watermark;
    fetched.log_start = own.log_start;
    const auto read = leader.log.Read(
        at.offset,
        {.bytes_max = static_cast<std::size_t>(Pick(0, 400)), .upper_bound = own.log_end});
    std::string bytes;
    for (const SharedBytes& batch : read.value().batches) bytes += batch.text();
    fetched.records = SharedBytes::Own(std::move(bytes));
    return answer;
  }

  ErrorCode Progress(Broker& leader, int follower, const Request& request, Offset end) {
    const auto index = static_cast<std::size_t>(follower);
    const ErrorCode error = leader.leads->OnFetch(
        {.id = BrokerId(follower),
         .broker_epoch = request.broker_epoch,
         .registered_epoch = leader.image.broker_epochs.at(index),
         .may_join = !leader.image.fenced.at(index)},
        {.end = end, .log_start = request.position.log_start}, EndOf(leader), now_);
    if (leader.leads->MayJoin(BrokerId(follower))) {
      const bool held = leader.log.HoldAt(leader.role_epoch, end);
      if (held || Off(Rule::kJoinsAtWatermark)) leader.leads->Join(BrokerId(follower));
    }
    Led(leader);
    return error;
  }

  void Append(Broker& broker) {
    const auto [epoch, value] = broker.looked_through.front();
    broker.looked_through.erase(broker.looked_through.begin());
    std::optional<Offset> offset;
    if (Off(Rule::kAppendNamesItsEpoch)) {
      offset = broker.log.Put(BatchOf(value)).base_offset;
    } else {
      broker.log.Append(BatchOf(value), {.as = epoch},
                        [&offset](const Result<engine::AppendResult>& result) {
                          if (result) offset = result->base_offset;
                        });
    }
    if (!offset || broker.leads == nullptr) return;
    broker.waiting.emplace_back(*offset, value);
    Led(broker);
  }

  // ---- The idempotent producer, with one batch in flight ----

  // The last batch of it that the broker knows of, below an offset.
  static std::pair<Value, Offset> LastOfProducer(const Broker& broker, Offset below = kEndless) {
    std::pair<Value, Offset> last{{kIdempotent, 0}, kNoOffset};
    for (const auto& batch : broker.log.batches()) {
      if (batch.base >= below) break;
      const Value value = ValueOf(batch);
      if (value.producer == kIdempotent) last = {value, batch.base};
    }
    return last;
  }

  void SendAgain(Broker& broker) {
    if (broker.leads == nullptr) return;
    const Value value{kIdempotent, next_sequence_};
    auto [last, offset] = LastOfProducer(broker);
    if (Off(Rule::kProducersFollowCuts)) last = std::max(last, broker.remembered);
    if (last.sequence + 1 < value.sequence) return;  // out of order
    if (last.sequence < value.sequence) {
      offset = broker.log.Put(BatchOf(value)).base_offset;
      broker.remembered = value;
    }
    broker.waiting.emplace_back(offset, value);  // a duplicate is answered like its original
    Led(broker);
  }

  // ---- The follower ----

  void Ask(Broker& broker) {
    if (broker.follows == nullptr || broker.asked != 0) return;
    FollowerState& state = *broker.follows;
    if (state.phase() == FollowerState::Phase::kPausing && now_ >= state.pause_end()) {
      state.EndPause();
    }
    const bool for_ends = state.phase() == FollowerState::Phase::kLookingForEnds;
    if (!for_ends && state.phase() != FollowerState::Phase::kFetching) return;
    const BrokerId leader = broker.image.partition.leader;
    if (leader < BrokerId(0)) return;
    broker.asked = ++last_request_;
    const Request request{.number = broker.asked,
                          .epoch = state.epoch(),
                          .position = FollowerState::Next(broker.log),
                          .broker_epoch = broker.epoch,
                          .for_ends = for_ends};
    Deliver(*brokers_.at(static_cast<std::size_t>(leader.value())), broker, request);
  }

  // There and back. Both ends have to be those that began, and neither may be cut off.
  void Deliver(Broker& leader, Broker& follower, const Request& request) {
    Send([this, &leader, &follower, request, life = leader.epoch, own_life = follower.epoch] {
      if (!leader.up || leader.epoch != life || IsCut(follower.id, leader.id)) {
        return Take(follower, own_life, request, std::nullopt);
      }
      if (leader.paused) return Deliver(leader, follower, request);
      const Answer answer = Serve(leader, follower.id, request);
      if (IsCut(leader.id, follower.id) || Chance(0.03)) {
        Take(follower, own_life, request, std::nullopt);
        // The connection is gone, so nobody takes this for the answer to a later request.
        if (!Off(Rule::kAnswerOfTheLastRequest)) return;
      }
      Send([this, &follower, own_life, request, answer] {
        Take(follower, own_life, request, answer);
      });
    });
  }

  void Take(Broker& broker, std::int64_t life, const Request& request,
            const std::optional<Answer>& answer) {
    if (!broker.up || broker.epoch != life || broker.follows == nullptr) return;
    if (broker.paused) {
      return Send([this, &broker, life, request, answer] { Take(broker, life, request, answer); });
    }
    if (broker.asked != request.number && !Off(Rule::kAnswerOfTheLastRequest)) return;
    broker.asked = 0;
    if (!answer) return;
    FollowerState& state = *broker.follows;
    if (!request.for_ends && state.phase() == FollowerState::Phase::kFetching) {
      return Perform(broker, state.Answered(answer->fetched, broker.log, now_));
    }
    if (!request.for_ends || state.phase() != FollowerState::Phase::kLookingForEnds) return;
    if (answer->fetched.error != ErrorCode::kNone) {
      return state.EndsRefused(answer->fetched.error, now_);
    }
    Perform(broker, state.OnLeaderOffsets(answer->log_start, answer->log_end, broker.log, now_));
  }

  void Perform(Broker& broker, LogWork work) {
    const LeaderEpoch epoch = broker.role_epoch;
    if (work.replicated_to) broker.log.ReplicatedTo(epoch, *work.replicated_to);
    auto done = [this, &broker, epoch](const Status& status) {
      if (broker.role_epoch == epoch) broker.follows->OnWriteDone(status, now_);
    };
    switch (work.kind) {
      case LogWork::Kind::kNone:
        break;
      case LogWork::Kind::kAppend:
        broker.log.AppendFetched(epoch, std::move(work.batches), std::move(done));
        if (Off(Rule::kMoreWhenWritten)) {
          if (!broker.not_written) broker.not_written = EndOf(broker);
          broker.log.FinishWork();
        }
        break;
      case LogWork::Kind::kTruncate:
        broker.log.Truncate(epoch, work.to, std::move(done));
        break;
      case LogWork::Kind::kRestart:
        broker.log.TruncateFullyAndStartAt(epoch, work.to, std::move(done));
        break;
    }
    TakeOverLogStart(broker);
  }

  void TakeOverLogStart(Broker& broker) {
    const std::optional<Offset> start = broker.follows->NewLogStart(broker.log);
    if (start) broker.log.AdvanceLogStart(*start, [](const Result<Offset>&) {});
  }

  void Write(Broker& broker) {
    broker.not_written.reset();
    broker.log.FinishWork();
    broker.synced = std::min(broker.synced, EndOf(broker));
    if (broker.follows != nullptr) {
      TakeOverLogStart(broker);
      broker.remembered = std::max(broker.remembered, LastOfProducer(broker).first);
    }
  }

  // ---- Faults ----

  enum class Stop { kClean, kKilled, kPowerCut };

  void Halt(Broker& broker, Stop how) {
    broker.up = false;
    controller_.OnProcessEnded(broker.id);
    const Offset end =
        broker.not_written ? std::min(*broker.not_written, EndOf(broker)) : EndOf(broker);
    const Offset kept =
        how == Stop::kPowerCut ? Offset(Pick(broker.synced.value(), end.value())) : end;
    broker.proof = how == Stop::kClean || Off(Rule::kProofOfCleanStop) ? std::optional(broker.epoch)
                                                                       : std::nullopt;
    if (Chance(0.5)) broker.stored_watermark = broker.log.offsets().high_watermark;
    broker.log.Restart(kept, broker.stored_watermark);
    while (Off(Rule::kNoFillingOfGaps) && EndOf(broker) < end) {
      broker.log.Put(BatchOf({kFiller, ++written_}));
    }
    broker.synced = std::min(how == Stop::kClean ? end : broker.synced, EndOf(broker));
    broker.not_written.reset();
    broker.leads.reset();
    broker.follows.reset();
    broker.looked_through.clear();
    broker.waiting.clear();
  }

  void Start(Broker& broker) {
    const std::size_t before = controller_.images().size() - 1;
    const std::optional<std::int64_t> epoch = controller_.Register(broker.id, broker.proof);
    if (!epoch) return;
    broker.up = true;
    broker.paused = broker.proposes = false;
    broker.asked = 0;
    broker.role_epoch = kNoLeaderEpoch;
    broker.epoch = *epoch;
    broker.seen = Off(Rule::kNoRoleBeforeRegistration) ? before : controller_.images().size() - 1;
    if (Off(Rule::kCutWhereEpochsPart)) {
      broker.log.Restart(broker.log.offsets().high_watermark, broker.stored_watermark);
    }
  }

  // The controllers cannot tell a kill from a power cut. So any number may be killed, but one that
  // loses power has to be the only one without a proof until all are in sync: else they may elect
  // it. Controllers that elect the longest log survive the death of all others along with it.
  void Crash(Broker& broker, Stop how) {
    const bool all_up = std::ranges::all_of(brokers_, [](const auto& one) { return one->up; });
    if (all_up && controller_.now().partition.isr.size() == kBrokers) unhealed_.reset();
    if (unhealed_ && (how == Stop::kPowerCut || unhealed_ == Stop::kPowerCut)) return;
    unhealed_ = how;
    Halt(broker, how);
    if (!controller_.elects_longest_log() || Chance(0.7)) return;
    for (const auto& other : brokers_) {
      if (other->up) Halt(*other, Stop::kKilled);
    }
  }

  void CutLink() {
    const auto from = static_cast<int>(Pick(0, kBrokers - 1));
    const std::pair link{from, static_cast<int>(Pick(0, kBrokers))};
    if (!cut_.erase(link)) cut_.insert(link);
  }

  void DeleteRecords(Broker& broker) {
    if (broker.leads == nullptr && !Off(Rule::kOnlyLeadersExpire)) return;
    const engine::LogOffsets own = broker.log.offsets();
    // The model knows its producer from the records alone.
    const Offset last = LastOfProducer(broker, own.high_watermark).second;
    if (last <= own.log_start) return;
    const Offset to(Pick(own.log_start.value(), last.value()));
    if (broker.leads != nullptr) deleted_to_ = std::max(deleted_to_, to);
    broker.log.AdvanceLogStart(to, [](const Result<Offset>&) {});
  }

  // ---- Time ----

  void Send(std::function<void()> message) { flying_.push_back(std::move(message)); }

  // Some take so long that a broker can be restarted meanwhile.
  void SendAtAnyPace(std::function<void()> message) {
    if (!Chance(0.2)) return Send(std::move(message));
    late_.emplace(now_ + milliseconds(Pick(0, 1000)), std::move(message));
  }

  void Pass(milliseconds time) {
    now_ += time;
    controller_.Pass(time);
    while (!late_.empty() && late_.begin()->first <= now_) {
      Send(std::move(late_.extract(late_.begin()).mapped()));
    }
  }

  void Step() {
    Pass(milliseconds(Pick(0, 8)));
    if (!flying_.empty() && Chance(0.35)) {
      const auto next =
          flying_.begin() + Pick(0, std::min<std::int64_t>(2, std::ssize(flying_) - 1));
      const std::function<void()> message = std::move(*next);
      flying_.erase(next);
      return message();
    }
    Broker& broker = *brokers_.at(static_cast<std::size_t>(Pick(0, kBrokers - 1)));
    const std::int64_t roll = Pick(0, 9999);
    if (!broker.up) return roll < 2500 ? Start(broker) : void();
    if (broker.paused) {
      if (roll < 1500) broker.paused = false;
      if (roll > 8500) controller_.Fence(broker.id);
      return;
    }
    if (roll < 1500) return Apply(broker);
    if (roll < 4500) return Ask(broker);
    if (roll < 6500) return Write(broker);
    if (roll < 8900) return Act(broker, roll);
    Harm(broker, roll);
  }

  void Act(Broker& broker, std::int64_t roll) {
    if (roll < 7100) {
      if (broker.leads != nullptr) {
        broker.looked_through.emplace_back(broker.role_epoch, Value{kFiller + 1, ++written_});
      }
    } else if (roll < 7900) {
      if (!broker.looked_through.empty()) Append(broker);
    } else if (roll < 8200) {
      SendAgain(broker);
    } else if (roll < 8500) {
      Consume(broker);
    } else if (roll < 8550) {
      DeleteRecords(broker);
    } else {
      if (broker.leads == nullptr) return;
      broker.leads->MaybeShrinkIsr(EndOf(broker), now_);
      Led(broker);
    }
  }

  void Harm(Broker& broker, std::int64_t roll) {
    if (roll < 9600) {
      Heartbeat(broker);
    } else if (roll < 9650) {
      broker.synced = EndOf(broker);
    } else if (roll < 9700) {
      controller_.Fence(broker.id);
    } else if (roll < 9740) {
      broker.paused = true;
    } else if (roll < 9780) {
      CutLink();
    } else if (roll < 9800) {
      Halt(broker, Stop::kClean);
    } else if (roll < 9860) {
      Crash(broker, roll < 9820 ? Stop::kKilled : Stop::kPowerCut);
    } else if (roll < 9880) {
      now_ += kLagMax;
    }
  }

  void Heartbeat(const Broker& broker) {
    if (IsCut(broker.id, kController) || broker.seen < controller_.images().size()) return;
    controller_.Unfence(broker.id, broker.epoch);
    if (broker.image.partition.leader >= BrokerId(0)) return;
    controller_.ReportLogEnd(broker.id, broker.epoch, broker.log);
  }

  // ---- What must hold ----

  const Value* Find(const Broker& broker, Offset offset) {
    for (const auto& batch : broker.log.batches()) {
      if (batch.base != offset) continue;
      found_ = ValueOf(batch);
      return &found_;
    }
    return nullptr;
  }

  void Acknowledge(const Broker& leader, Offset offset, const Value& value) {
    if (value.producer == kIdempotent && value.sequence == next_sequence_) ++next_sequence_;
    const Value* const there = Find(leader, offset);
    if (offset >= deleted_to_ && (there == nullptr || *there != value)) {
      Blame("a retry is answered as a duplicate of what is not there");
    }
    acknowledged_[offset] = {value, leader.role_epoch};
  }

  // The broker has all that was acknowledged before that epoch.
  void CheckHasAll(const char* role, const Broker& broker, LeaderEpoch before) {
    for (const auto& [offset, record] : acknowledged_) {
      if (offset < deleted_to_ || record.second >= before) continue;
      const Value* const there = Find(broker, offset);
      if (there == nullptr || *there != record.first) {
        return Blame(role + std::to_string(broker.id) + " lacks acknowledged offset " +
                     std::to_string(offset.value()));
      }
    }
  }

  // It may be elected from now on. Of one that is down the controller will hear before that.
  void CheckInSync(const Broker& broker) {
    if (!broker.up) return;
    CheckHasAll("in-sync replica ", broker, controller_.now().partition.leader_epoch + 1);
  }

  void Consume(const Broker& broker) {
    const engine::LogOffsets own = broker.log.offsets();
    if (broker.role_epoch == kNoLeaderEpoch || own.high_watermark <= own.log_start) return;
    const Offset offset(Pick(own.log_start.value(), own.high_watermark.value() - 1));
    const Value* const value = Find(broker, offset);
    if (value == nullptr) return Blame("a committed offset cannot be read");
    if (read_.emplace(offset, *value).first->second != *value) {
      Blame("readers see two records at offset " + std::to_string(offset.value()));
    }
  }

  bool IsHealed() const {
    if (controller_.now().partition.isr.size() < kBrokers) return false;
    const auto equal = [this](const auto& broker) {
      const engine::LogOffsets own = broker->log.offsets();
      return broker->up && broker->seen == controller_.images().size() &&
             own.high_watermark == own.log_end && Kept(*broker) == Kept(*brokers_[0]);
    };
    return std::ranges::all_of(brokers_, equal);
  }

  // A replica may have records that others have deleted: it leads, and had not heard of it.
  std::vector<MemoryPartitionLog::Batch> Kept(const Broker& broker) const {
    std::vector<MemoryPartitionLog::Batch> kept = broker.log.batches();
    std::erase_if(kept, [this](const auto& batch) { return batch.last < deleted_to_; });
    return kept;
  }

  std::string Describe() const {
    const PartitionImage& partition = controller_.now().partition;
    std::string text = "leader " + std::to_string(partition.leader.value()) + ", in sync";
    for (const BrokerId id : partition.isr) text += " " + std::to_string(id.value());
    for (const auto& broker : brokers_) {
      const engine::LogOffsets own = broker->log.offsets();
      text += "; " + std::to_string(broker->id) + " has " + std::to_string(own.log_start.value()) +
              ".." + std::to_string(own.log_end.value()) + ", " +
              std::to_string(own.high_watermark.value()) + " committed";
      if (broker->follows == nullptr) continue;
      text += ", phase " + std::to_string(static_cast<int>(broker->follows->phase()));
    }
    return text;
  }

  void Heal() {
    cut_.clear();
    controller_.Heal();
    for (int round = 0; round < 1000 && problem_.empty() && !IsHealed(); ++round) {
      Pass(milliseconds(20));
      for (const auto& broker : brokers_) {
        if (!broker->up) Start(*broker);
        if (!broker->up) continue;
        broker->paused = false;
        Apply(*broker);
        Ask(*broker);
        Write(*broker);
        Heartbeat(*broker);
        while (!broker->looked_through.empty()) Append(*broker);
        if (broker->leads != nullptr) Led(*broker);
      }
      for (std::size_t left = flying_.size(); left > 0; --left) {
        const std::function<void()> message = std::move(flying_.front());
        flying_.pop_front();
        message();
      }
    }
    if (!problem_.empty()) return;
    if (!IsHealed()) return Blame("the replicas do not become equal: " + Describe());
    const Broker& broker = *brokers_[0];
    for (const auto& [offset, record] : acknowledged_) {
      if (offset < deleted_to_) continue;
      const Value* const there = Find(broker, offset);
      if (there == nullptr || *there != record.first)
        return Blame("an acknowledged record is lost");
    }
    std::set<Value> values;
    for (const auto& batch : broker.log.batches()) {
      if (!values.insert(ValueOf(batch)).second) return Blame("a record is there twice");
    }
  }

  std::mt19937_64 random_;
  const Rule broken_;
  SimulatedController model_;
  testing::PartitionController& controller_;
  std::vector<std::unique_ptr<Broker>> brokers_;
  TimePoint now_{std::chrono::hours(1)};
  std::deque<std::function<void()>> flying_;
  std::multimap<TimePoint, std::function<void()>> late_;
  std::set<std::pair<int, int>> cut_;  // links, one way; kController is one end
  std::optional<Stop> unhealed_;       // the last crash, until all are in sync again
  std::uint64_t last_request_ = 0;
  std::int32_t written_ = 0;
  std::int32_t next_sequence_ = 1;
  std::map<Offset, std::pair<Value, LeaderEpoch>> acknowledged_;
  std::map<Offset, Value> read_;
  Offset deleted_to_;
  Value found_;
  std::string problem_;
};

}  // namespace gneiss::server::replication_simulation

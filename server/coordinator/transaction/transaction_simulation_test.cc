// SPDX-License-Identifier: Apache-2.0

// Producers of both protocols share transactional ids, lose answers, give up and come again, on a
// coordinator that crashes, whose log refuses writes, and whose partitions cannot always be told;
// all of it decided by one seed. In half of the runs the log shares a WAL with the partitions, and
// a crash takes some of its records that nothing has fsynced. What must hold whatever happens:
//   - a transaction is committed in all its partitions or in none;
//   - it is committed if its producer was told so, and not if the producer has never asked for it;
//   - in the end no partition has an open transaction;
//   - what the coordinator knows is what its log says.
//
// GNEISS_TRANSACTION_SEEDS sets the number of runs, GNEISS_TRANSACTION_SEED the first one's seed.

#include <array>
#include <functional>
#include <map>
#include <random>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/coordinator/transaction/testing/simulated_partition.h"
#include "server/coordinator/transaction/testing/transaction_shard_harness.h"

namespace gneiss::server {
namespace {

using enum TransactionResult;
using std::chrono::milliseconds;

const std::array<std::string, 2> kIds = {"t0", "t1"};
const std::array<TopicPartition, 3> kPartitions = {
    {{"orders", PartitionId(0)}, {"orders", PartitionId(1)}, {"logs", PartitionId(0)}}};

// One transaction as its producer sees it.
struct Attempt {
  std::map<int, TopicPartition> writes{};  // that were acknowledged
  bool asked_to_commit = false;
  bool told_committed = false;
  bool told_aborted = false;
};

struct Producer {
  std::string id{};
  std::int16_t version = kTransactionV2;
  ProducerIdentity identity{};
  enum class Next { kInit, kWrite, kEnd } next = Next::kInit;
  std::size_t attempt = 0;  // in attempts_
  std::set<TopicPartition> added{};
  int write = 0;  // that is on its way, or failed
  TopicPartition target{};
  TransactionResult result = kCommit;
  std::shared_ptr<std::optional<ProducerAnswer>> answer{};
};

class Simulation final : public TransactionShardHarness {
 public:
  explicit Simulation(std::uint32_t seed) : random_(seed) {
    const int producers = Chance(2) ? 2 : 4;  // four fence each other, and seldom commit
    for (int i = 0; i < producers; ++i) {
      Producer& producer = producers_.emplace_back();
      producer.id = kIds[static_cast<std::size_t>(i) % kIds.size()];
      producer.version = Chance(2) ? kTransactionV0 : kTransactionV2;
    }
    fails_ = Chance(2);
    if (Chance(2)) {
      is_all_durable_ = true;
      shares_wal_ = [](const auto&, const auto&) { return true; };
      Restart();
    }
    SetAppends(Appends::kHeld);
  }

  void Run() {
    for (int step = 0; step < 400 && !HasFailure(); ++step) Disturb();
    ComeToRest();
    Check();
  }

 private:
  void TestBody() override {}
  bool Chance(unsigned one_in) { return random_() % one_in == 0; }
  int Roll(int sides) { return static_cast<int>(random_() % static_cast<unsigned>(sides)); }

  void Disturb() {
    // Mostly another write covers a deferred one at once.
    if (log_->synced_end() < log_->offsets().log_end && Chance(endings_.empty() ? 40 : 8))
      return Crash();
    const int event = Roll(24);
    if (event < 10) {
      Step(producers_[random_() % producers_.size()]);
    } else if (event < 16) {
      FinishAppend();
    } else if (event < 20) {
      EndSome();
    } else if (event < 22) {
      WriteLate();
    } else if (event == 22) {
      clock_.Advance(milliseconds(Chance(10) ? 61'000 : Roll(80)));
      shard_->Tick();
      shard_->AbortLate();
    } else if (Chance(4)) {
      Crash();
    }
  }

  // --- the coordinator's side ---

  void FinishAppend() {
    if (log_->held_appends() == 0) return;
    const bool fails = fails_ && Chance(5);
    log_->FinishAppend(fails ? Status(Fail(Errc::kDiskFull, "for a moment")) : Status());
  }
  void EndSome() {
    if (endings_.empty()) return;
    Ending ending = TakeEnding();
    std::vector<ErrorCode> codes;
    bool all_know = true;
    for (const TopicPartition& tp : ending.partitions) {
      const bool fails = fails_ && Chance(4);
      codes.push_back(fails ? ErrorCode::kNotEnoughReplicas : partitions_[tp].End(ending.marker));
      if (codes.back() == ErrorCode::kNone) SyncWal();
      all_know &= codes.back() == ErrorCode::kNone;
    }
    if (ending.completion) {
      codes.push_back(all_know && !(fails_ && Chance(5))
                          ? StoreCompletion(std::move(*ending.completion))
                          : ErrorCode::kNotEnoughReplicas);
    }
    ending.answer(std::move(codes));
  }
  // What was on its way to the log may have arrived or not.
  void Crash() {
    shard_->Close(ErrorCode::kNotCoordinator);
    while (log_->held_appends() > 0) {
      log_->FinishAppend(Chance(2) ? Status() : Status(Fail(Errc::kShuttingDown, "")));
    }
    endings_.clear();
    if (shares_wal_) CutPower();
    NewShard();
    shard_->Start(ReadLog());
  }
  void CutPower() {
    late_.clear();  // they were in the same process
    const auto unsynced = log_->offsets().log_end.value() - log_->synced_end().value();
    const Offset end = log_->synced_end() + Roll(static_cast<int>(unsynced) + 1);
    ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(0)));
    log_->Truncate(LeaderEpoch(0), end, [](const Status& cut) { EXPECT_TRUE(cut); });
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(0)));
    SyncWal();
  }
  void SyncWal() {
    log_->Sync([](const Status&) {});
  }
  ErrorCode WriteTo(const TopicPartition& tp, const ProducerIdentity& who, int write) {
    const ErrorCode error = partitions_[tp].Write(who, write);
    if (error == ErrorCode::kNone) SyncWal();
    return error;
  }

  // --- the producers' side ---

  void Step(Producer& producer) {
    if (producer.answer == nullptr) return Send(producer);
    if (producer.answer->has_value()) {
      const ProducerAnswer answer = **producer.answer;
      producer.answer.reset();
      if (Chance(8)) return LoseAnswer(producer);
      return Receive(producer, answer);
    }
    if (Chance(20)) {
      producer.answer.reset();
      LoseAnswer(producer);
    }
  }
  // It asks again, or begins anew as another process would.
  void LoseAnswer(Producer& producer) {
    if (producer.next == Producer::Next::kWrite) {
      End(producer, kAbort);  // whether it was written is not known
    } else if (Chance(6)) {
      BeginAnew(producer);
    }
  }

  void Send(Producer& producer) {
    switch (producer.next) {
      case Producer::Next::kInit:
        producer.answer = Init(producer.id, producer.identity.id == kNoProducerId
                                                ? std::nullopt
                                                : std::optional(producer.identity));
        break;
      case Producer::Next::kWrite:
        SendWrite(producer);
        break;
      case Producer::Next::kEnd:
        if (producer.result == kCommit) attempts_[producer.attempt].asked_to_commit = true;
        producer.answer = TransactionShardHarness::End(producer.id, producer.identity,
                                                       producer.result, producer.version);
        break;
    }
  }

  void SendWrite(Producer& producer) {
    if (producer.write == 0) {
      producer.write = ++writes_;
      producer.target = kPartitions[random_() % kPartitions.size()];
    }
    const TopicPartition& tp = producer.target;
    const bool is_old = producer.version < kTransactionV2;
    if (is_old && !producer.added.contains(tp)) {
      producer.answer = Add(producer.id, producer.identity, {tp}, kTransactionV0);
      return;
    }
    producer.answer = std::make_shared<std::optional<ProducerAnswer>>();
    const auto write = [this, tp, who = producer.identity, number = producer.write,
                        answered = producer.answer](const ProducerAnswer& admitted) {
      const bool is_admitted = admitted.error == ErrorCode::kNone;
      *answered = is_admitted ? ProducerAnswer{.error = WriteTo(tp, who, number)} : admitted;
    };
    if (!is_old) {
      // The partition has itself admitted, and writes a little later.
      return shard_->AddPartitions(producer.id, producer.identity, {tp}, kTransactionV2,
                                   [this, write](const ProducerAnswer& admitted) {
                                     if (admitted.error != ErrorCode::kNone) return write(admitted);
                                     late_.emplace_back(std::bind_front(write, admitted));
                                   });
    }
    if (partitions_[tp].HasOpen(producer.identity.id)) return write({});
    if (shard_->MayLackPartitions(producer.id))
      return shard_->RestorePartitions(producer.id, producer.identity, {tp}, write);
    write({.error = shard_->Verify(producer.id, producer.identity, {tp}).front()});
  }
  void WriteLate() {
    if (late_.empty()) return;
    std::function<void()> write = std::move(late_.front());
    late_.pop_front();
    write();
  }

  void Receive(Producer& producer, const ProducerAnswer& answer) {
    switch (answer.error) {
      case ErrorCode::kNone:
        return Succeed(producer, answer);
      case ErrorCode::kConcurrentTransactions:
      case ErrorCode::kCoordinatorNotAvailable:
      case ErrorCode::kNotCoordinator:
      case ErrorCode::kCoordinatorLoadInProgress:
        return;  // it asks again
      default:
        if (producer.next == Producer::Next::kInit) producer.identity = {};
        BeginAnew(producer);
    }
  }
  void Succeed(Producer& producer, const ProducerAnswer& answer) {
    switch (producer.next) {
      case Producer::Next::kInit:
        producer.identity = answer.producer;
        BeginAttempt(producer);
        break;
      case Producer::Next::kWrite:
        if (producer.version < kTransactionV2 && producer.added.insert(producer.target).second) {
          return;  // the partition was added; the write comes next
        }
        attempts_[producer.attempt].writes.emplace(producer.write, producer.target);
        producer.write = 0;
        if (Chance(3)) End(producer, Chance(3) ? kAbort : kCommit);
        break;
      case Producer::Next::kEnd: {
        Attempt& attempt = attempts_[producer.attempt];
        (producer.result == kCommit ? attempt.told_committed : attempt.told_aborted) = true;
        if (producer.version >= kTransactionV2) producer.identity = answer.producer;
        BeginAttempt(producer);
        break;
      }
    }
  }

  void End(Producer& producer, TransactionResult result) {
    producer.next = Producer::Next::kEnd;
    producer.result = result;
    // By the first protocol there is nothing to end before a partition was added.
    if (producer.version < kTransactionV2 && producer.added.empty()) BeginAnew(producer);
  }
  void BeginAttempt(Producer& producer) {
    producer.next = Producer::Next::kWrite;
    producer.attempt = attempts_.size();
    attempts_.emplace_back();
    producer.added.clear();
    producer.write = 0;
  }
  void BeginAnew(Producer& producer) {
    producer.next = Producer::Next::kInit;
    if (Chance(2)) producer.identity = {};
  }

  // --- the end ---

  void ComeToRest() {
    fails_ = false;
    for (int round = 0; round < 20; ++round) {
      while (!late_.empty()) WriteLate();
      while (log_->held_appends() > 0) log_->FinishAppend();
      while (!endings_.empty()) EndSome();
      clock_.Advance(milliseconds(61'000));
      shard_->Tick();
      shard_->AbortLate();
    }
  }
  void Check() {
    for (auto& [tp, partition] : partitions_) {
      EXPECT_FALSE(partition.HasAnyOpen()) << tp << " has a transaction that nobody ends";
    }
    for (std::size_t i = 0; i < attempts_.size(); ++i) CheckAttempt(i);
    for (const auto& [id, stored] : ReadLog()) {
      TransactionSnapshot known = shard_->Describe(id).state;
      known.last_epoch = kNoEpoch;
      EXPECT_EQ(known, stored) << id;
    }
  }
  void CheckAttempt(std::size_t index) {
    const Attempt& attempt = attempts_[index];
    std::size_t committed = 0;
    for (const auto& [write, tp] : attempt.writes) committed += partitions_[tp].IsCommitted(write);
    EXPECT_TRUE(committed == 0 || committed == attempt.writes.size()) << "torn: " << index;
    if (attempt.told_committed) EXPECT_EQ(committed, attempt.writes.size()) << "lost: " << index;
    if (attempt.told_aborted || !attempt.asked_to_commit) {
      EXPECT_EQ(committed, 0U) << "not asked for: " << index;
    }
  }

  std::mt19937 random_;
  bool fails_ = false;
  std::vector<Producer> producers_;
  std::vector<Attempt> attempts_;
  std::map<TopicPartition, SimulatedPartition> partitions_;
  std::deque<std::function<void()>> late_;  // writes that were admitted
  int writes_ = 0;
};

TEST(TransactionSimulationTest, TransactionsAreWholeWhateverHappens) {
  ForEachSeed("GNEISS_TRANSACTION", 500, [](std::uint32_t seed) { Simulation(seed).Run(); });
}

}  // namespace
}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
//
// Logs whose end is cut off, beside logs that never had that end: nobody may be able to tell them
// apart.
#include "engine/log/truncation.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "engine/rocks_engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/temp_dir.h"
#include "protocol/base/testing/environment.h"

namespace gneiss::engine {
namespace {

using testing::AppendAndWait;
using testing::BatchOf;
using testing::CatchUp;
using testing::From;
using testing::MarkerOf;
using testing::RestartAndWait;
using testing::TruncateAndWait;
using testing::Values;

using Log = std::shared_ptr<PartitionLog>;

// What the state family has of a partition, but for times of the broker's clock and for what only a
// cut leaves.
using Facts = std::map<std::string, std::string>;

class TruncationTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  TruncationTest() { OpenEngine(); }

  void OpenEngine() {
    EngineOptions options;
    options.data_dirs = {dir_.path()};
    options.metadata_dir = dir_.path();
    options.log_end_interval = std::chrono::milliseconds(20);
    options.segments = {.busy_bytes = GetParam(),
                        .quiet_bytes = 20'000,
                        .look_interval = std::chrono::milliseconds(50),
                        .full_bytes_max = std::size_t{4} << 20};
    auto engine = RocksEngine::Open(std::move(options), rocksdb::FileSystem::Default());
    ASSERT_TRUE(engine.has_value()) << engine.error().detail;
    engine_ = std::move(*engine);
  }

  Log OpenLog(int partition, Replication replication) {
    const Engine::PartitionToOpen wanted{
        {"cut", PartitionId(partition)}, topic_id_, config_, replication};
    auto log = std::move(engine_->OpenPartitions({&wanted, 1}).front());
    EXPECT_TRUE(log.has_value()) << log.error().detail;
    return log ? *log : nullptr;
  }

  std::shared_ptr<Family> FamilyOf(const PartitionLog& log) const {
    return engine_->stores().front()->FindFamily({topic_id_, log.topic_partition().partition});
  }

  Facts FactsOf(const PartitionLog& log) const {
    Store& store = *engine_->stores().front();
    const format::PartitionRef ref{topic_id_, log.topic_partition().partition};
    const auto family = store.FindFamily(ref);
    if (family == nullptr) return {};
    const auto taken = store.TakeSegmentsOver(family);  // till then some facts are in memory
    EXPECT_TRUE(taken.has_value());
    const std::string prefix = format::PartitionPrefix(ref);
    const std::unique_ptr<rocksdb::Iterator> it(
        store.db().NewIterator(rocksdb::ReadOptions(), store.state().handle()));
    Facts facts;
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
      const auto key = format::DecodeFactKey(it->key().ToStringView());
      std::string value = it->value().ToString();
      if (key->kind == format::FactKind::kCut || key->kind == format::FactKind::kProducersAt ||
          key->kind == format::FactKind::kCheckpoint || key->kind == format::FactKind::kArrivals) {
        continue;
      }
      if (key->kind == format::FactKind::kProducer) {
        auto producer = format::DecodeProducer(value);
        producer->last_update = 0;
        value = format::EncodeProducer(*producer);
      }
      facts[it->key().ToString().substr(prefix.size())] = value;
    }
    return facts;
  }

  static Values AllOf(const PartitionLog& log) {
    const LogOffsets offsets = log.offsets();
    if (offsets.log_start == offsets.log_end) return {};
    const auto view = log.Read(
        offsets.log_start,
        {.bytes_max = std::numeric_limits<std::size_t>::max(), .upper_bound = offsets.log_end});
    EXPECT_TRUE(view.has_value()) << view.error().detail;
    Values batches;
    for (const SharedBytes& batch : view->batches) batches.emplace_back(AsText(batch.view()));
    return batches;
  }

  void ExpectAlike(const PartitionLog& cut, const PartitionLog& other) {
    const LogOffsets offsets = cut.offsets();
    ASSERT_EQ(offsets.log_start, other.offsets().log_start);
    ASSERT_EQ(offsets.log_end, other.offsets().log_end);
    ASSERT_LE(offsets.high_watermark, offsets.log_end);
    ASSERT_TRUE(AllOf(cut) == AllOf(other));
    EXPECT_EQ(cut.size_bytes(), other.size_bytes());
    for (int epoch = 0; epoch <= other.leader_epoch().value() + 1; ++epoch) {
      const EpochEnd end = cut.EndOffsetForEpoch(LeaderEpoch(epoch));
      const EpochEnd expected = other.EndOffsetForEpoch(LeaderEpoch(epoch));
      EXPECT_EQ(end.end_offset, expected.end_offset) << "epoch " << epoch;
      EXPECT_EQ(end.leader_epoch, expected.leader_epoch) << "epoch " << epoch;
    }
    for (TimestampMs time = 0; time <= 1000; time += 100) {
      const auto found = cut.FindTimestamp(time, offsets.log_end);
      const auto expected = other.FindTimestamp(time, offsets.log_end);
      ASSERT_TRUE(found.has_value() && expected.has_value());
      ASSERT_EQ(found->has_value(), expected->has_value()) << "time " << time;
      if (*found) EXPECT_EQ((*found)->offset, (*expected)->offset) << "time " << time;
    }
    const auto greatest = cut.FindMaxTimestamp(offsets.log_end);
    const auto expected = other.FindMaxTimestamp(offsets.log_end);
    ASSERT_TRUE(greatest.has_value() && expected.has_value());
    ASSERT_EQ(greatest->has_value(), expected->has_value());
    if (*greatest) EXPECT_EQ((*greatest)->offset, (*expected)->offset);
    EXPECT_TRUE(FactsOf(cut) == FactsOf(other));
  }

  void Flush(const PartitionLog& log) {
    const auto family = FamilyOf(log);
    if (family == nullptr) return;
    const auto taken = engine_->stores().front()->TakeSegmentsOver(family);
    ASSERT_TRUE(taken.has_value()) << taken.error().detail;
    ASSERT_TRUE(family->db().Flush(rocksdb::FlushOptions(), family->handle()).ok());
  }

  // Files are cut behind everybody's back.
  void AwaitWork() const {
    std::promise<void> promise;
    engine_->stores().front()->RunInBackground([&] { promise.set_value(); });
    promise.get_future().wait();
  }

  testing::TempDir dir_;
  const Uuid topic_id_ = Uuid::Random();
  LogConfig config_ = testing::kForEver;
  std::unique_ptr<RocksEngine> engine_;
};

TEST_P(TruncationTest, TheBorderLiesBetweenTwoBatches) {
  const Log log = OpenLog(0, Replication::kReplicated);
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1), Replication::kReplicated));
  for (const Values& values : {Values{"a", "b"}, Values{"c", "d", "e"}, Values{"f"}}) {
    ASSERT_TRUE(AppendAndWait(*log, BatchOf(values)));
  }
  EXPECT_EQ(TruncateAndWait(*log, LeaderEpoch(2), Offset(3)).error().code, Errc::kNotLeader);
  ASSERT_TRUE(log->BecomeFollower(LeaderEpoch(2)));
  ASSERT_TRUE(TruncateAndWait(*log, LeaderEpoch(2), Offset(6)));
  EXPECT_EQ(log->offsets().log_end, Offset(6));
  ASSERT_TRUE(TruncateAndWait(*log, LeaderEpoch(2), Offset(4)));
  EXPECT_EQ(log->offsets().log_end, Offset(2)) << "the batch that holds the offset goes as a whole";
  EXPECT_EQ(log->leader_epoch(), LeaderEpoch(1));
  ASSERT_TRUE(TruncateAndWait(*log, LeaderEpoch(2), Offset(0)));
  EXPECT_EQ(log->offsets().log_end, Offset(0));
  EXPECT_EQ(log->leader_epoch(), kNoLeaderEpoch);
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(3)));
  EXPECT_EQ(AppendAndWait(*log, BatchOf({"g"}))->base_offset, Offset(0));
}

// The cut was in the old leader's interest; a new one may be elected while it waits for its turn.
TEST_P(TruncationTest, ALogThatIsElectedMeanwhileKeepsItsEnd) {
  const Log log = OpenLog(0, Replication::kReplicated);
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1)));
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(AppendAndWait(*log, BatchOf({"a"})));
  ASSERT_TRUE(log->BecomeFollower(LeaderEpoch(2)));
  std::optional<FamilyClaim> claim = FamilyClaim::Try(FamilyOf(*log));
  ASSERT_TRUE(claim.has_value());
  std::future<Status> cut = std::async(
      std::launch::async, [&] { return TruncateAndWait(*log, LeaderEpoch(2), Offset(1)); });
  const auto& stored = static_cast<const RocksPartitionLog&>(*log);
  while (stored.GetView().has_value()) std::this_thread::yield();  // until it is held for the cut
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(3)));
  const bool has_ended = cut.wait_for(std::chrono::seconds(60)) == std::future_status::ready;
  claim.reset();
  EXPECT_TRUE(has_ended) << "producers waited until others were done with the files";
  const Status done = cut.get();
  ASSERT_FALSE(done.has_value());
  EXPECT_EQ(done.error().code, Errc::kNotLeader);
  EXPECT_EQ(log->offsets().log_end, Offset(3));
  EXPECT_EQ(AppendAndWait(*log, BatchOf({"b"}))->base_offset, Offset(3));
}

// Else what is about to go would count as replicated.
TEST_P(TruncationTest, InTheNextEpochNothingMoreIsCutOff) {
  const Log log = OpenLog(0, Replication::kReplicated);
  for (int round = 0; round < 100; ++round) {
    const LeaderEpoch before(3 * round + 1), follows(3 * round + 2), next(3 * round + 3);
    ASSERT_TRUE(log->BecomeLeader(before));
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(AppendAndWait(*log, BatchOf({"a"})));
    ASSERT_TRUE(log->BecomeFollower(follows));
    const Offset to = log->offsets().log_end - 2;
    std::future<Status> cut =
        std::async(std::launch::async, [&] { return TruncateAndWait(*log, follows, to); });
    cut.wait_for(std::chrono::microseconds(20 * round));  // at any time during the cut
    const Status role = round % 2 == 0 ? log->BecomeLeader(next) : log->BecomeFollower(next);
    ASSERT_TRUE(role || role.error().code == Errc::kWouldBlock);
    const LogOffsets then = log->offsets();
    ASSERT_FALSE(round % 2 == 0 && role && then.has_earlier_writes);
    static_cast<void>(cut.get());  // which may have come too late
    const bool waits = !role || then.has_earlier_writes;
    ASSERT_EQ(log->offsets().log_end, waits ? to : then.log_end) << "round " << round;
  }
}

TEST_P(TruncationTest, ReadersWaitAgainForWhatIsCutOff) {
  const Log log = OpenLog(0, Replication::kReplicated);
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1)));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(AppendAndWait(*log, BatchOf({"a"})));
  ASSERT_TRUE(log->BecomeFollower(LeaderEpoch(2)));
  EXPECT_EQ(log->WatchHighWatermark(Offset(5), [] {}), 0u);
  ASSERT_TRUE(TruncateAndWait(*log, LeaderEpoch(2), Offset(4)));
  EXPECT_EQ(log->offsets().high_watermark, Offset(4));
  bool woken = false;
  const auto id = log->WatchHighWatermark(Offset(5), [&] { woken = true; });
  const auto end_id = log->WatchLogEnd(Offset(5), [] {});
  EXPECT_NE(id, 0u);
  EXPECT_NE(end_id, 0u);
  log->Unwatch(end_id);
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(3)));
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(AppendAndWait(*log, BatchOf({"b"})));
  EXPECT_TRUE(woken);
}

TEST_P(TruncationTest, ALogBeginsAnewWhereItIsTold) {
  for (const std::int64_t start : {0, 7, 10, 1000}) {
    SCOPED_TRACE(start);
    const int partition = static_cast<int>(start);
    Log log = OpenLog(partition, Replication::kReplicated);
    ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1)));
    for (int i = 0; i < 10; ++i) {
      ASSERT_TRUE(AppendAndWait(*log, BatchOf({"old"}, {.producer_id = 7, .sequence = i})));
      if (i == 5) Flush(*log);
    }
    ASSERT_TRUE(testing::AdvanceLogStartAndWait(*log, Offset(3)));
    ASSERT_TRUE(log->BecomeFollower(LeaderEpoch(2)));
    ASSERT_TRUE(RestartAndWait(*log, LeaderEpoch(2), Offset(start)));
    for (const bool is_again : {false, true}) {
      EXPECT_EQ(log->offsets().log_start, Offset(start));
      EXPECT_EQ(log->offsets().log_end, Offset(start));
      EXPECT_EQ(log->offsets().high_watermark, Offset(start));
      EXPECT_EQ(log->size_bytes(), 0);
      EXPECT_TRUE(log->ActiveProducers().empty());
      if (is_again) break;
      log.reset();
      engine_.reset();
      OpenEngine();
      log = OpenLog(partition, Replication::kReplicated);
    }
    ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(3)));
    EXPECT_EQ(AppendAndWait(*log, BatchOf({"new"}))->base_offset, Offset(start));
    Flush(*log);  // whose filter drops what lies below the log start
    EXPECT_EQ(AllOf(*log).size(), 1u);
  }
}

TEST_P(TruncationTest, ALogThatWasNeverWrittenToBeginsWhereItIsTold) {
  Log log = OpenLog(0, Replication::kReplicated);
  ASSERT_TRUE(log->BecomeFollower(LeaderEpoch(2)));
  ASSERT_TRUE(TruncateAndWait(*log, LeaderEpoch(2), Offset(0)));
  ASSERT_TRUE(RestartAndWait(*log, LeaderEpoch(2), Offset(50)));
  EXPECT_EQ(log->offsets().log_end, Offset(50));
  log.reset();
  engine_.reset();
  OpenEngine();
  EXPECT_EQ(OpenLog(0, Replication::kReplicated)->offsets().log_start, Offset(50));
}

// What the files say of the log's end is of the time before the cut.
TEST_P(TruncationTest, YoungRecordsDoNotExpireForOldOnesThatWereCutOff) {
  config_.retention_ms = 3'600'000;
  const Log log = OpenLog(0, Replication::kReplicated);
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1), Replication::kReplicated));
  const TimestampMs young = Clock::System().WallMs(), old = young - 7'200'000;
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(AppendAndWait(*log, BatchOf({"old"}, {}, {old})));
  Flush(*log);
  ASSERT_TRUE(log->BecomeFollower(LeaderEpoch(2)));
  ASSERT_TRUE(TruncateAndWait(*log, LeaderEpoch(2), Offset(1)));
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(3)));
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(AppendAndWait(*log, BatchOf({"new"}, {}, {young})));
  for (const bool are_files_cut : {false, true}) {
    if (are_files_cut) AwaitWork();
    engine_->housekeeper().LookAtAll();
    EXPECT_LE(log->offsets().log_start, Offset(1));
    const auto found = log->FindTimestamp(young, Offset(21));
    ASSERT_TRUE(found.has_value() && found->has_value());
    EXPECT_EQ((*found)->offset, Offset(1));
  }
  EXPECT_NE(log->retention_status().next_expiry, kNoTimestamp) << "retention goes on";
}

// As log compaction leaves a leader's log. A start after a crash takes gaps between segments for
// lost records.
TEST_P(TruncationTest, BatchesFromACompactedLogAreAllThereAfterACrash) {
  const Log leader = OpenLog(1, Replication::kNone);
  ASSERT_TRUE(leader->BecomeLeader(LeaderEpoch(1)));
  Values values;
  for (int i = 0; i < 12; ++i) {
    values.push_back(std::to_string(i));
    ASSERT_TRUE(AppendAndWait(*leader, BatchOf({values.back()})));
  }
  Log follower = OpenLog(0, Replication::kReplicated);
  ASSERT_TRUE(follower->BecomeFollower(LeaderEpoch(1)));
  const auto append = [&](const std::vector<int>& offsets) {
    std::vector<SharedBytes> batches;
    for (const int offset : offsets) {
      batches.push_back(testing::Fetch(*leader, Offset(offset), Offset(offset + 1)).front());
    }
    return testing::WaitFor([&](PartitionLog::FetchedDone done) {
      follower->AppendFetched(LeaderEpoch(1), std::move(batches), std::move(done));
    });
  };
  const auto read = [&] {
    const ReadLimits all{.bytes_max = 1'000'000, .upper_bound = follower->offsets().log_end};
    return testing::ValuesOf(follower->Read(Offset(0), all).value());
  };
  ASSERT_TRUE(append({2, 3, 6}));
  ASSERT_TRUE(append({8, 9}));
  EXPECT_EQ(read(), (Values{"2", "3", "6", "8", "9"}));
  follower.reset();
  engine_.reset();
  OpenEngine();
  follower = OpenLog(0, Replication::kReplicated);
  ASSERT_NE(follower, nullptr);
  EXPECT_EQ(follower->offsets().log_start, Offset(0));
  EXPECT_EQ(follower->offsets().log_end, Offset(10));
  EXPECT_EQ(read(), (Values{"2", "3", "6", "8", "9"}));
}

// ---- Any log, any cut ----

// A leader that gets batches of some producers, in and out of transactions.
class Writer {
 public:
  explicit Writer(std::mt19937& random) : random_(random) {}

  // What is in the log is all there is to go on from.
  void Lead(const Log& log, LeaderEpoch epoch) {
    log_ = log;
    ASSERT_TRUE(log->BecomeLeader(epoch));
    producers_.clear();
    for (const ActiveProducer& known : log->ActiveProducers()) {
      producers_[known.producer_id.value()] = {known.producer_epoch, known.last_sequence + 1,
                                               known.current_txn_start_offset != kNoOffset};
    }
  }

  void Write(int batches) {
    std::vector<std::future<Result<AppendResult>>> answers;
    for (int i = 0; i < batches; ++i) answers.push_back(WriteOne());
    for (auto& answer : answers) {
      const auto appended = answer.get();
      ASSERT_TRUE(appended.has_value()) << appended.error().detail;
    }
  }

 private:
  struct Producer {
    std::int16_t epoch = 0;
    std::int32_t sequence = 0;
    bool is_in_transaction = false;
  };

  std::future<Result<AppendResult>> WriteOne() {
    const std::int64_t id = static_cast<std::int64_t>(random_() % 8);
    Producer& producer = producers_[id];
    const bool is_transactional = id >= 4;
    if (producer.is_in_transaction && random_() % 4 == 0) {
      producer.is_in_transaction = false;
      const auto type =
          random_() % 2 == 0 ? records::ControlType::kAbort : records::ControlType::kCommit;
      return testing::StartAppend(*log_,
                                  MarkerOf(type, {.producer_id = id, .epoch = producer.epoch}));
    }
    if (!producer.is_in_transaction && random_() % 10 == 0) {
      ++producer.epoch;
      producer.sequence = 0;
    }
    Values values;
    std::vector<TimestampMs> timestamps;
    const std::size_t bytes = random_() % 40 == 0 ? 300'000 : random_() % 500;
    for (std::size_t i = 0; i <= random_() % 3; ++i) {
      values.push_back(std::to_string(++made_) + std::string(bytes, '.'));
      timestamps.push_back(static_cast<TimestampMs>(random_() % 1000));
    }
    if (id == 0) return testing::StartAppend(*log_, BatchOf(values, {}, timestamps));
    const From from{.producer_id = id,
                    .epoch = producer.epoch,
                    .sequence = producer.sequence,
                    .transactional = is_transactional};
    producer.sequence += static_cast<std::int32_t>(values.size());
    producer.is_in_transaction = is_transactional;
    return testing::StartAppend(*log_, BatchOf(values, from, timestamps));
  }

  std::mt19937& random_;
  Log log_;
  std::map<std::int64_t, Producer> producers_;
  int made_ = 0;
};

// A log follows one leader after the other. Each new one has only a part of what the last one had.
TEST_P(TruncationTest, ACutLogIsLikeOneThatNeverHadMore) {
  const int rounds = FromEnvironment("GNEISS_MODEL_ROUNDS", 12);
  const auto seed = TestSeed("GNEISS_MODEL_SEED");
  std::cout << "seed " << seed << "\n";
  std::mt19937 random(seed);
  Writer writer(random);
  Log follower = OpenLog(0, Replication::kReplicated), leader = OpenLog(1, Replication::kNone);
  int epoch = 1;
  writer.Lead(leader, LeaderEpoch(epoch));
  ASSERT_TRUE(follower->BecomeFollower(LeaderEpoch(epoch)));
  for (int round = 2; round < rounds; ++round) {
    SCOPED_TRACE("round " + std::to_string(round));
    for (int part = 0; part < 4; ++part) {
      writer.Write(static_cast<int>(random() % 60));
      const Offset end = leader->offsets().log_end;
      ASSERT_TRUE(CatchUp(*follower, *leader, LeaderEpoch(epoch), end));
      if (random() % 3 == 0) follower->ReplicatedTo(LeaderEpoch(epoch), end);
      if (random() % 4 == 0) Flush(*follower);
    }
    if (random() % 2 == 0) {
      const bool is_clean = random() % 2 == 0;
      if (is_clean) ASSERT_TRUE(engine_->Close());
      follower.reset();
      leader.reset();
      engine_.reset();
      OpenEngine();
      follower = OpenLog(0, Replication::kReplicated);
      leader = OpenLog(round - 1, Replication::kNone);
    }
    // Most cuts are short.
    const std::int64_t end = follower->offsets().log_end.value();
    const std::int64_t back = random() % 4 == 0 ? end : std::min<std::int64_t>(end, 20);
    const Offset to(end - static_cast<std::int64_t>(random() % static_cast<unsigned>(back + 1)));
    const Log next = OpenLog(round, Replication::kReplicated);
    ASSERT_TRUE(next->BecomeFollower(LeaderEpoch(epoch)));
    std::vector<SharedBytes> whole = testing::Fetch(*leader, Offset(0), to);
    if (!whole.empty() && to < Offset(end)) {
      const auto last = records::BatchHeader::Parse(whole.back().view());
      if (last->next_offset() > to) whole.pop_back();
    }
    ASSERT_TRUE(testing::WaitFor([&](PartitionLog::FetchedDone done) {
      next->AppendFetched(LeaderEpoch(epoch), std::move(whole), std::move(done));
    }));
    ++epoch;
    ASSERT_TRUE(follower->BecomeFollower(LeaderEpoch(epoch)));
    const Status cut = TruncateAndWait(*follower, LeaderEpoch(epoch), to);
    ASSERT_TRUE(cut.has_value()) << cut.error().detail;
    ASSERT_NO_FATAL_FAILURE(ExpectAlike(*follower, *next));
    leader = next;
    ASSERT_NO_FATAL_FAILURE(writer.Lead(leader, LeaderEpoch(epoch)));
    ASSERT_NO_FATAL_FAILURE(writer.Write(1 + static_cast<int>(random() % 30)));
    ASSERT_TRUE(CatchUp(*follower, *leader, LeaderEpoch(epoch), leader->offsets().log_end));
    ASSERT_NO_FATAL_FAILURE(ExpectAlike(*follower, *leader));
    ASSERT_FALSE(HasFailure());
  }
}

// Never, from the first batch on, and those that are written to much.
INSTANTIATE_TEST_SUITE_P(Segments, TruncationTest, ::testing::Values(0, 1, 100'000));

}  // namespace
}  // namespace gneiss::engine

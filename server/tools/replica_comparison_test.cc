// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_comparison.h"

#include <array>
#include <random>

#include <gtest/gtest.h>

#include "engine/cleaner/cleaner_pool.h"
#include "engine/testing/log_fixture.h"
#include "engine/testing/manual_clock.h"
#include "engine/testing/replicated_log.h"
#include "protocol/error_codes.h"
#include "protocol/records/batch_builder.h"
#include "server/replica/verify/replica_check.h"

namespace gneiss::tools {
namespace {

namespace format = engine::format;
using engine::testing::From;
using records::ControlType;

// The replicas are three partitions of one engine, each of which is written to directly.
class ReplicaComparisonTest : public engine::testing::LogFixture {
 protected:
  using Ids = std::vector<std::int32_t>;
  static constexpr ProducerId kProducer{7};
  static constexpr From kInTransaction{.producer_id = 7, .transactional = true};

  ReplicaComparisonTest() {
    engine_options_.clock = &clock_;
    engine_options_.cleaner.enabled = false;
    config_.min_cleanable_dirty_ratio = 0;
    config_.delete_retention_ms = 10;
    Restart();
  }
  ~ReplicaComparisonTest() override { Close(); }

  void Restart() {
    logs_.clear();
    Reopen();
    for (const int id : {0, 1, 2})
      logs_[id] = engine_->OpenPartition({"orders", PartitionId(id)}, topic_id_, config_).value();
  }
  void UseCompaction() {
    config_.cleanup_compact = true;
    for (const auto& [id, log] : logs_) log->SetConfig(config_);
  }

  void PutOn(const Ids& ids, const std::string& key, const std::optional<std::string>& value,
             const From& from = {}) {
    records::BatchOptions options;
    if (from.producer_id >= 0) {
      options = {.producer_id = ProducerId(from.producer_id),
                 .producer_epoch = from.epoch,
                 .base_sequence = from.sequence,
                 .is_transactional = from.transactional};
    }
    records::BatchBuilder builder(options);
    builder.Add(key, value, clock_.WallMs());
    AppendOn(ids, builder);
  }
  void AppendOn(const Ids& ids, records::BatchBuilder& builder) {
    const auto bytes = SharedBytes::Own(builder.Build().value());
    for (const int id : ids) {
      auto batch = records::ValidateForAppend(bytes, records::ValidationRules(), clock_.WallMs());
      ASSERT_TRUE(engine::testing::AppendAndWait(*logs_[id], std::move(batch.value())));
    }
  }
  void Put(const std::string& key, const std::optional<std::string>& value, const From& from = {}) {
    PutOn(ids_, key, value, from);
  }
  void End(ControlType type, const From& from = kInTransaction) {
    for (const int id : ids_)
      ASSERT_TRUE(
          engine::testing::AppendAndWait(*logs_[id], engine::testing::MarkerOf(type, from)));
  }

  format::PartitionRef Ref(int id) const { return {topic_id_, PartitionId(id)}; }
  void FlushReplica(int id) {
    tp_.partition = PartitionId(id);
    Flush();
  }
  bool Clean(int id) {
    FlushReplica(id);
    clock_.Advance(20);
    const auto log = std::static_pointer_cast<engine::RocksPartitionLog>(logs_[id]);
    return engine::CleanerPool({.threads = 0}, clock_, [&] { return std::vector{log}; })
        .CleanDirtiest();
  }

  std::string GetState(const std::string& key) {
    std::string value;
    EXPECT_TRUE(store().db().Get({}, store().state().handle(), key, &value).ok());
    return value;
  }
  void SetState(const std::string& key, const std::optional<std::string>& value) {
    auto* const state = store().state().handle();
    ASSERT_TRUE(
        (value ? store().db().Put({}, state, key, *value) : store().db().Delete({}, state, key))
            .ok());
    Restart();
  }
  void RemoveBatch(int id, Offset offset) {
    FlushReplica(id);
    const format::BatchKey key = format::EncodeBatchKey(offset);
    ASSERT_TRUE(store().db().Delete({}, family(), {key.data(), key.size()}).ok());
    ASSERT_TRUE(store().db().CompactRange({}, family(), nullptr, nullptr).ok());
    Restart();
  }

  std::string Compare(std::size_t keys_max = 1000) {
    const auto call = [&](std::int32_t id, const protocol::CheckReplicaRequest& request) {
      before_step_();
      return server::CheckReplica(*logs_[id], request);
    };
    constexpr std::array kKinds{
        " wrong: ", " disputed: ", " damaged: ", " unavailable: ", " refused: "};
    std::string text;
    for (const auto& [id, finding] : CompareReplicas(ids_, call, keys_max))
      text += std::to_string(id) + kKinds.at(static_cast<std::size_t>(finding.kind)) +
              finding.detail + ";";
    return text;
  }

  // Transactions, tombstones, and compaction, retention and expiry that differ between replicas.
  void RandomStep() {
    const auto below = [&](int count) {
      return std::uniform_int_distribution(0, count - 1)(random_);
    };
    const int action = below(40);
    const int producer = below(4);
    From& from =
        producers_
            .try_emplace(producer, From{.producer_id = producer, .transactional = producer > 1})
            .first->second;
    if (action < 24) {
      Put(std::to_string(below(12)),
          action < 8 ? std::nullopt : std::optional(std::to_string(action)), from);
      ++from.sequence;
    } else if (action < 36 && from.transactional) {
      ++from.epoch;
      from.sequence = 0;
      End(action % 2 == 0 ? ControlType::kAbort : ControlType::kCommit, from);
    } else if (action == 36) {
      engine::PartitionLog& log = *logs_[below(3)];
      const Offset to = std::min(log.offsets().log_start + below(9), log.offsets().last_stable);
      ASSERT_TRUE(engine::testing::AdvanceLogStartAndWait(log, to));
    } else if (action > 36) {
      Clean(below(3));
    }
  }

  engine::testing::ManualClock clock_;
  std::map<int, std::shared_ptr<engine::PartitionLog>> logs_;
  Ids ids_{0, 1, 2};
  std::function<void()> before_step_ = [] {};
  std::mt19937 random_{1};
  std::map<int, From> producers_;
};

TEST_F(ReplicaComparisonTest, AMajorityNamesEachReplicaWithAnotherBatch) {
  EXPECT_EQ(Compare(), "");
  for (int i = 0; i < 30; ++i) Put("k", std::string(100'000, 'x'));
  PutOn({0, 2}, "k", "right");
  PutOn({1}, "k", "wrong");
  PutOn({1, 2}, "k", "right");
  PutOn({0}, "k", "wrong");
  EXPECT_EQ(Compare(),
            "0 wrong: the batch at offset 31 differs;1 wrong: the batch at offset 30 differs;");
  ids_ = {1, 2};
  EXPECT_EQ(
      Compare(),
      "1 disputed: the batch at offset 30 differs;2 disputed: the batch at offset 30 differs;");
}

TEST_F(ReplicaComparisonTest, TheLastCopyOfABatchIsNotOutvoted) {
  for (int i = 0; i < 3; ++i) Put("k", "v");
  for (const int id : {0, 1}) RemoveBatch(id, Offset(1));
  EXPECT_EQ(Compare(),
            "0 wrong: it lacks the batch at offset 1;1 wrong: it lacks the batch at offset 1;");
}

TEST_F(ReplicaComparisonTest, NorIsTheLastCopyOfALiveKey) {
  UseCompaction();
  for (const char* key : {"a", "b", "c"}) Put(key, "v");
  for (const int id : {0, 1}) RemoveBatch(id, Offset(1));
  EXPECT_EQ(Compare(),
            "0 wrong: the live value of the key at offset 1 differs;"
            "1 wrong: the live value of the key at offset 1 differs;");
}

TEST_F(ReplicaComparisonTest, AWrongReplicaStillShowsWhatAnotherLacks) {
  ids_ = {0, 1};
  for (int i = 0; i < 9; ++i) Put("k", "v");
  RemoveBatch(0, Offset(1));
  RemoveBatch(1, Offset(5));
  EXPECT_EQ(Compare(),
            "0 wrong: it lacks the batch at offset 1;1 wrong: it lacks the batch at offset 5;");
}

TEST_F(ReplicaComparisonTest, TheIndexOfAbortedTransactionsMustMatchTheMarkers) {
  Put("k", "aborted", kInTransaction);
  for (int i = 0; i < 15; ++i)
    Put("k", std::string(100'000, 'x'));  // the marker is in a later step
  End(ControlType::kAbort);
  Put("k", "committed", {.producer_id = 7, .sequence = 1, .transactional = true});
  End(ControlType::kCommit);
  for (const int id : ids_) FlushReplica(id);
  EXPECT_EQ(Compare(), "");
  SetState(format::AbortedTxnKey(Ref(0), Offset(16), kProducer), std::nullopt);
  SetState(format::AbortedTxnKey(Ref(1), Offset(18), kProducer),
           format::EncodeAbortedTxn({Offset(18), kProducer, Offset(17), Offset(19)}));
  EXPECT_EQ(Compare(),
            "0 wrong: it serves the aborted transaction at offset 0;"
            "1 wrong: it hides the committed transaction at offset 17;");
}

TEST_F(ReplicaComparisonTest, TheLastStableOffsetMustBeAtTheFirstOpenTransaction) {
  Put("k", "plain");
  Put("k", "open", kInTransaction);
  EXPECT_EQ(Compare(), "");
  for (const int id : {0, 1}) {
    const std::string key = format::ProducerKey(Ref(id), kProducer);
    format::ProducerFact fact = format::DecodeProducer(GetState(key)).value();
    fact.txn_first_offset = id == 0 ? kNoOffset : Offset(0);
    SetState(key, format::EncodeProducer(fact));
  }
  EXPECT_EQ(Compare(),
            "0 wrong: it serves the unfinished transaction at offset 1;"
            "1 wrong: read_committed stops for no transaction at offset 0;");
}

TEST_F(ReplicaComparisonTest, ProducerStateMustBeNeitherBehindNorAheadOfTheLog) {
  Put("k", "v", {.producer_id = 7});
  const std::string old = GetState(format::ProducerKey(Ref(0), kProducer));
  Put("k", "v", {.producer_id = 7, .sequence = 1});
  SetState(format::ProducerKey(Ref(0), kProducer), old);
  SetState(format::ProducerKey(Ref(1), ProducerId(8)), old);
  format::ProducerFact ahead = format::DecodeProducer(old).value();
  ahead.batches.front().last_offset = Offset(2);
  SetState(format::ProducerKey(Ref(2), kProducer), format::EncodeProducer(ahead));
  EXPECT_EQ(Compare(),
            "0 wrong: the state of producer 7 lacks the batch at offset 1;"
            "1 wrong: the state of producer 8 does not match the log at offset 0;"
            "2 wrong: the state of producer 7 does not match the log at offset 2;");
}

TEST_F(ReplicaComparisonTest, AColdProducerIsMissedUntilItMayHaveExpired) {
  for (int id = 0; id < 1500; ++id) Put("k", "v", {.producer_id = id});
  for (const int id : ids_) FlushReplica(id);
  ASSERT_LT(engine::CachedProducers(*logs_[0]).size(), 1500U);
  EXPECT_EQ(Compare(), "");
  SetState(format::ProducerKey(Ref(2), kProducer), std::nullopt);
  EXPECT_EQ(Compare(), "2 wrong: it has lost the state of producer 7;");
  clock_.Advance(config_.producer_id_expiration_ms - 1);
  EXPECT_EQ(Compare(), "");
}

TEST_F(ReplicaComparisonTest, ADeletedKeyThatReturnsIsFoundWithAnyLimitOnKeys) {
  UseCompaction();
  for (int i = 0; i < 20; ++i) Put(std::to_string(i % 10), "v");
  Put("deleted", "v");
  Put("deleted", std::nullopt);
  for (int i = 0; i < 2; ++i) {
    Put("last", "v");
    ASSERT_TRUE(Clean(0));
  }
  EXPECT_EQ(Compare(3), "");
  RemoveBatch(1, Offset(21));
  for (const std::size_t keys_max : {1U, 3U, 1000U})
    EXPECT_EQ(Compare(keys_max), "1 wrong: the live value of the key at offset 20 differs;");
}

TEST_F(ReplicaComparisonTest, AKeyIsFoundAtTheEndOfABatchThatTakesSeveralSteps) {
  UseCompaction();
  for (const int id : ids_) {
    records::BatchBuilder builder({});
    for (int i = 0; i < 20'000; ++i) builder.Add(std::to_string(i), "v", clock_.WallMs());
    builder.Add("last", id == 2 ? "wrong" : "right", clock_.WallMs());
    AppendOn({id}, builder);
  }
  EXPECT_EQ(Compare(), "2 wrong: the record at offset 20000 differs;");
}

TEST_F(ReplicaComparisonTest, AKeyThatIsSupersededAfterTheCommonOffsetDoesNotDiffer) {
  UseCompaction();
  Put("k", "v");
  before_step_ = [&] {
    Put("k", "v");
    ASSERT_TRUE(Clean(0));
  };
  EXPECT_EQ(Compare(), "");
}

TEST_F(ReplicaComparisonTest, LiveTrafficRaisesNoAlarm) {
  config_.producer_id_expiration_ms = 300;
  UseCompaction();
  Put("k", "v");
  before_step_ = [&] { RandomStep(); };
  for (int round = 0; round < 15; ++round) ASSERT_EQ(Compare(5), "") << round;
  EXPECT_GT(logs_[0]->offsets().clean_end, Offset(100));
}

TEST_F(ReplicaComparisonTest, ANewReplicaOfACompactedLogHasGapBatchesButDoesNotDiffer) {
  UseCompaction();
  Put("k", "v");
  for (int id = 3; id < 10; ++id) {
    ids_ = {0, 1, 2};
    for (int i = 0; i < 100; ++i) RandomStep();
    const auto copy =
        engine_->OpenPartition({"orders", PartitionId(id)}, topic_id_, config_).value();
    const engine::LogOffsets offsets = logs_[0]->offsets();
    const LeaderEpoch epoch(8);
    ASSERT_TRUE(copy->BecomeFollower(epoch));
    ASSERT_TRUE(engine::testing::RestartAndWait(*copy, epoch, offsets.log_start));
    copy->ReplicatedTo(epoch, offsets.high_watermark);
    ASSERT_TRUE(engine::testing::CatchUp(*copy, *logs_[0], epoch, offsets.log_end));
    logs_[id] = copy;
    ids_ = {id, 1, 2};
    ASSERT_EQ(Compare(), "");
  }
}

TEST_F(ReplicaComparisonTest, AReplicaThatIsBehindIsNotVerified) {
  PutOn({1, 2}, "k", "v");
  EXPECT_EQ(Compare(), "0 unavailable: the replica is behind;");
}

TEST_F(ReplicaComparisonTest, BadRequestsAreRefused) {
  Put("k", "v");
  for (const auto& [check, from, to] : {std::array{1, -1, 1}, {2, 1, 1}, {3, -1, 0}, {4, 0, 1}}) {
    const protocol::CheckReplicaRequest request{{}, 0, static_cast<std::int8_t>(check), 0, from,
                                                to, {}};
    EXPECT_EQ(server::CheckReplica(*logs_[0], request).error_code,
              ToWire(protocol::ErrorCode::kInvalidRequest));
  }
}

}  // namespace
}  // namespace gneiss::tools

// SPDX-License-Identifier: Apache-2.0
#include "engine/log/joint_write.h"

#include <gtest/gtest.h>
#include <rocksdb/transaction_log.h>

#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "engine/testing/log_fixture.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::MarkerOf;
using testing::Values;
using Log = std::shared_ptr<PartitionLog>;

// orders-0 and two more partitions, each with a record.
class JointWriteTest : public testing::LogFixture {
 protected:
  JointWriteTest() { OpenOthers(); }

  void OpenOthers() {
    logs_ = {log_, OpenOther(1), OpenOther(2)};
    for (const Log& log : logs_) {
      if (log->offsets().log_end == Offset(0)) {
        EXPECT_TRUE(testing::AppendAndWait(*log, BatchOf({"first"})).has_value());
      }
    }
  }
  Log OpenOther(int partition) {
    auto log = engine_->OpenPartition({"orders", PartitionId(partition)}, topic_id_, config_);
    EXPECT_TRUE(log.has_value());
    return *log;
  }

  using Answers = std::vector<std::future<Result<AppendResult>>>;
  static Answers Start(const std::vector<Log>& logs, std::vector<records::ValidatedBatch> batches,
                       const AppendTerms& terms = {}) {
    Answers answers;
    std::vector<JointAppend> appends;
    for (std::size_t i = 0; i < logs.size(); ++i) {
      std::promise<Result<AppendResult>> promise;
      answers.push_back(promise.get_future());
      appends.push_back(
          {.log = logs[i],
           .batch = std::move(batches[i]),
           .terms = terms,
           .done = [promise = std::move(promise)](Result<AppendResult> result) mutable {
             promise.set_value(std::move(result));
           }});
    }
    AppendTogether(std::move(appends));
    return answers;
  }
  std::vector<Errc> ErrorsOf(Answers answers) {
    std::vector<Errc> errors;
    for (auto& answer : answers) {
      const Result<AppendResult> result = answer.get();
      EXPECT_FALSE(result.has_value());
      errors.push_back(result ? Errc::kInternal : result.error().code);
    }
    return errors;
  }
  static std::vector<records::ValidatedBatch> Each(const std::string& value, std::size_t count) {
    std::vector<records::ValidatedBatch> batches;
    for (std::size_t i = 0; i < count; ++i) batches.push_back(BatchOf({value}));
    return batches;
  }
  std::vector<Offset> Ends() const {
    std::vector<Offset> ends;
    for (const Log& log : logs_) ends.push_back(log->offsets().log_end);
    return ends;
  }

  std::vector<Log> logs_;
};

TEST_F(JointWriteTest, AllOfItIsAppended) {
  for (auto& answer : Start(logs_, Each("joint", 3)))
    EXPECT_EQ(answer.get()->base_offset, Offset(1));
  EXPECT_EQ(Ends(), std::vector(3, Offset(2)));
  Abandon();
  logs_.clear();
  Open();
  OpenOthers();
  EXPECT_EQ(Ends(), std::vector(3, Offset(2)));
  EXPECT_EQ(ReadAll(), (Values{"first", "joint"}));
}

// So a crash leaves all of it or nothing.
TEST_F(JointWriteTest, ItIsOneBatchOfRocksDbsLog) {
  if (engine_options_.segments.busy_bytes == 1) GTEST_SKIP() << "what is in segments has no log";
  const rocksdb::SequenceNumber before = store().db().GetLatestSequenceNumber();
  for (auto& answer : Start(logs_, Each("joint", 3))) ASSERT_TRUE(answer.get().has_value());
  std::unique_ptr<rocksdb::TransactionLogIterator> log;
  ASSERT_TRUE(store().db().GetUpdatesSince(before + 1, &log).ok());
  ASSERT_TRUE(log->Valid());
  const rocksdb::BatchResult written = log->GetBatch();
  EXPECT_EQ(written.sequence, before + 1);
  EXPECT_GE(written.writeBatchPtr->Count(), 3);
}

TEST_F(JointWriteTest, WhenOneIsRefusedNoneIsWritten) {
  const testing::From producer{.producer_id = 7, .epoch = 3, .transactional = true};
  ASSERT_TRUE(testing::AppendAndWait(*logs_[1], BatchOf({"data"}, producer)).has_value());
  const std::vector<Offset> before = Ends();
  std::vector<records::ValidatedBatch> markers;
  for (int i = 0; i < 3; ++i) {
    markers.push_back(MarkerOf(records::ControlType::kCommit, {.producer_id = 7, .epoch = 2}));
  }
  EXPECT_EQ(ErrorsOf(Start(logs_, std::move(markers))),
            (std::vector{Errc::kWouldBlock, Errc::kFencedProducer, Errc::kWouldBlock}));
  EXPECT_EQ(Ends(), before);
  EXPECT_EQ(Append({"next"}), Offset(1));
}

TEST_F(JointWriteTest, APartitionWithoutRecordsCannotJoin) {
  const Log fresh = OpenOther(3);
  EXPECT_TRUE(CanJoin(*logs_[0], *logs_[1]));
  EXPECT_FALSE(CanJoin(*logs_[0], *fresh));
  EXPECT_FALSE(CanJoin(*logs_[0], *logs_[0]));
  EXPECT_EQ(ErrorsOf(Start({log_, fresh}, Each("joint", 2))),
            (std::vector{Errc::kWouldBlock, Errc::kWouldBlock}));
  EXPECT_EQ(ErrorsOf(Start({log_, log_}, Each("joint", 2))),
            (std::vector{Errc::kWouldBlock, Errc::kWouldBlock}));
}

TEST_F(JointWriteTest, WhoTakesOffsetsAtOnceSeesAllOfItOrNothing) {
  std::atomic<bool> stop = false;
  std::thread writer([&] {
    while (!stop) {
      for (auto& answer : Start(logs_, Each("joint", 3))) EXPECT_TRUE(answer.get().has_value());
    }
  });
  std::vector<const PartitionLog*> logs;
  for (const Log& log : logs_) logs.push_back(log.get());
  for (int i = 0; i < 2000; ++i) {
    const std::vector<LogOffsets> offsets = OffsetsAtOnce(logs);
    ASSERT_EQ(offsets[0].last_stable, offsets[1].last_stable);
    ASSERT_EQ(offsets[0].last_stable, offsets[2].last_stable);
  }
  stop = true;
  writer.join();
}

// A partition that goes back from segments to memtables is held for a moment.
TEST_F(JointWriteTest, ItGoesOnWhileRocksDbTakesSegmentsOver) {
  std::atomic<bool> stop = false;
  std::thread writer([&] {
    while (!stop) {
      for (auto& answer : Start(logs_, Each("joint", 3))) {
        const Result<AppendResult> result = answer.get();
        EXPECT_TRUE(result || result.error().code == Errc::kWouldBlock) << result.error().detail;
      }
    }
  });
  for (int i = 0; i < 20; ++i) Flush();
  stop = true;
  writer.join();
  EXPECT_EQ(Ends(), std::vector(3, log_->offsets().log_end));
  EXPECT_EQ(std::ssize(ReadAll()), log_->offsets().log_end.value());
}

TEST_F(JointWriteTest, ATransactionEndsInAllPartitionsAtOnce) {
  const testing::From producer{.producer_id = 7, .transactional = true};
  for (const Log& log : logs_) {
    ASSERT_TRUE(testing::AppendAndWait(*log, BatchOf({"data"}, producer)).has_value());
    EXPECT_EQ(log->offsets().last_stable, Offset(1));
  }
  std::vector<records::ValidatedBatch> markers;
  for (int i = 0; i < 3; ++i) markers.push_back(MarkerOf(records::ControlType::kAbort, producer));
  for (auto& answer : Start(logs_, std::move(markers))) ASSERT_TRUE(answer.get().has_value());
  for (const Log& log : logs_) {
    EXPECT_EQ(log->offsets().last_stable, Offset(3));
    EXPECT_EQ(log->AbortedTransactions(Offset(0), Offset(3)).size(), 1u);
  }
}

// The coordinator's record that a transaction has ended comes last. If it was there without a
// marker nobody would write that again. What a process has written when it is killed is what a disk
// without power has got, fsynced or not.
class KilledJointWriteTest : public testing::SegmentedFixture,
                             public ::testing::WithParamInterface<int> {
 protected:
  // In the store of `log_`, and with a segment.
  Log OpenBusy() {
    for (int i = 1;; ++i) {
      const Log log = *engine_->OpenPartition({"busy", PartitionId(i)}, topic_id_, config_);
      EXPECT_TRUE(testing::AppendAndWait(*log, BatchOf({std::string(1000, 'x')})).has_value());
      if (CanJoin(*log_, *log)) return log;
    }
  }
  static void AppendJoint(const std::vector<Log>& logs) {
    std::vector<std::future<Result<AppendResult>>> answers;
    std::vector<JointAppend> appends;
    for (const Log& log : logs) {
      auto promise = std::make_shared<std::promise<Result<AppendResult>>>();
      answers.push_back(promise->get_future());
      appends.push_back({.log = log, .batch = BatchOf({"joint"}), .done = [promise](auto result) {
                           promise->set_value(std::move(result));
                         }});
    }
    AppendTogether(std::move(appends));
    for (auto& answer : answers) answer.wait();
  }
  static std::string LastOf(Engine& engine, const TopicPartition& tp, const Uuid& topic_id) {
    const Log log = *engine.OpenPartition(tp, topic_id, testing::kForEver);
    const Offset end = log->offsets().log_end;
    const auto view = log->Read(end - 1, {.bytes_max = 1, .upper_bound = end});
    return view ? testing::ValuesOf(*view).back() : "unreadable";
  }
};

TEST_P(KilledJointWriteTest, TheLastIsNotThereWithoutTheOthers) {
  engine_options_.segments.busy_bytes = 1000;
  Reopen();
  Append({"first"});
  Log busy = OpenBusy();
  const TopicPartition busy_tp = busy->topic_partition();
  disk().CutPowerAfter(GetParam());
  AppendJoint({log_, busy});
  busy.reset();
  Abandon();
  EngineOptions options;
  options.data_dirs = {dir_.path()};
  options.metadata_dir = dir_.path();
  const auto engine = *Engine::Open(std::move(options));
  const std::string last = LastOf(*engine, busy_tp, topic_id_);
  if (last == "joint") EXPECT_EQ(LastOf(*engine, tp_, topic_id_), "joint");
  if (GetParam() == 100) EXPECT_EQ(last, "joint");
}

TEST_P(KilledJointWriteTest, TheLastIsNotDurableBeforeASyncedSegment) {
  engine_options_.segments.busy_bytes = 100;
  config_.flush_messages = 1;
  Reopen();
  Append({"first"});
  Log busy = OpenBusy();
  const TopicPartition busy_tp = busy->topic_partition();
  disk().CutPowerAfter(GetParam());
  AppendJoint({std::exchange(busy, nullptr), log_});
  LosePower();
  if (ReadAll().back() == "joint" || GetParam() == 100)
    EXPECT_EQ(LastOf(*engine_, busy_tp, topic_id_), "joint");
}

TEST_F(KilledJointWriteTest, ASyncedTransactionalBatchInASegmentSyncsTheWalToo) {
  engine_options_.segments.busy_bytes = 1000;
  Reopen();
  Append({"first"});
  Log busy = OpenBusy();
  busy->SetConfig({.retention_ms = -1, .flush_messages = 1});
  ASSERT_TRUE(testing::AppendAndWait(*busy, BatchOf({"synced"})));
  Append({"the transaction's state"});
  ASSERT_TRUE(
      testing::AppendAndWait(*busy, BatchOf({"data"}, {.producer_id = 7, .transactional = true})));
  busy.reset();
  LosePower();
  EXPECT_EQ(ReadAll().size(), 2U);
}

INSTANTIATE_TEST_SUITE_P(After, KilledJointWriteTest, ::testing::Values(0, 1, 2, 3, 100));

}  // namespace
}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/rebind/rebind.h"

#include <filesystem>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/temp_dir.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using testing::BatchOf;
using ::testing::ElementsAre;
using testing::Values;

constexpr LeaderEpoch kOfAClock{30'000'000};
constexpr Offset kAnyEnd{std::numeric_limits<std::int64_t>::max()};

class RebindTest : public ::testing::Test {
 protected:
  RebindTest() { Open(); }

  void Open() {
    EngineOptions options;
    options.data_dirs = {dir_ / "a", dir_ / "b"};
    options.metadata_dir = dir_ / "a";
    auto engine = Engine::Open(std::move(options));
    ASSERT_TRUE(engine.has_value()) << engine.error().detail;
    engine_ = std::move(*engine);
  }
  void Close() {
    ASSERT_TRUE(engine_->Close());
    engine_.reset();
  }
  // With the engine closed; producers below 100 are forgotten.
  Status GiveAway() {
    return Rebind({.data_dirs = {dir_ / "a", dir_ / "b"},
                   .metadata_dir = dir_ / "a",
                   .topics = {{old_, new_}},
                   .producers_from = ProducerId(100),
                   .properties = {{"owner", "another"}}});
  }

  std::shared_ptr<PartitionLog> Partition(const Uuid& topic, std::int32_t partition = 0) {
    auto log = engine_->OpenPartition({"orders", PartitionId(partition)}, topic, testing::kForEver);
    EXPECT_TRUE(log.has_value()) << log.error().detail;
    return *log;
  }
  static AppendResult Append(PartitionLog& log, const Values& values,
                             const testing::From& from = {}) {
    const auto result = testing::AppendAndWait(log, BatchOf(values, from));
    EXPECT_TRUE(result.has_value()) << result.error().detail;
    return result.value_or(AppendResult());
  }
  static ReadView Read(const PartitionLog& log) {
    auto view = log.Read(log.offsets().log_start, {.bytes_max = 1 << 20, .upper_bound = kAnyEnd});
    EXPECT_TRUE(view.has_value()) << view.error().detail;
    return view ? std::move(*view) : ReadView();
  }
  static Values ReadAll(const PartitionLog& log) { return testing::ValuesOf(Read(log)); }
  static std::vector<LeaderEpoch> EpochsOf(const PartitionLog& log) {
    std::vector<LeaderEpoch> epochs;
    for (const SharedBytes& batch : Read(log).batches) {
      epochs.push_back(records::BatchHeader::Parse(batch.view())->leader_epoch);
    }
    return epochs;
  }

  testing::TempDir dir_;
  const Uuid old_ = Uuid::Random(), new_ = Uuid::Random(), other_ = Uuid::Random();
  std::unique_ptr<Engine> engine_;
};

TEST_F(RebindTest, RecordsKeepTheirOffsetsAndBeginAFirstEpoch) {
  const auto before = Partition(old_);
  Append(*before, {"a", "b"});
  ASSERT_TRUE(before->BecomeLeader(kOfAClock));
  Append(*before, {"c"});
  Append(*Partition(other_), {"x"});
  Close();
  ASSERT_TRUE(GiveAway());
  Open();
  EXPECT_EQ(*engine_->metadata_log().GetProperty("owner"), "another");
  EXPECT_EQ(ReadAll(*Partition(old_)), Values{});
  EXPECT_EQ(ReadAll(*Partition(other_)), Values{"x"});

  const auto log = Partition(new_);
  EXPECT_EQ(ReadAll(*log), (Values{"a", "b", "c"}));
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(0)));
  EXPECT_EQ(Append(*log, {"d"}).base_offset, Offset(3));
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1)));
  Append(*log, {"e"});
  EXPECT_THAT(EpochsOf(*log),
              ElementsAre(LeaderEpoch(0), LeaderEpoch(0), LeaderEpoch(0), LeaderEpoch(1)));
  EXPECT_EQ(log->EpochAt(Offset(2)), LeaderEpoch(0));
  EXPECT_EQ(log->EndOffsetForEpoch(LeaderEpoch(0)).end_offset, Offset(4));
  EXPECT_EQ(log->FindTimestamp(1000, kAnyEnd)->value().leader_epoch, LeaderEpoch(0));
}

// Consumers that were there before ask whether the log has lost what they have read.
TEST_F(RebindTest, WhoKnowsAnEarlierEpochHasMissedNothing) {
  const auto before = Partition(old_);
  ASSERT_TRUE(before->BecomeLeader(kOfAClock));
  Append(*before, {"a", "b"});
  Close();
  ASSERT_TRUE(GiveAway());
  Open();
  const auto log = Partition(new_);
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(0)));
  Append(*log, {"c"});
  EXPECT_EQ(log->EndOffsetForEpoch(kOfAClock).end_offset, Offset(2));
  EXPECT_EQ(log->EndOffsetForEpoch(kOfAClock).leader_epoch, LeaderEpoch(0));
  EXPECT_EQ(log->EndOffsetForEpoch(LeaderEpoch(kOfAClock.value() + 1)).end_offset, kNoOffset);
}

TEST_F(RebindTest, ProducersWhoseIdsOthersMayHaveAreForgotten) {
  const auto before = Partition(old_);
  Append(*before, {"a"}, {.producer_id = 99});
  Append(*before, {"b"}, {.producer_id = 100});
  Close();
  ASSERT_TRUE(GiveAway());
  Open();
  const auto log = Partition(new_);
  EXPECT_TRUE(Append(*log, {"b"}, {.producer_id = 100}).duplicate);
  EXPECT_FALSE(Append(*log, {"c"}, {.producer_id = 99}).duplicate);
}

// A crash may come between the writes: some stores are done then, and the metadata are not.
TEST_F(RebindTest, TheSameCallGoesOnWhereItWas) {
  for (std::int32_t i = 0; i < 8; ++i) Append(*Partition(old_, i), {std::to_string(i)});
  Close();
  const auto copy = fs::copy_options::recursive;
  fs::copy(dir_ / "a" / "metadata", dir_ / "metadata", copy);
  fs::copy(dir_ / "b" / "store-00", dir_ / "store", copy);
  ASSERT_TRUE(GiveAway());
  fs::remove_all(dir_ / "a" / "metadata");
  fs::rename(dir_ / "metadata", dir_ / "a" / "metadata");
  fs::remove_all(dir_ / "b" / "store-00");
  fs::rename(dir_ / "store", dir_ / "b" / "store-00");
  ASSERT_TRUE(GiveAway());
  ASSERT_TRUE(GiveAway());
  Open();
  for (std::int32_t i = 0; i < 8; ++i) {
    EXPECT_EQ(ReadAll(*Partition(new_, i)), Values{std::to_string(i)});
    EXPECT_EQ(ReadAll(*Partition(old_, i)), Values{});
  }
}

TEST_F(RebindTest, NewReplicaDoesNotConfuseEarlierProducersWithThoseOfTheCluster) {
  const auto before = Partition(old_);
  ASSERT_TRUE(before->BecomeLeader(LeaderEpoch(0)));
  Append(*before, {"alone"}, {.producer_id = 0});
  const testing::From aborting{.producer_id = 1, .epoch = 5, .transactional = true};
  Append(*before, {"aborted"}, aborting);
  ASSERT_TRUE(
      testing::AppendAndWait(*before, testing::MarkerOf(records::ControlType::kAbort, aborting)));
  Append(*before, {"own id"}, {.producer_id = 100});
  Close();
  ASSERT_TRUE(GiveAway());
  Open();
  const auto joined = Partition(new_), replica = Partition(other_);
  ASSERT_TRUE(replica->BecomeFollower(LeaderEpoch(0)));
  ASSERT_TRUE(testing::CatchUp(*replica, *joined, LeaderEpoch(0), Offset(4)));
  for (const auto& log : {joined, replica}) {
    ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(1)));
    EXPECT_EQ(Append(*log, {"cluster"}, {.producer_id = 0}).base_offset, Offset(4));
    EXPECT_TRUE(Append(*log, {"own id"}, {.producer_id = 100}).duplicate);
    EXPECT_EQ(ReadAll(*log).back(), "cluster");  // verifies all CRCs
    EXPECT_TRUE(testing::AppendAndWait(
        *log, testing::MarkerOf(records::ControlType::kCommit, {.producer_id = 1})));
    const auto aborted = log->AbortedTransactions(Offset(0), kAnyEnd);
    ASSERT_EQ(aborted.size(), 1U);
    EXPECT_EQ(aborted[0].producer_id,
              records::BatchHeader::Parse(Read(*log).batches[1].view())->producer_id);
  }
}

// A truncation rebuilds producer state from the log.
TEST_F(RebindTest, TruncationDoesNotBringEarlierProducersBack) {
  ASSERT_TRUE(Partition(old_)->BecomeLeader(LeaderEpoch(0)));
  Append(*Partition(old_), {"alone"}, {.producer_id = 0});
  Close();
  ASSERT_TRUE(GiveAway());
  Open();
  const auto log = Partition(new_);
  Append(*log, {"cluster"}, {.producer_id = 0});
  ASSERT_TRUE(log->BecomeFollower(LeaderEpoch(1)));
  ASSERT_TRUE(testing::TruncateAndWait(*log, LeaderEpoch(1), Offset(1)));
  ASSERT_TRUE(log->BecomeLeader(LeaderEpoch(2)));
  EXPECT_FALSE(Append(*log, {"cluster"}, {.producer_id = 0}).duplicate);
}

}  // namespace
}  // namespace gneiss::engine

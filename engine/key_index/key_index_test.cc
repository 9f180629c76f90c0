// SPDX-License-Identifier: Apache-2.0
#include "engine/api/key_index.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <string>

#include "engine/files/manifest_scan.h"
#include "engine/key_index/key_store.h"
#include "engine/testing/cleaner_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine::testing {
namespace {

class KeyIndexTest : public CleanerFixture {
 protected:
  static constexpr std::int64_t kAbsent = -1, kNotIndexed = -2;

  void Index() {
    while (index_->Update(*log_).value()) {
    }
  }

  std::int64_t Find(const std::string& key, ScanBudget budget = {1 << 20}) {
    const auto found = index_->Find(*log_, key, budget);
    if (found) return *found ? (*found)->offset.value() : kAbsent;
    EXPECT_EQ(found.error().code, Errc::kResourceExhausted) << found.error().detail;
    return kNotIndexed;
  }
  std::int64_t FindWithoutScan(const std::string& key) { return Find(key, {0}); }

  void RestartIndex() { index_ = MakeKeyIndex(path_); }

  // Indexes a, a; then the second record is replaced by b, as after an unclean election.
  void Diverge() {
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(1)));
    Put({{"a", "kept"}});
    Put({{"a", "truncated"}});
    Index();
    ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
    ASSERT_TRUE(TruncateAndWait(*log_, LeaderEpoch(2), Offset(1)));
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(3)));
    Put({{"b", "new"}});
  }

  void ExpectRebuilt() {
    EXPECT_EQ(Find("b"), 1);
    Index();
    EXPECT_EQ(FindWithoutScan("a"), 0);
    EXPECT_EQ(FindWithoutScan("b"), 1);
  }

  const std::filesystem::path path_ = dir_ / "key-index";
  std::unique_ptr<KeyIndex> index_ = MakeKeyIndex(path_);
};

TEST_F(KeyIndexTest, ScansOnlyWhatIsNotIndexed) {
  Put({{"a", "1"}, {"", "2"}, {"a", "3"}}, {.codec = records::Codec::kLz4});
  EXPECT_EQ(FindWithoutScan("a"), kNotIndexed);
  EXPECT_EQ(Find("a"), 2);
  EXPECT_FALSE(std::filesystem::exists(path_));
  Index();
  EXPECT_EQ(FindWithoutScan("a"), 2);
  EXPECT_EQ(FindWithoutScan(""), 1);
  EXPECT_EQ(FindWithoutScan("b"), kAbsent);
  Put({{"a", std::nullopt}});
  EXPECT_EQ(FindWithoutScan("a"), kNotIndexed);
  EXPECT_EQ(Find("a"), 3);
}

TEST_F(KeyIndexTest, SeesOnlyCommittedTransactions) {
  From from{.producer_id = 7, .transactional = true, .keyed = true};
  Put({{"a", "1"}});
  Append({"a"}, from);
  Index();
  EXPECT_EQ(Find("a"), 0);
  PutMarker(records::ControlType::kAbort, from);
  EXPECT_EQ(Find("a"), 0);
  Index();
  EXPECT_EQ(FindWithoutScan("a"), 0);
  from.sequence = 1;
  Append({"a"}, from);
  PutMarker(records::ControlType::kCommit, from);
  Index();
  EXPECT_EQ(FindWithoutScan("a"), 3);
  EXPECT_EQ(FindWithoutScan(std::string("\0\0\0\1", 4)), kAbsent);  // the marker's key
}

TEST_F(KeyIndexTest, ATombstoneThatWasRemovedBeforeItWasIndexedStillDeletes) {
  Put({{"a", "1"}});
  Index();
  Put({{"a", std::nullopt}, {"b", "2"}});
  ASSERT_TRUE(Clean());
  clock_.Advance(2 * config_.delete_retention_ms);
  Put({{"b", "3"}});
  ASSERT_TRUE(Clean());
  ASSERT_EQ(Contents(), std::vector<std::string>{"3 b=3"});
  Index();
  EXPECT_EQ(FindWithoutScan("a"), kAbsent);
}

TEST_F(KeyIndexTest, IsRebuiltAfterATruncation) {
  Diverge();
  EXPECT_NE(log_->offsets().rewind_id, 0);
  ExpectRebuilt();
}

TEST_F(KeyIndexTest, IsRebuiltAfterATruncationBeforeARestart) {
  Diverge();
  ReopenAll();
  ExpectRebuilt();
}

TEST_F(KeyIndexTest, IsRebuiltWhenAnIndexedRecordIsMissing) {
  Put({{"a", "1"}, {"b", "2"}});
  Index();
  RestartIndex();
  {
    const auto store = KeyStore::Open(path_).value();
    const std::string partition = format::KeyIndexPartition(topic_id_, tp_.partition);
    rocksdb::WriteBatch batch;
    batch.Put(store->EntryKey(partition, "a"), format::KeyIndexEntry{Offset(1)}.Encode());
    ASSERT_TRUE(store->Commit(batch, partition, *store->FindCheckpoint(partition)));
  }
  Index();
  EXPECT_EQ(Find("a"), 0);
  ExpectRebuilt();
}

TEST_F(KeyIndexTest, IsRebuiltWhenItIsDamaged) {
  Put({{"a", "1"}, {"b", "2"}});
  Index();
  RestartIndex();
  std::ofstream(ManifestsOf(path_).value().back()) << "damaged";
  EXPECT_FALSE(index_->Retain({&log_, 1}));
  ExpectRebuilt();
}

TEST_F(KeyIndexTest, IsKeptAcrossRestartsUntilItIsNotWanted) {
  Put({{"a", "1"}});
  Index();
  ReopenAll();
  RestartIndex();
  ASSERT_TRUE(index_->Retain({&log_, 1}));
  EXPECT_EQ(FindWithoutScan("a"), 0);
  const auto other = engine_->OpenPartition({"orders", PartitionId(1)}, topic_id_, config_).value();
  ASSERT_TRUE(index_->Retain({&other, 1}));
  EXPECT_EQ(FindWithoutScan("a"), kNotIndexed);
  ASSERT_TRUE(index_->Retain({}));
  EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(KeyIndexTest, AgreesWithAModelUnderCompactionAndRetention) {
  std::mt19937 random(1);
  std::map<std::string, Offset> newest;
  for (int step = 0; step < 200; ++step) {
    const std::string first = std::to_string(random() % 20), second = std::to_string(random() % 20);
    const Offset base = Put({{first, "value"}, {second, std::nullopt}});
    newest[first] = base;
    newest[second] = base + 1;
    if (random() % 4 == 0) Index();
    if (random() % 20 == 0) Clean();
    if (random() % 40 == 0) RestartIndex();
    if (random() % 50 == 0) ASSERT_TRUE(AdvanceLogStart(base + 1));
    for (const auto& [key, offset] : newest) {
      ASSERT_EQ(Find(key), offset < log_->offsets().log_start ? kAbsent : offset.value()) << step;
    }
  }
}

}  // namespace
}  // namespace gneiss::engine::testing

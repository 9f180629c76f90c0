// SPDX-License-Identifier: Apache-2.0
// Histories beside transactions, bulk loads, and appends that are prepared on an event loop.
#include <fcntl.h>
#include <unistd.h>

#include <map>
#include <random>
#include <string>
#include <thread>

#include "engine/files/file_mapping.h"
#include "engine/testing/keyed_fixture.h"
#include "protocol/base/pages.h"

namespace gneiss::engine::testing {
namespace {

class KeyHistoryTest : public KeyedFixture {
 protected:
  KeyHistoryTest() : KeyedFixture(KeyUse::kHistory) {}

  // Like "0 2 next=5", "0 2 newest=2" or "wait".
  std::string Page(std::string_view key, int from = 0, std::size_t limit = 1000,
                   std::size_t bytes_max = 1 << 20, std::optional<int> end = std::nullopt) {
    std::string text;
    ScanBudget budget{1 << 20};
    const HistoryRange range{Offset(from), end ? Offset(*end) : log_->offsets().high_watermark,
                             limit};
    const auto page =
        index_->ReadHistory(*log_, key, range, bytes_max, budget, [&](const auto& record) {
          EXPECT_EQ(record.key, key);
          text += std::to_string(record.offset.value()) + " ";
        });
    if (!page) return page.error().code == Errc::kWouldBlock ? "wait" : page.error().detail;
    return text + (page->next ? "next=" + std::to_string(page->next->value())
                              : "newest=" + std::to_string(page->newest.value()));
  }
  bool IsPreparedInMemory(std::string_view key, std::int64_t expected) {
    const KeyedRecord record{key, false, Offset(expected)};
    return index_->Prepare(*log_, {&record, 1}, ReadTier::kMemory).has_value();
  }
  void WriteMany(int count) {
    for (int i = 0; i < count; ++i) Write({{"key" + std::to_string(i)}});
  }
};

TEST_F(KeyHistoryTest, PagesEndAtTheirLimitsAndTheLastNamesTheNewestRecord) {
  Write({{"a"}, {"b"}, {"a"}});
  Index();
  Write({{"a", {}, std::nullopt}, {"b"}});
  EXPECT_EQ(Page("a"), "0 2 3 newest=3");
  EXPECT_EQ(Page("a", 0, 2), "0 2 next=3");
  EXPECT_EQ(Page("a", 2, 2), "2 3 newest=3");
  EXPECT_EQ(Page("a", 0, 9, 1), "0 next=2");
  EXPECT_EQ(Page("a", 99), "newest=3");
  EXPECT_EQ(Page("absent", 2), "newest=-1");
}

TEST_F(KeyHistoryTest, OnlyATransactionOnItsOwnKeyHoldsAHistoryBack) {
  Write({{"b"}}, InTransaction(7));
  Write({{"a"}});
  Write({{"a"}}, InTransaction(8));
  Index();
  EXPECT_EQ(Page("a"), "wait");
  EXPECT_EQ(Page("a", 0, 9, 1 << 20, 2), "1 newest=1");  // it began after the request
  Abort(8);
  Write({{"a"}}, InTransaction(9));
  Write({{"a"}});
  EXPECT_EQ(Page("a"), "wait");
  Commit(9);
  EXPECT_EQ(Page("a"), "1 4 5 newest=5");
  EXPECT_EQ(Page("a", 9), "newest=5");
  EXPECT_EQ(Page("b"), "wait");
  ScanBudget budget{1 << 20};
  const auto stable = index_->History(*log_, "a", {Offset(0), Offset(99), 99}, budget);
  EXPECT_EQ(stable.error().code, Errc::kWouldBlock);
  RestartIndex();  // without a tail
  EXPECT_EQ(Page("a"), "1 4 5 newest=5");
}

TEST_F(KeyHistoryTest, ATransactionThatWasAwaitedIsSeenWhole) {
  Write({{"a"}}, InTransaction(7));
  EXPECT_EQ(Page("a", 0, 9, 1 << 20, 1), "wait");
  Write({{"b"}}, InTransaction(8));
  Write({{"a"}}, InTransaction(7, 1));
  Commit(7);
  EXPECT_EQ(Page("a", 0, 9, 1 << 20, 1), "0 2 newest=2");
  Abort(8);
  EXPECT_EQ(Page("a", 0, 9, 1 << 20, 1), "0 2 newest=2");
}

TEST_F(KeyHistoryTest, WithCompactionItIsTheNewestRecord) {
  config_.key_use = KeyUse::kConditions;
  log_->SetConfig(config_);
  Index();
  Write({{"a"}, {"a"}});
  EXPECT_EQ(Page("a"), "1 newest=1");
  Write({{"b"}}, InTransaction(7));
  Write({{"a"}});
  EXPECT_EQ(Page("a"), "3 newest=3");
  EXPECT_EQ(Page("a", 4), "newest=3");
}

TEST_F(KeyHistoryTest, BulkLoadsAndOrdinaryStepsGiveOneIndex) {
  RestartIndex({.bulk_offsets = 20});
  std::mt19937 random(1);
  std::map<std::string, std::string> histories, newest;
  for (const int count : {100, 5, 100, 5}) {
    Index();
    for (int i = 0; i < count; ++i) {
      const std::string key = std::to_string(random() % 30);
      const auto value = random() % 5 == 0 ? std::nullopt : std::optional<std::string>("value");
      const std::string offset = Write({{key, {}, value}});
      histories[key] += offset + " ";
      newest[key] = value ? offset : "-1";
    }
    Write({{"0"}}, InTransaction(log_->offsets().log_end.value()));
    Abort(log_->offsets().log_end.value() - 1);
  }
  Index();
  RestartIndex();
  Index();
  for (const auto& [key, history] : histories) {
    EXPECT_TRUE(Page(key).starts_with(history + "newest=")) << Page(key) << " is not " << history;
    EXPECT_EQ(Write({{key, 9999}}), "conflict " + newest[key]);
  }
  EXPECT_FALSE(std::filesystem::exists(index_path_ / "bulk-0"));
}

TEST_F(KeyHistoryTest, ABulkLoadOfRecordsThatWereTruncatedIsDiscarded) {
  WriteMany(30);
  RestartIndex({.bulk_offsets = 20});
  ASSERT_TRUE(index_->Update(*log_).value());
  while (!std::filesystem::exists(index_path_ / "bulk-2")) std::this_thread::yield();
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
  ASSERT_TRUE(
      AwaitLog([&](auto done) { log_->Truncate(LeaderEpoch(2), Offset(5), std::move(done)); }));
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(3)));
  ASSERT_TRUE(index_->Update(*log_).value());
  Index();
  EXPECT_EQ(Write({{"key20", -1}}), "5");
  EXPECT_EQ(Write({{"key4", -1}}), "conflict 4");
}

TEST_F(KeyHistoryTest, AnEventLoopReadsOnlyWhatIsCached) {
  WriteMany(300);
  EXPECT_TRUE(IsPreparedInMemory("key7", 0));  // the tail decides the conflict
  RestartIndex({.bulk_offsets = 20});
  Index();
  EXPECT_EQ(Finish(Prepare({{"key7", 7}})), "300");  // reads the SST
  EXPECT_TRUE(IsPreparedInMemory("key8", 8));
  EXPECT_FALSE(IsPreparedInMemory("key8", 0));  // the log has to confirm the conflict
  bool is_evicted = true;
  for (const auto& file : std::filesystem::directory_iterator(index_path_)) {
    if (file.path().extension() != ".sst") continue;
    const int descriptor = ::open(file.path().c_str(), O_RDONLY | O_CLOEXEC);
    ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
    ::close(descriptor);
    is_evicted =
        is_evicted && !IsResident(FileMapping::OpenWhole(file.path()).value()->Slice(0, 1));
  }
  if (is_evicted) EXPECT_FALSE(IsPreparedInMemory("key9", 9));  // tmpfs evicts nothing
  EXPECT_EQ(Write({{"key9", 9}}), "301");
}

}  // namespace
}  // namespace gneiss::engine::testing

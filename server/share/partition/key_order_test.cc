// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <map>
#include <random>
#include <set>
#include <string>

#include "server/share/partition/key_order.h"
#include "server/share/partition/share_partition.h"

namespace gneiss::server {
namespace {

class KeyOrderTest : public ::testing::Test {
 protected:
  using Offsets = std::vector<std::int64_t>;
  using enum AcknowledgeType;

  // One character for each record's key; '.' is null. Batches have four records.
  void Load(std::string keys, const SharePartitionConfig& config = {},
            const ShareState& stored = {.start_offset = 0}) {
    keys_ = std::move(keys);
    partition_ = SharePartition(stored, config, ShareOrder::kByKey);
  }
  Offsets Fetch(std::string_view member = "m", std::int64_t hashable_end = INT64_MAX) {
    const std::int64_t size = std::ssize(keys_), from = partition_.NextFetchOffset().value_or(size);
    std::vector<ShareLogBatch> batches;
    for (std::int64_t first = from / 4 * 4; first < std::min(size, partition_.WantedEnd(from, 100));
         first += 4)
      batches.push_back({first, std::min(first + 4, size) - 1});
    if (from == size) return {};
    HashedKeys hashed{.end = std::min(batches.back().last + 1, hashable_end)};
    for (std::int64_t offset = from; offset < hashed.end; ++offset) {
      if (KeyAt(offset) != '.')
        hashed.keys.push_back({offset, static_cast<std::uint64_t>(KeyAt(offset))});
    }
    partition_.AddKeys(hashed);
    Offsets offsets;
    for (const AcquiredRange& range : partition_.Acquire({member, 100, 100}, from, batches, now_)) {
      for (std::int64_t offset = range.first; offset <= range.last; ++offset)
        offsets.push_back(offset);
    }
    return offsets;
  }
  void Ack(std::int64_t offset, AcknowledgeType type = kAccept) {
    const ShareAcknowledgement batch{offset, offset, {std::to_underlying(type)}};
    EXPECT_EQ(partition_.Acknowledge("m", {&batch, 1}, false, now_).error,
              protocol::ErrorCode::kNone);
  }
  void Write(bool success = true) {
    partition_.Flush(now_);
    if (partition_.TakeWrite(now_)) partition_.CompleteWrite(success, now_);
  }
  char KeyAt(std::int64_t offset) const { return keys_[static_cast<std::size_t>(offset)]; }

  std::string keys_;
  SharePartition::TimePoint now_;
  SharePartition partition_{{.start_offset = 0}, {}};
};

TEST_F(KeyOrderTest, OneRecordOfEachKeyIsOut) {
  Load("aab..ba");
  EXPECT_EQ(Fetch(), (Offsets{0, 2, 3, 4}));
  EXPECT_EQ(partition_.NextFetchOffset(), 7);  // or fetches would spin
  EXPECT_EQ(partition_.BlockingRecords().at(0).waiting, 2);
  EXPECT_EQ(partition_.BlockingRecords().at(1).member, "m");
  Ack(0, kRelease);
  Ack(2, kReject);
  Write();
  EXPECT_EQ(Fetch("other"), (Offsets{0, 5}));
  EXPECT_FALSE(partition_.KeysHeldBy("m"));
  EXPECT_TRUE(partition_.KeysHeldBy("other").value().is_blocking);
}

TEST_F(KeyOrderTest, SuccessorWaitsUntilTheAcknowledgementIsStored) {
  Load("aabb");
  Fetch();
  Ack(0);
  Write(false);
  EXPECT_EQ(Fetch(), Offsets());
  Ack(0);
  ASSERT_TRUE(partition_.TakeWrite(now_));
  Ack(2);  // is not part of that write
  EXPECT_EQ(Fetch(), Offsets());
  partition_.CompleteWrite(true, now_);
  EXPECT_EQ(Fetch(), Offsets{1});
}

TEST_F(KeyOrderTest, SuccessorWaitsUntilTheDeliveryLimitIsStored) {
  Load("aa", {.delivery_count_limit = 1});
  Fetch();
  partition_.ReleaseMember("m", now_);
  EXPECT_EQ(Fetch(), Offsets());
  Write();
  EXPECT_EQ(Fetch(), Offsets{1});
}

TEST_F(KeyOrderTest, AfterALoadAnUnreadKeyBlocksAllLaterRecords) {
  Load("abcbca.", {}, {.start_offset = 0, .batches = {{1, 1, 4, 1}, {2, 2, 0, 1}}});
  EXPECT_EQ(Fetch("m", 0), Offsets());
  EXPECT_EQ(Fetch("m", 2), Offsets{0});
  EXPECT_EQ(Fetch(), (Offsets{2, 3, 6}));
}

TEST_F(KeyOrderTest, RemovedRecordsUnblockTheirSuccessors) {
  Load("aaa");
  Fetch();
  Ack(0, kRelease);
  Write();
  partition_.Skip(0, 1, now_);
  Write();
  EXPECT_EQ(Fetch(), Offsets{2});
}

TEST_F(KeyOrderTest, DeliversAllInOrderThroughASmallWindow) {
  std::mt19937 random(1);
  std::string keys;
  std::map<char, std::set<std::int64_t>> unfinished;
  for (std::int64_t offset = 0; offset < 500; ++offset) {
    keys += "aaabbcdefg"[random() % 10];
    unfinished[keys.back()].insert(offset);
  }
  Load(keys, {.delivery_count_limit = 1000, .max_record_locks = 20});
  Offsets held;
  for (int step = 0; step < 5000; ++step) {
    for (const std::int64_t offset : Fetch()) {
      ASSERT_EQ(offset, *unfinished[KeyAt(offset)].begin());
      held.push_back(offset);
    }
    if (held.empty()) continue;
    std::swap(held.back(), held[random() % held.size()]);
    const bool accepts = random() % 3 != 0, is_stored = random() % 5 != 0;
    Ack(held.back(), accepts ? kAccept : kRelease);
    Write(is_stored);
    if (is_stored && accepts) unfinished[KeyAt(held.back())].erase(held.back());
    if (is_stored) held.pop_back();
  }
  EXPECT_EQ(partition_.start_offset(), 500);
}

TEST_F(KeyOrderTest, MembersDivideTheKeys) {
  Load("abcdefabcdef");
  for (const char* member : {"m", "second", "third"}) partition_.OnFetch(member, now_);
  EXPECT_EQ(Fetch(), (Offsets{0, 1}));
  EXPECT_EQ(Fetch("second"), (Offsets{2, 3}));
  EXPECT_EQ(Fetch(), Offsets{4});  // beyond its share
  partition_.ReleaseMember("second", now_);
  EXPECT_EQ(Fetch("third"), (Offsets{2, 3, 5}));
}

TEST(KeySharesTest, TheAllowanceFollowsHowSoonAMemberReturns) {
  KeyShares shares;
  KeyShares::TimePoint now;
  const auto acquire = [&](std::chrono::milliseconds later) {
    shares.OnFetch("m", now += later);
    const std::int64_t limit = shares.Limit("m", 1000, 0, now);
    shares.OnAcquired("m", now);
    return limit;
  };
  using namespace std::chrono_literals;
  shares.OnFetch("silent", now);
  for (const std::int64_t limit : {32, 64, 128, 256, 500}) EXPECT_EQ(acquire(10ms), limit);
  EXPECT_EQ(acquire(1s), 256);
  EXPECT_EQ(acquire(KeyShares::kMemberTimeout), 128);
  for (const std::int64_t limit : {256, 512, 1000}) EXPECT_EQ(acquire(10ms), limit);
}

}  // namespace
}  // namespace gneiss::server

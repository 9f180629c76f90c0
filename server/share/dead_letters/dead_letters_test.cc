// SPDX-License-Identifier: Apache-2.0
#include <future>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/records/batch_builder.h"
#include "server/share/dead_letters/dead_letter_queue.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

using LetterTexts = std::vector<std::string>;

DeadLetterRange LetterRange(int first, int last, const std::string& group = "g") {
  return {group, {"jobs", PartitionId(2)}, Uuid(), Offset(first), Offset(last), 3};
}

class DeadLetterBatchTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(log_.BecomeLeader(LeaderEpoch(1), engine::Replication::kNone));
  }

  void Put(const LetterTexts& values, const records::BatchOptions& options = {}) {
    records::BatchBuilder builder(options);
    for (const std::string& value : values) builder.Add("key", value, 1);
    log_.Put(testing::ReadyToAppend(builder.Build().value()));
  }

  // The values of the dead letters.
  LetterTexts Build(const std::vector<DeadLetterRange>& ranges) {
    batch_ = BuildDeadLetterBatch(log_, ranges, format_).value();
    EXPECT_LE(batch_.bytes.size(), format_.batch_bytes_max);
    LetterTexts values;
    auto iterator =
        records::RecordIterator::Open(records::RecordBatchView::Parse(batch_.bytes.view()).value());
    while (const auto record = iterator->Next().value()) {
      values.emplace_back(record->value.value_or("null"));
      for (const auto& header : record->headers) headers_.emplace_back(header.value.value_or(""));
    }
    return values;
  }

  const std::shared_ptr<testing::MemoryPartitionLog> owner_ =
      std::make_shared<testing::MemoryPartitionLog>(TopicPartition{"jobs", PartitionId(2)});
  testing::MemoryPartitionLog& log_ = *owner_;
  DeadLetterFormat format_{.copy_record = true, .batch_bytes_max = 2000, .now = 5};
  DeadLetterBatch batch_;
  LetterTexts headers_;
};

TEST_F(DeadLetterBatchTest, HasOnlyHeadersUnlessCopying) {
  Put({"a", "b", "c"});
  format_.copy_record = false;
  EXPECT_EQ(Build({LetterRange(1, 1)}), LetterTexts{"null"});
  EXPECT_EQ(headers_, (LetterTexts{"jobs", "2", "1", "g", "3", "Offset rejected by client.",
                                   Uuid().ToString(), "1"}));
}

TEST_F(DeadLetterBatchTest, CopiesAcrossBatchesAndSkipsMarkers) {
  Put({"a", "b"}, {.codec = records::Codec::kGzip});
  Put({"marker"}, {.is_control = true});
  Put({"c", "d", "e"});
  EXPECT_EQ(Build({LetterRange(1, 3), LetterRange(5, 5)}), (LetterTexts{"b", "c", "e"}));
  EXPECT_EQ(batch_.progress.ranges, 2U);
}

TEST_F(DeadLetterBatchTest, DeletedAndOversizedRecordsStillGetOne) {
  Put({"deleted", std::string(3000, 'x'), "c"});
  log_.AdvanceLogStart(Offset(1), [](const Result<Offset>& start) { EXPECT_TRUE(start); });
  EXPECT_EQ(Build({LetterRange(0, 2)}), (LetterTexts{"null", "null", "c"}));
}

TEST_F(DeadLetterBatchTest, RecordsBeyondTheEndOfACacheStillGetOne) {
  Put({"a"});
  EXPECT_EQ(Build({LetterRange(0, 1)}), (LetterTexts{"a", "null"}));
}

TEST_F(DeadLetterBatchTest, CompactedRecordsStillGetOne) {
  records::BatchBuilder builder({.base_offset = Offset(2)});
  builder.Add("key", "c", 1);
  ASSERT_TRUE(log_.BecomeFollower(LeaderEpoch(2)));
  log_.AppendFetched(LeaderEpoch(2), {SharedBytes::Own(builder.Build().value())},
                     [](const Status& done) { EXPECT_TRUE(done); });
  ASSERT_TRUE(log_.BecomeLeader(LeaderEpoch(3)));
  EXPECT_EQ(Build({LetterRange(0, 0), LetterRange(1, 2)}), (LetterTexts{"null", "null", "c"}));
}

TEST_F(DeadLetterBatchTest, ReportsWhereAFullBatchEnds) {
  Put(LetterTexts(4, std::string(500, 'x')));
  EXPECT_EQ(Build({LetterRange(0, 0), LetterRange(1, 3)}).size(), 2U);
  EXPECT_EQ(batch_.progress.ranges, 1U);
  EXPECT_EQ(batch_.progress.next, Offset(2));
}

void WriteLettersAndWait(DeadLetterQueue& queue, const DeadLetterRange& range) {
  const auto written = std::make_shared<std::promise<void>>();
  const std::future<void> future = written->get_future();
  queue.Write(range, written, [written] { written->set_value(); });
  future.wait();
}

TEST(DeadLetterQueueTest, RetriesFromTheFirstUnwrittenOffset) {
  std::vector<std::int64_t> firsts;
  DeadLetterQueue queue([&](std::span<const DeadLetterRange> ranges, DeadLettersSent sent) {
    firsts.push_back(ranges.front().first.value());
    if (firsts.size() == 1) sent(DeadLetterProgress{.next = Offset(4), .records = 4});
    if (firsts.size() == 2) sent(Fail(Errc::kNotLeader, "moved"));
    if (firsts.size() == 3) sent(DeadLetterProgress{.ranges = 1, .records = 6});
    return std::size_t{1} << 30;  // each attempt takes the whole budget
  });
  WriteLettersAndWait(queue, LetterRange(0, 9));
  EXPECT_EQ(firsts, (std::vector<std::int64_t>{0, 4, 4}));
  EXPECT_EQ(queue.counters().at("g").written, 10U);
  EXPECT_EQ(queue.counters().at("g").failures, 1U);
}

TEST(DeadLetterQueueTest, OnlyRefusedRecordsLoseTheirCopyOrGoToTheInternalTopic) {
  std::string written;
  DeadLetterQueue queue([&](std::span<const DeadLetterRange> ranges, DeadLettersSent sent) {
    std::string batch;
    for (const DeadLetterRange& range : ranges) {
      for (auto offset = range.first.value(); offset <= range.last.value(); ++offset)
        batch += range.form == DeadLetterForm::kWithoutCopy ? "-" : std::to_string(offset);
    }
    if (ranges.front().form == DeadLetterForm::kInternal) {
      written += "(" + batch + ")";
      sent(DeadLetterProgress{.ranges = 1, .records = 1, .is_internal = true});
    } else if (batch.contains('4') || batch.contains('7') || ranges.front().first == Offset(7)) {
      sent(Fail(Errc::kInvalidRecord, "no schema id"));
    } else {
      written += batch;
      sent(DeadLetterProgress{.ranges = ranges.size()});
    }
    return std::size_t{1};
  });
  WriteLettersAndWait(queue, LetterRange(0, 9));
  EXPECT_EQ(written, "0123-56(7)89");
  EXPECT_EQ(queue.counters().at("g").internal, 1U);
}

TEST(DeadLetterQueueTest, StuckAndUnloadedPartitionsDelayNoOtherAndAreNotArchived) {
  DeadLettersSent stuck;
  DeadLetterQueue queue([&](std::span<const DeadLetterRange> ranges, DeadLettersSent sent) {
    EXPECT_NE(ranges.front().group, "unloaded");
    if (ranges.front().group == "stuck") {
      stuck = std::move(sent);
    } else {
      sent(DeadLetterProgress{.ranges = 1});
    }
    return std::size_t{100};
  });
  const auto owner = std::make_shared<int>();
  queue.Write(LetterRange(0, 0, "stuck"), owner, [] { ADD_FAILURE(); });
  queue.Write(LetterRange(0, 0, "unloaded"), {}, [] { ADD_FAILURE(); });
  WriteLettersAndWait(queue, LetterRange(0, 0));
  queue.Stop();
  stuck(DeadLetterProgress{.ranges = 1});
}

}  // namespace
}  // namespace gneiss::server

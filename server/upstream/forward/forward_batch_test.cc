// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_batch.h"

#include <gtest/gtest.h>

#include "server/testing/forward_models.h"

namespace gneiss::server {
namespace {

class ForwardBatchTest : public ::testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  Texts Read(std::int64_t from, std::size_t bytes_max = 1 << 20, std::int32_t records_max = 100) {
    batch_ =
        ReadForwardBatch(log_, {Offset(from), log_.end(), ProducerId(9), 5, bytes_max, records_max})
            .value();
    EXPECT_TRUE(view().VerifyCrc());
    EXPECT_EQ(view().header().producer_id, ProducerId(9));
    EXPECT_EQ(view().header().last_sequence(), 4 + batch_.range.records);
    EXPECT_FALSE(view().header().is_transactional());
    return testing::ValuesInBatch(batch_.bytes.view());
  }
  records::RecordBatchView view() const {
    return records::RecordBatchView::Parse(batch_.bytes.view()).value();
  }

  testing::ForwardSourceLog log_;
  ForwardBatch batch_;
};

TEST_F(ForwardBatchTest, MergesCommittedRecordsWithTheFirstCodec) {
  log_.Add({"a", "b"}, {.codec = records::Codec::kLz4});
  log_.AddTransaction({"aborted"}, true);
  log_.AddTransaction({"c"}, false);
  EXPECT_EQ(Read(1), (Texts{"b", "c"}));
  EXPECT_EQ(view().header().codec(), records::Codec::kLz4);
  EXPECT_EQ(batch_.range.end, log_.end());
  EXPECT_EQ(Read(0, 1), Texts{"a"});
  EXPECT_EQ(batch_.range.end, Offset(1));
}

TEST_F(ForwardBatchTest, KeepsNullsHeadersAndTheTimestampThatConsumersSee) {
  records::BatchBuilder builder(
      {.timestamp_type = records::TimestampType::kLogAppendTime, .log_append_time = 77});
  const std::vector<records::HeaderView> headers{{"h", "v"}, {"h", std::nullopt}};
  builder.Add({.timestamp = 1, .key = "", .headers = headers});
  log_.AddBatch(builder.Build().value());
  EXPECT_EQ(Read(0), Texts{"null"});
  const records::RecordView record = *records::RecordIterator::Open(view())->Next().value();
  EXPECT_EQ(record.timestamp, 77);
  EXPECT_EQ(record.key, "");
  EXPECT_TRUE(std::ranges::equal(record.headers, headers));
}

TEST_F(ForwardBatchTest, AHighlyCompressedBatchIsSplitOnlyByRecordCount) {
  log_.Add({"a"});
  log_.Add(Texts(6, std::string(1 << 20, 'x')), {.codec = records::Codec::kZstd});
  EXPECT_EQ(Read(0), Texts{"a"});
  EXPECT_EQ(Read(1).size(), 6U);
  EXPECT_EQ(Read(1, 8 << 20, 3).size(), 3U);
}

}  // namespace
}  // namespace gneiss::server

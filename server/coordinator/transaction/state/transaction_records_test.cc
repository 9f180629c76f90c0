// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/state/transaction_records.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/shared_bytes.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

TransactionSnapshot Ongoing() {
  return {.producer = {ProducerId(7), 3},
          .previous_id = ProducerId(6),
          .next_id = ProducerId(8),
          .timeout = std::chrono::milliseconds(60'000),
          .phase = TransactionPhase::kOngoing,
          .partitions = {{"logs", PartitionId(2)},
                         {"orders", PartitionId(0)},
                         {"orders", PartitionId(5)}},
          .updated = 1'700'000'000'123,
          .started = 1'700'000'000'000,
          .client_version = 2};
}

class TransactionRecordsTest : public ::testing::Test {
 protected:
  void Store(const std::string& id, const TransactionSnapshot& snapshot, std::int16_t version = 2) {
    const CoordinatorRecord record = TransactionRecord(id, snapshot, version).value();
    StoreRecord(record.key, record.value);
  }
  void StoreRecord(const std::string& key, const std::optional<std::string>& value) {
    records::BatchBuilder builder;
    builder.Add(key, value, 1000);
    const std::string batch = builder.Build().value();
    ASSERT_TRUE(replay_.Add(records::RecordBatchView::Parse(AsBytes(batch)).value()));
  }

  TransactionReplay replay_;
};

TEST_F(TransactionRecordsTest, WhatIsWrittenIsReadBack) {
  Store("a", Ongoing());
  EXPECT_THAT(replay_.Take(), ElementsAre(Pair("a", Ongoing())));
}

TEST_F(TransactionRecordsTest, TheLastRecordOfAnIdCounts) {
  TransactionSnapshot later = Ongoing();
  later.phase = TransactionPhase::kCompleteCommit;
  later.partitions.clear();
  Store("a", Ongoing());
  Store("b", Ongoing());
  Store("a", later);
  later.phase = TransactionPhase::kDead;
  Store("b", later);
  const auto left = replay_.Take();
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left.at("a").phase, TransactionPhase::kCompleteCommit);
}

// An older cluster's record has no room for the ids around the present one.
TEST_F(TransactionRecordsTest, BelowVersionOneTheRecordIsThePlainOne) {
  Store("a", Ongoing(), 0);
  TransactionSnapshot expected = Ongoing();
  expected.previous_id = kNoProducerId;
  expected.next_id = kNoProducerId;
  expected.client_version = 0;
  EXPECT_THAT(replay_.Take(), ElementsAre(Pair("a", expected)));
}

TEST_F(TransactionRecordsTest, WhatCannotBeReadIsLeftOut) {
  const CoordinatorRecord record = TransactionRecord("a", Ongoing(), 2).value();
  StoreRecord(record.key, "\x7f\x7f");
  StoreRecord(std::string("\0\x09", 2), "x");
  StoreRecord("", "x");
  EXPECT_THAT(replay_.Take(), IsEmpty());
}

TEST_F(TransactionRecordsTest, AnIdMayBeAsLongAsItsKeyCanHold) {
  EXPECT_TRUE(TransactionRecord(std::string(32'767, 'x'), Ongoing(), 2).has_value());
  EXPECT_FALSE(TransactionRecord(std::string(32'768, 'x'), Ongoing(), 2).has_value());
}

TEST_F(TransactionRecordsTest, OnlyCommitsAndAbortsEndATransaction) {
  using enum TransactionPhase;
  for (const auto phase : {kEmpty, kOngoing, kPrepareCommit, kCompleteAbort, kDead}) {
    TransactionSnapshot snapshot = Ongoing();
    snapshot.phase = phase;
    const CoordinatorRecord record = TransactionRecord("a", snapshot, 2).value();
    records::BatchBuilder builder;
    builder.Add(record.key, record.value, 1000);
    EXPECT_EQ(EndsTransaction(builder.Build().value().substr(records::kHeaderBytes)),
              phase == kPrepareCommit || phase == kCompleteAbort);
  }
  EXPECT_FALSE(EndsTransaction(""));
}

}  // namespace
}  // namespace gneiss::server

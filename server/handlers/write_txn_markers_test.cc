// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/write_txn_markers.h"

#include <string>

#include <gtest/gtest.h>

#include "engine/testing/batches.h"
#include "protocol/messages/write_txn_markers.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/data_test.h"

namespace gneiss::server::testing {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

class WriteTxnMarkersTest : public DataTest {
 protected:
  // As kafka-transactions does it for a transaction that nobody else would end.
  WriteTxnMarkersResponse Abort(const std::string& topic, std::vector<std::int32_t> partitions,
                                std::int16_t epoch, std::int16_t version) {
    WriteTxnMarkersRequest request;
    auto& marker = request.markers.emplace_back();
    marker.producer_id = 7;
    marker.producer_epoch = epoch;
    marker.topics.push_back({topic, std::move(partitions)});
    return client_.Call<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(request, version);
  }
  void Hang(const std::string& topic, std::int32_t sequence = 0) {
    const PartitionPtr partition = broker_.broker().partitions().Find(topic, PartitionId(0));
    const engine::testing::From producer{
        .producer_id = 7, .epoch = 3, .sequence = sequence, .transactional = true};
    ASSERT_TRUE(
        engine::testing::AppendAndWait(*partition->log, engine::testing::BatchOf({"a"}, producer))
            .has_value());
  }
  std::int64_t LastStable(const std::string& topic) {
    auto request = FetchRequestFor(topic, 0, 0);
    request.isolation_level = 1;
    return Call(request).responses.at(0).partitions.at(0).last_stable_offset;
  }
};

TEST_F(WriteTxnMarkersTest, AHangingTransactionIsEnded) {
  CreateTopic("t");
  for (const auto version : {std::int16_t{1}, std::int16_t{2}}) {
    Hang("t", version - 1);
    const std::int64_t hanging_at = LastStable("t");
    const auto response = Abort("t", {0}, 3, version);
    EXPECT_EQ(response.markers.at(0).producer_id, 7);
    EXPECT_EQ(response.markers[0].topics.at(0).partitions.at(0).error_code, 0);
    EXPECT_EQ(LastStable("t"), hanging_at + 2);
  }
}

TEST_F(WriteTxnMarkersTest, EachPartitionHasItsOwnAnswer) {
  CreateTopic("t", 2);
  Hang("t");
  const auto response = Abort("t", {0, 1, 5}, 2, 1);
  const auto& partitions = response.markers.at(0).topics.at(0).partitions;
  ASSERT_EQ(partitions.size(), 3u);
  EXPECT_EQ(partitions[0].error_code, ToWire(ErrorCode::kInvalidProducerEpoch));
  EXPECT_EQ(partitions[1].error_code, 0);
  EXPECT_EQ(partitions[2].error_code, ToWire(ErrorCode::kUnknownTopicOrPartition));
}

}  // namespace
}  // namespace gneiss::server::testing

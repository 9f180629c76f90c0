// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/share_group_state.h"

#include <future>

#include <gtest/gtest.h>

#include "server/base/error_mapping.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/net/dispatch/broker.h"
#include "server/testing/data_test.h"

namespace gneiss::server::testing {
namespace {

class ShareGroupStateTest : public DataTest {
 protected:
  ShareStateResult Persist(ShareStateOperation operation, ShareState state = {},
                           const std::string& group = "g") {
    const auto result = std::make_shared<std::promise<ShareStateResult>>();
    std::future<ShareStateResult> future = result->get_future();
    broker_.broker().share_persister().Submit(
        {operation, {group, topic_id_, PartitionId(0)}, std::move(state)},
        [result](ShareStateResult value) { result->set_value(std::move(value)); });
    return future.get();
  }
  template <class Handler>
  ShareStateResult Send(const ShareState& state = {}) {
    typename Handler::Request request;
    request.group_id = "g";
    request.topics.emplace_back().topic_id = topic_id_;
    ShareStateToWire(state, request.topics.back().partitions.emplace_back());
    const auto response = client_.Call<typename Handler::Request, typename Handler::Response>(
        request, Handler::kVersions.max);
    const auto& entry = response.results.at(0).partitions.at(0);
    return {.error = protocol::ErrorCodeFromWire(entry.error_code),
            .state = ShareStateFromWire(entry)};
  }

  Uuid topic_id_ = CreateTopic("t");
  const ShareState state_{.state_epoch = 2, .start_offset = 5, .batches = {{7, 9, 2, 1}}};
};

TEST_F(ShareGroupStateTest, ThePersisterCreatesTheTopicAndWaitsForLoading) {
  ASSERT_EQ(Persist(ShareStateOperation::kInitialize, state_).error, ErrorCode::kNone);
  ASSERT_EQ(Persist(ShareStateOperation::kWrite, state_).error, ErrorCode::kNone);
  broker_.Restart();
  ShareState expected = state_;
  expected.delivery_complete_count = 0;  // since the initialization
  ShareState loaded = Persist(ShareStateOperation::kRead).state;
  EXPECT_GT(std::exchange(loaded.state_id, -1), 0);
  EXPECT_EQ(loaded, expected);
}

TEST_F(ShareGroupStateTest, ServesOtherBrokers) {
  EXPECT_EQ(Send<ReadShareGroupStateHandler>().error, ErrorCode::kNotCoordinator);
  ASSERT_EQ(Persist(ShareStateOperation::kReadSummary).error, ErrorCode::kNone);
  EXPECT_EQ(Send<InitializeShareGroupStateHandler>(state_).error, ErrorCode::kNone);
  EXPECT_EQ(Send<WriteShareGroupStateHandler>(state_).error, ErrorCode::kNone);
  EXPECT_EQ(Send<ReadShareGroupStateHandler>().state, state_);
  EXPECT_EQ(Send<ReadShareGroupStateSummaryHandler>().state.start_offset, 5);
  EXPECT_EQ(Send<DeleteShareGroupStateHandler>().error, ErrorCode::kNone);
  EXPECT_EQ(Send<ReadShareGroupStateSummaryHandler>().state.start_offset, -1);
  topic_id_ = Uuid::Random();
  EXPECT_EQ(Send<InitializeShareGroupStateHandler>().error, ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(ShareGroupStateTest, ARequestMayHaveOtherGroups) {
  ASSERT_EQ(Persist(ShareStateOperation::kInitialize, state_).error, ErrorCode::kNone);
  ASSERT_EQ(Persist(ShareStateOperation::kInitialize, {.start_offset = 3}, "first").error,
            ErrorCode::kNone);
  using Handler = ReadShareGroupStateSummaryHandler;
  Handler::Request request;
  request.group_id = "first";
  request.topics.emplace_back().topic_id = topic_id_;
  request.topics.back().partitions.emplace_back();
  for (const char* group : {"", "g"}) request.other_groups.push_back({group, request.topics});
  const auto response = client_.Call<Handler::Request, Handler::Response>(request, 1);
  EXPECT_EQ(response.results.at(0).partitions.at(0).start_offset, 3);
  EXPECT_TRUE(response.other_groups.at(0).results.empty());
  EXPECT_EQ(response.other_groups.at(1).results.at(0).partitions.at(0).start_offset, 5);
}

}  // namespace
}  // namespace gneiss::server::testing

// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/peer_calls.h"

#include <atomic>
#include <chrono>
#include <future>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/write_txn_markers.h"
#include "server/cluster/member/batched_calls.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/fake_node.h"
#include "server/testing/gate.h"

namespace gneiss::server {
namespace {

using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;
using Answer = Result<DescribeClusterResponse>;
using testing::Gate;

constexpr BrokerId kPeer{2};
constexpr std::chrono::seconds kPatience{20};  // a call waits for 30 s

class PeerCallsTest : public ::testing::Test {
 protected:
  PeerCallsTest() {
    metadata_.AddBroker(kPeer.value(), peer_.port());
    peer_.On<DescribeClusterRequest, DescribeClusterResponse>(
        [this](const auto&, std::int16_t) -> std::optional<DescribeClusterResponse> {
          if (breaks_.exchange(false)) return std::nullopt;
          return DescribeClusterResponse();
        });
  }

  void HoldCalls() {
    peer_.On<DescribeClusterRequest, DescribeClusterResponse>(
        [called = called_, go_on = go_on_](const auto&,
                                           std::int16_t) -> std::optional<DescribeClusterResponse> {
          called.Open();
          go_on.Await();
          return std::nullopt;
        });
  }
  std::future<Answer> Send(BrokerId to = kPeer) {
    std::promise<Answer> promise;
    std::future<Answer> answer = promise.get_future();
    calls_.Send<DescribeClusterResponse>(to, DescribeClusterRequest(),
                                         [promise = std::move(promise)](Answer value) mutable {
                                           promise.set_value(std::move(value));
                                         });
    return answer;
  }

  std::atomic<bool> breaks_ = false;
  Gate called_, go_on_;  // of a call that is held up
  testing::FakeMetadata metadata_;
  testing::FakeNode peer_;
  PeerCalls calls_{{.metadata = metadata_,
                    .listener = "PLAINTEXT",
                    .options = {},
                    .idle_max = std::chrono::milliseconds(1)}};
};

TEST_F(PeerCallsTest, ABrokerIsFoundInTheMetadata) {
  EXPECT_TRUE(Send().get().has_value());
  EXPECT_EQ(Send(BrokerId(9)).get().error().code, Errc::kNotFound);
}

// The thread ends after a millisecond without calls; sometimes just then the next one comes.
TEST_F(PeerCallsTest, ALineThatWasIdleServesAgain) {
  for (int i = 0; i < 50; ++i) {
    EXPECT_TRUE(Send().get().has_value());
    if (i % 10 == 0) std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
}

TEST_F(PeerCallsTest, ALostCallFailsAndTheNextIsMadeOverANewConnection) {
  EXPECT_TRUE(Send().get().has_value());
  breaks_ = true;
  EXPECT_FALSE(Send().get().has_value());
  EXPECT_TRUE(Send().get().has_value());
}

TEST_F(PeerCallsTest, ABrokerThatMovesIsFollowed) {
  EXPECT_TRUE(Send().get().has_value());
  testing::FakeNode other;
  other.On<DescribeClusterRequest, DescribeClusterResponse>(
      [](const auto&, std::int16_t) { return DescribeClusterResponse(); });
  metadata_.AddBroker(kPeer.value(), other.port());
  EXPECT_TRUE(Send().get().has_value());
  EXPECT_EQ(other.calls(DescribeClusterRequest::kApiKey), 1U);
}

// Others lead what it led, and can be asked.
TEST_F(PeerCallsTest, ASilentBrokerIsWaitedForUntilItIsFenced) {
  HoldCalls();
  std::future<Answer> answer = Send();
  called_.Await();
  protocol::FenceBrokerRecord fence;
  fence.id = kPeer.value();
  fence.epoch = metadata_.image()->brokers().at(kPeer).epoch;
  metadata_.Apply({fence});
  ASSERT_EQ(answer.wait_for(kPatience), std::future_status::ready);
  EXPECT_EQ(answer.get().error().code, Errc::kTimedOut);
  go_on_.Open();
}

TEST_F(PeerCallsTest, AStopEndsTheCallUnderWayAndThoseThatWait) {
  HoldCalls();
  std::future<Answer> under_way = Send();
  called_.Await();
  std::future<Answer> waiting = Send();
  calls_.Stop();
  EXPECT_FALSE(under_way.get().has_value());
  EXPECT_EQ(waiting.get().error().code, Errc::kShuttingDown);
  EXPECT_EQ(Send().get().error().code, Errc::kShuttingDown);
  go_on_.Open();
}

struct Markers {
  using Request = WriteTxnMarkersRequest;
  using Response = WriteTxnMarkersResponse;
  using Asked = Request::WritableTxnMarker;
  using Answered = Response::WritableTxnMarkerResult;
  static std::vector<Asked>& Of(Request& request) { return request.markers; }
  static std::vector<Answered>& Of(Response& response) { return response.markers; }
  static std::int64_t KeyOf(const Asked& asked) { return asked.producer_id; }
  static std::int64_t KeyOf(const Answered& answered) { return answered.producer_id; }
};

class BatchedCallsTest : public PeerCallsTest {
 protected:
  BatchedCallsTest() {
    peer_.On<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
        [this](const WriteTxnMarkersRequest& request, std::int16_t) {
          WriteTxnMarkersResponse response;
          std::vector<std::int64_t> ids;
          for (const auto& marker : request.markers) ids.push_back(marker.producer_id);
          for (auto id = ids.rbegin(); id != ids.rend(); ++id) {  // in another order
            if (*id != unanswered_) response.markers.emplace_back().producer_id = *id;
          }
          requests_.push_back(std::move(ids));
          called_.Open();
          go_on_.Await();
          return response;
        });
  }
  ~BatchedCallsTest() override {
    go_on_.Open();
    calls_.Stop();
    peer_.Stop();
  }

  std::future<Result<std::int64_t>> Ask(std::int64_t producer_id) {
    std::promise<Result<std::int64_t>> promise;
    auto answer = promise.get_future();
    Markers::Asked asked;
    asked.producer_id = producer_id;
    batched_.Ask(kPeer, std::move(asked),
                 [promise = std::move(promise)](const Result<Markers::Answered>& told) mutable {
                   promise.set_value(told ? Result<std::int64_t>(told->producer_id)
                                          : std::unexpected(told.error()));
                 });
    return answer;
  }

  std::int64_t unanswered_ = -1;
  std::vector<std::vector<std::int64_t>> requests_;  // producer ids; one call is made at a time
  BatchedCalls<Markers> batched_{calls_};
};

// Two of the same producer cannot be told apart in an answer.
TEST_F(BatchedCallsTest, WhatComesDuringACallGoesWithTheNext) {
  auto first = Ask(1);
  called_.Await();
  auto second = Ask(2), third = Ask(3), again = Ask(2);
  go_on_.Open();
  EXPECT_EQ(first.get().value(), 1);
  EXPECT_EQ(second.get().value(), 2);
  EXPECT_EQ(third.get().value(), 3);
  EXPECT_EQ(again.get().value(), 2);
  EXPECT_EQ(requests_, (std::vector<std::vector<std::int64_t>>{{1}, {2, 3}, {2}}));
}

TEST_F(BatchedCallsTest, WhatAnAnswerLeavesOutIsAnError) {
  unanswered_ = 7;
  go_on_.Open();
  EXPECT_FALSE(Ask(7).get().has_value());
  EXPECT_EQ(Ask(8).get().value(), 8);
}

TEST_F(BatchedCallsTest, ALostConnectionFailsAllWhoWaitForIt) {
  auto first = Ask(1);
  called_.Await();
  auto second = Ask(2);
  peer_.CloseConnections();
  EXPECT_FALSE(first.get().has_value());
  EXPECT_FALSE(second.get().has_value());
  go_on_.Open();
  EXPECT_EQ(Ask(3).get().value(), 3);
}

}  // namespace
}  // namespace gneiss::server

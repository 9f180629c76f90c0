// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/remote_share_coordinators.h"

#include <atomic>
#include <future>
#include <span>

#include <gtest/gtest.h>

#include "protocol/messages/read_share_group_state.h"
#include "server/base/error_mapping.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/fake_node.h"
#include "server/testing/gate.h"

namespace gneiss::server {
namespace {

class RemoteShareCoordinatorsTest : public ::testing::Test {
 protected:
  using Request = protocol::ReadShareGroupStateRequest;
  using Response = protocol::ReadShareGroupStateResponse;
  static constexpr BrokerId kCoordinator{2};

  RemoteShareCoordinatorsTest() {
    metadata_.AddBroker(kCoordinator.value(), node_.port());
    node_.On<Request, Response>([this, gate = respond_](const Request& request, std::int16_t) {
      gate.Await();
      return Answer(request);
    });
  }
  ~RemoteShareCoordinatorsTest() override { peers_.Stop(); }

  // Each start offset is the number of partitions in the request that are answered.
  std::optional<Response> Answer(const Request& request) const {
    if (request.group_id == "disconnect") return std::nullopt;
    Response response;
    if (request.group_id == "omit") return response;
    const auto others =
        std::span(request.other_groups).first(is_kafka_ ? 0 : request.other_groups.size());
    std::int64_t count = std::ssize(request.topics.at(0).partitions);
    for (const auto& other : others) count += std::ssize(other.topics.at(0).partitions);
    const auto answer = [count](const auto& group, auto& results) {
      auto& topic = results.emplace_back();
      for (const auto& asked : group.topics.at(0).partitions) {
        topic.partitions.emplace_back().partition = asked.partition;
        topic.partitions.back().start_offset = count;
      }
    };
    answer(request, response.results);
    for (const auto& other : others) answer(other, response.other_groups.emplace_back().results);
    return response;
  }

  std::future<ShareStateResult> Read(const std::string& group, std::int32_t partition = 0) {
    std::promise<ShareStateResult> promise;
    std::future<ShareStateResult> future = promise.get_future();
    remote_.Submit(kCoordinator,
                   {ShareStateOperation::kRead, {group, Uuid(), PartitionId(partition)}},
                   [answer = std::move(promise)](ShareStateResult result) mutable {
                     answer.set_value(std::move(result));
                   });
    return future;
  }

  std::atomic<bool> is_kafka_ = false;
  testing::Gate respond_;
  testing::FakeMetadata metadata_;
  testing::FakeNode node_;
  PeerCalls peers_{{.metadata = metadata_, .listener = "PLAINTEXT", .options = {}}};
  RemoteShareCoordinators remote_{peers_};
};

TEST_F(RemoteShareCoordinatorsTest, QueuedCallsOfAllGroupsShareARequest) {
  auto in_flight = Read("a");
  std::vector<std::future<ShareStateResult>> queued;
  for (const char* group : {"b", "a", "c"}) queued.push_back(Read(group, group[0]));
  respond_.Open();
  EXPECT_EQ(in_flight.get().state.start_offset, 1);
  for (auto& one : queued) EXPECT_EQ(one.get().state.start_offset, 3);
}

TEST_F(RemoteShareCoordinatorsTest, KafkaGetsARequestForEachGroup) {
  is_kafka_ = true;
  auto in_flight = Read("a");
  auto first = Read("a", 1);
  auto other_group = Read("b", 3);
  auto second = Read("a", 2);
  auto repeated = Read("a", 2);
  respond_.Open();
  EXPECT_EQ(in_flight.get().state.start_offset, 1);
  EXPECT_EQ(first.get().state.start_offset, 2);
  EXPECT_EQ(second.get().state.start_offset, 2);
  EXPECT_EQ(other_group.get().state.start_offset, 1);
  EXPECT_EQ(repeated.get().state.start_offset, 1);
}

TEST_F(RemoteShareCoordinatorsTest, CallsWithoutAResponseFailAsRetriable) {
  auto in_flight = Read("disconnect");
  auto queued = Read("a");
  respond_.Open();
  EXPECT_EQ(in_flight.get().error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(queued.get().error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(Read("omit").get().error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(Read("a").get().error, ErrorCode::kNone);
}

}  // namespace
}  // namespace gneiss::server

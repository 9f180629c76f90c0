// SPDX-License-Identifier: Apache-2.0
// A member of a cluster stops while requests wait for nodes that do not answer.

#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/write_txn_markers.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"
#include "server/testing/fake_quorum.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {
namespace {

using protocol::AllocateProducerIdsRequest;
using protocol::AllocateProducerIdsResponse;

class ClusterStopTest : public ::testing::Test {
 protected:
  static constexpr std::int32_t kSelf = 7;
  static constexpr std::int32_t kOther = 8;

  std::unique_ptr<testing::InProcessBroker> Join() {
    const ConfigMap properties{
        {"process.roles", "broker"},
        {"node.id", std::to_string(kSelf)},
        {"controller.quorum.bootstrap.servers",
         "127.0.0.1:" + std::to_string(quorum_.address().port)},
        {"broker.heartbeat.interval.ms", "100"},
        {"controller.listener.names", "CONTROLLER"},
        {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"}};
    return std::make_unique<testing::InProcessBroker>(
        testing::InProcessOptions{.properties = properties});
  }

  testing::FakeQuorum quorum_;
};

TEST_F(ClusterStopTest, NobodyWaitsForASilentController) {
  std::promise<void> end;
  quorum_.node().On<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(
      [over = end.get_future().share()](const AllocateProducerIdsRequest&, std::int16_t) {
        over.wait();
        return std::optional<AllocateProducerIdsResponse>();
      });
  quorum_.Write({protocol::NoOpRecord()});
  const auto broker = Join();
  testing::RawClient client = broker->Connect();
  protocol::InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  client.Send(request, 4);
  while (quorum_.node().calls(AllocateProducerIdsRequest::kApiKey) == 0) std::this_thread::yield();
  EXPECT_NO_THROW(broker->Stop());
  end.set_value();
}

// A transaction ends in a partition whose other replica is in sync and does not fetch.
TEST_F(ClusterStopTest, NobodyWaitsForASilentReplica) {
  const protocol::TopicRecord topic = testing::Topic("t");
  protocol::PartitionRecord partition;
  partition.topic_id = topic.topic_id;
  partition.partition_id = 0;
  partition.replicas = partition.isr = {kSelf, kOther};
  partition.leader = kSelf;
  partition.leader_epoch = partition.partition_epoch = 0;
  quorum_.Write({topic, partition});
  const auto broker = Join();
  testing::RawClient client = broker->Connect();
  protocol::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = 1;
  marker.producer_epoch = 0;
  marker.topics.push_back({"t", {0}});
  client.Send(request, 1);
  const PartitionPtr led = broker->broker().partitions().Find("t", PartitionId(0));
  ASSERT_NE(led, nullptr);
  while (led->log->offsets().log_end == Offset(0)) std::this_thread::yield();
  EXPECT_EQ(led->log->offsets().high_watermark, Offset(0));
  EXPECT_NO_THROW(broker->Stop());
}

}  // namespace
}  // namespace gneiss::server

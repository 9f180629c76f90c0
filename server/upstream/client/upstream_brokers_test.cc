// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_brokers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/captured_log.h"

namespace gneiss::server {
namespace {

class UpstreamBrokersTest : public ::testing::Test {
 protected:
  protocol::MetadataResponse Cluster(const std::string& id) const {
    protocol::MetadataResponse response;
    response.cluster_id = id;
    auto& broker = response.brokers.emplace_back();
    broker.node_id = 1;
    broker.host = advertised_.host;
    broker.port = advertised_.port;
    return response;
  }

  const HostPort bootstrap_{"bootstrap.invalid", 1};
  const HostPort advertised_{"advertised.invalid", 1};
  const Error refused_{Errc::kStorage, "refused"};
  TimePoint now_ = TimePoint() + std::chrono::hours(1);
  UpstreamBrokers brokers_{{bootstrap_}, "local"};
  testing::CapturedLog log_;
};

TEST_F(UpstreamBrokersTest, BackoffDoublesToTenSecondsAndLogsOnce) {
  for (const int expected : {100, 200, 400, 800, 1600, 3200, 6400, 10'000, 10'000}) {
    brokers_.OnConnectFailed(bootstrap_, refused_, now_);
    brokers_.OnConnectFailed(bootstrap_, refused_, now_);
    EXPECT_TRUE(brokers_.AddressesToTry(kAnyUpstreamBroker, now_).empty());
    now_ += std::chrono::milliseconds(expected);
    EXPECT_EQ(brokers_.RetryAt(kAnyUpstreamBroker, now_), now_);
  }
  EXPECT_EQ(log_.Count("check upstream.bootstrap.servers"), 1);
  brokers_.OnSuccess(bootstrap_);
  brokers_.OnConnectFailed(bootstrap_, refused_, now_);
  EXPECT_EQ(brokers_.RetryAt(kAnyUpstreamBroker, now_), now_ + kUpstreamBackoffMin);
  EXPECT_EQ(log_.Count("check upstream.bootstrap.servers"), 2);
}

TEST_F(UpstreamBrokersTest, AFailedAddressIsTriedLast) {
  ASSERT_TRUE(brokers_.Update(bootstrap_, Cluster("a")));
  brokers_.OnRequestFailed(bootstrap_, now_);
  EXPECT_EQ(brokers_.AddressesToTry(kAnyUpstreamBroker, now_ + kUpstreamBackoffMax),
            (std::vector{advertised_, bootstrap_}));
}

TEST_F(UpstreamBrokersTest, AnUnreachableAdvertisedAddressCountsAsDisconnected) {
  ASSERT_TRUE(brokers_.Update(bootstrap_, Cluster("a")));
  brokers_.OnSuccess(bootstrap_);
  EXPECT_TRUE(brokers_.is_connected());
  brokers_.OnConnectFailed(advertised_, refused_, now_);
  EXPECT_FALSE(brokers_.is_connected());
  EXPECT_EQ(log_.Count("advertised.listeners"), 1);
}

TEST_F(UpstreamBrokersTest, OnlyABootstrapServerChangesTheClusterIdAndNeverToTheLocalOne) {
  ASSERT_TRUE(brokers_.Update(bootstrap_, Cluster("a")));
  EXPECT_FALSE(brokers_.Update(advertised_, Cluster("b")));
  EXPECT_FALSE(brokers_.Update(bootstrap_, Cluster("local")));
  EXPECT_FALSE(brokers_.Update(bootstrap_, Cluster("two\nlines")));
  EXPECT_EQ(brokers_.cluster_id(), "a");
  EXPECT_TRUE(brokers_.Update(bootstrap_, Cluster("b")));
  EXPECT_EQ(brokers_.cluster_id(), "b");
}

}  // namespace

}  // namespace gneiss::server

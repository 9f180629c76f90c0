// SPDX-License-Identifier: Apache-2.0
#include "server/net/listening_sockets.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using asio::ip::tcp;

class ListeningSocketsTest : public ::testing::Test {
 protected:
  static tcp::endpoint At(const char* address, std::uint16_t port = 0) {
    return {asio::ip::make_address(address), port};
  }

  asio::io_context loop_;
};

// As "localhost" in a container without IPv6, which has ::1 in its list of hosts all the same.
TEST_F(ListeningSocketsTest, AnAddressThatThisMachineLacksIsLeftOut) {
  const auto sockets = ListenOn(loop_, {At("203.0.113.1"), At("127.0.0.1")}, {});
  ASSERT_TRUE(sockets) << sockets.error().detail;
  ASSERT_EQ(sockets->size(), 1u);
  EXPECT_EQ(sockets->front()->local_endpoint().address(), asio::ip::make_address("127.0.0.1"));
}

TEST_F(ListeningSocketsTest, OneAddressAtLeastHasToBeHere) {
  const auto sockets = ListenOn(loop_, {At("203.0.113.1"), At("203.0.113.2")}, {});
  ASSERT_FALSE(sockets);
  EXPECT_EQ(sockets.error().detail, "Cannot assign requested address");
}

TEST_F(ListeningSocketsTest, AllAddressesHaveOnePort) {
  const auto sockets = ListenOn(loop_, {At("127.0.0.1"), At("127.0.0.2")}, {});
  ASSERT_TRUE(sockets) << sockets.error().detail;
  ASSERT_EQ(sockets->size(), 2u);
  const tcp::endpoint first = sockets->front()->local_endpoint();
  EXPECT_EQ(sockets->back()->local_endpoint(), At("127.0.0.2", first.port()));
  const auto taken = ListenOn(loop_, {At("127.0.0.3", first.port()), first}, {});
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code, Errc::kAlreadyExists);
}

TEST_F(ListeningSocketsTest, LoopbackListenersUseRenoWhateverTheSystemDefaultIs) {
  const ListeningSockets sockets = ListenOn(loop_, {At("127.0.0.1")}, {}).value();
  std::array<char, 16> name{};
  socklen_t size = name.size();
  ::getsockopt(sockets.front()->native_handle(), IPPROTO_TCP, TCP_CONGESTION, name.data(), &size);
  EXPECT_STREQ(name.data(), "reno");
}

TEST_F(ListeningSocketsTest, WhoConnectsToABoundSocketIsRefusedUntilItListens) {
  const auto sockets = ListenOn(loop_, {At("127.0.0.1")}, {.binds_only = true});
  ASSERT_TRUE(sockets) << sockets.error().detail;
  const tcp::endpoint endpoint = sockets->front()->local_endpoint();
  const auto connect = [&] {
    boost::system::error_code error;
    tcp::socket(loop_).connect(endpoint, error);
    return error;
  };
  EXPECT_EQ(connect(), asio::error::connection_refused);
  ASSERT_TRUE(Listen(*sockets, SOMAXCONN));
  EXPECT_FALSE(connect());
}

}  // namespace
}  // namespace gneiss::server

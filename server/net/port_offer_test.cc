// SPDX-License-Identifier: Apache-2.0
#include "server/net/port_offer.h"

#include <atomic>
#include <cstdlib>

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>
#include <boost/asio/io_context.hpp>

namespace gneiss::server {
namespace {

using boost::asio::ip::tcp;

class PortOfferTest : public ::testing::Test {
 protected:
  void Start(PortOffer& offer) {
    offer.Start([this](const tcp::endpoint& wanted) { claimed_port_ = wanted.port(); },
                [] { return false; });
  }

  boost::asio::io_context loop_;
  tcp::acceptor holder_{loop_, {boost::asio::ip::address_v4::loopback(), 0}};
  const tcp::endpoint address_ = holder_.local_endpoint();
  std::atomic<int> claimed_port_ = 0;
};

TEST_F(PortOfferTest, AnotherProcessWaitsForTheRelease) {
  PortOffer offer(address_.port());
  const pid_t child = ::fork();
  if (child == 0) std::_Exit(ClaimOfferedPort(address_) ? 0 : 1);
  Start(offer);
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(claimed_port_, address_.port());
}

TEST_F(PortOfferTest, AProcessClaimsNeitherItsOwnPortNorOneThatIsNotOffered) {
  EXPECT_FALSE(ClaimOfferedPort(address_));
  PortOffer offer(address_.port());
  Start(offer);
  EXPECT_FALSE(ClaimOfferedPort(address_));
  EXPECT_EQ(claimed_port_, 0);
}

}  // namespace
}  // namespace gneiss::server

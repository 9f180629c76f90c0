// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/host_gateway.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "engine/testing/temp_dir.h"

namespace gneiss::server {
namespace {

constexpr const char* kDockerDesktop = "6.10.14-linuxkit";

class HostGatewayTest : public ::testing::Test {
 protected:
  HostGatewayTest() {
    ::unsetenv("KUBERNETES_SERVICE_HOST");  // the tests may run in a pod
    std::ofstream(dir_ / "route") << "Iface\tDestination\tGateway \tFlags\n"
                                     "eth0\t000011AC\t00000000\t0001\n"
                                     "eth0\t00000000\t010011AC\t0003\n";
  }
  ~HostGatewayTest() override { ::unsetenv("KUBERNETES_SERVICE_HOST"); }

  engine::testing::TempDir dir_;
};

TEST_F(HostGatewayTest, ItIsThatOfTheDefaultRoute) {
  EXPECT_EQ(HostGateway(kDockerDesktop, dir_ / "route"), "172.17.0.1");
  EXPECT_EQ(HostGateway(kDockerDesktop, dir_ / "nowhere"), "");
}

TEST_F(HostGatewayTest, HostsThatReachTheContainerItselfHaveNone) {
  for (const char* const release : {"6.1.0-28-amd64", "5.15.167.4-microsoft-standard-WSL2", ""}) {
    EXPECT_EQ(HostGateway(release, dir_ / "route"), "") << release;
  }
}

TEST_F(HostGatewayTest, APodHasNone) {
  ::setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1", 1);
  EXPECT_EQ(HostGateway(kDockerDesktop, dir_ / "route"), "");
}

}  // namespace
}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "protocol/base/process_limits.h"
#include "server/broker/part_options.h"

namespace gneiss::server {
namespace {

class CpuQuotaTest : public ::testing::Test {
 protected:
  void Write(const std::string& name, const std::string& text) {
    std::filesystem::create_directories((root_.path() / name).parent_path());
    std::ofstream(root_.path() / name) << text << "\n";
  }

  const engine::testing::TempDir root_;
};

TEST_F(CpuQuotaTest, TheLeastOfACgroupAndItsParentsIsRoundedUp) {
  Write("proc/self/cgroup", "0::/pod/broker");
  Write("sys/fs/cgroup/pod/broker/cpu.max", "max 100000");
  EXPECT_EQ(CpuQuota(root_.path()), SIZE_MAX);
  Write("sys/fs/cgroup/pod/cpu.max", "250000 100000");
  EXPECT_EQ(CpuQuota(root_.path()), 3U);
  Write("sys/fs/cgroup/cpu.max", "20000 100000");
  EXPECT_EQ(CpuQuota(root_.path()), 1U);
}

TEST_F(CpuQuotaTest, CgroupsOfVersionOneCount) {
  Write("proc/self/cgroup", "3:cpuset:/other\n2:cpu,cpuacct:/broker");
  for (const auto& [group, quota] :
       {std::pair("", "-1"), {"other", "100000"}, {"broker", "200000"}}) {
    Write(std::string("sys/fs/cgroup/cpu/") + group + "/cpu.cfs_quota_us", quota);
    Write(std::string("sys/fs/cgroup/cpu/") + group + "/cpu.cfs_period_us", "100000");
  }
  EXPECT_EQ(CpuQuota(root_.path()), 2U);
}

TEST(CoreCountTest, OnlyAPlainNumberIsACount) {
  EXPECT_EQ(ParseCores("64"), 64U);
  for (const char* const text : {"", "0", "-1", "1.5", "500m", "1025", "99999999999999999999"})
    EXPECT_EQ(ParseCores(text), 0U) << text;
}

TEST(CoreCountTest, TheFlagPrecedesKafkasSetting) {
  BrokerConfig config;
  config.static_values["num.network.threads"] = "3";
  EXPECT_EQ(EventLoops(config, 0), 3U);
  EXPECT_EQ(EventLoops(config, 5), 5U);
}

}  // namespace
}  // namespace gneiss::server

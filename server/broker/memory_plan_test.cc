// SPDX-License-Identifier: Apache-2.0
#include "server/broker/memory_plan.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "engine/testing/temp_dir.h"
#include "protocol/base/process_memory.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kMegabyte = std::size_t{1} << 20;

class AvailableMemoryTest : public ::testing::Test {
 protected:
  void Write(const std::string& file, const std::string& text) {
    const std::filesystem::path path = dir_ / file;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
  std::size_t Available() { return AvailableMemory(dir_ / ""); }

  engine::testing::TempDir dir_;
};

TEST_F(AvailableMemoryTest, WithoutALimitItIsTheMachines) {
  const std::size_t machine = Available();
  EXPECT_GT(machine, 64 * kMegabyte);
  Write("proc/self/cgroup", "0::/");
  Write("sys/fs/cgroup/memory.max", "max");
  EXPECT_EQ(Available(), machine);
}

TEST_F(AvailableMemoryTest, AContainersLimitCounts) {
  Write("proc/self/cgroup", "0::/");
  Write("sys/fs/cgroup/memory.max", std::to_string(50 * kMegabyte));
  EXPECT_EQ(Available(), 50 * kMegabyte);
}

TEST_F(AvailableMemoryTest, TheLeastOfTheGroupsAboveCounts) {
  Write("proc/self/cgroup", "0::/system.slice/gneiss.service");
  Write("sys/fs/cgroup/system.slice/gneiss.service/memory.max", std::to_string(60 * kMegabyte));
  Write("sys/fs/cgroup/system.slice/memory.max", std::to_string(40 * kMegabyte));
  EXPECT_EQ(Available(), 40 * kMegabyte);
}

TEST_F(AvailableMemoryTest, GroupsOfTheFirstVersionCount) {
  Write("proc/self/cgroup", "5:cpu,cpuacct:/a\n4:memory:/docker/1234\n0::/");
  Write("sys/fs/cgroup/memory/memory.limit_in_bytes", std::to_string(30 * kMegabyte));
  EXPECT_EQ(Available(), 30 * kMegabyte);
}

TEST(MemoryPlanTest, TheSharesFitIntoTheWhole) {
  for (const std::size_t bytes : {64 * kMegabyte, 256 * kMegabyte, 1024 * kMegabyte}) {
    const MemoryPlan plan = PlanMemory(bytes);
    EXPECT_LE(plan.requests + plan.answers + plan.memtables_max, bytes);
    EXPECT_LE(plan.memtables, plan.memtables_max);
    EXPECT_GE(plan.memtables, 8 * kMegabyte);
  }
}

}  // namespace
}  // namespace gneiss::server

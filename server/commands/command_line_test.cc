// SPDX-License-Identifier: Apache-2.0
// What the program says to a command line, beside what process_test.cc has.
#include <csignal>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "server/testing/gneiss_process.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

// A service has the flag, and the file may come from a Kafka.
TEST(CommandLineTest, TheDirectoryOfTheFlagIsNamedWhereTheFileHasAnother) {
  const engine::testing::TempDir dir;
  const std::string file = (dir / "server.properties").string();
  const std::string data = (dir / "data").string();
  std::ofstream(file) << "log.dirs=/var/lib/kafka\n";
  testing::Process broker({file, "--data_dir=" + data, testing::kAnyPort});
  EXPECT_THAT(broker.ReadLine(), HasSubstr("ready"));
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
  EXPECT_THAT(broker.Errors(), HasSubstr("--data_dir=" + data + ", which overrides log.dirs"));
}

TEST(CommandLineTest, AnOverrideInTwoWordsIsToldItsForm) {
  const testing::Finished run = testing::RunToTheEnd({"--override", "num.partitions", "3"});
  EXPECT_EQ(run.errors,
            "gneiss: --override=num.partitions: a setting is name=value, in one word\n");
}

}  // namespace
}  // namespace gneiss::server

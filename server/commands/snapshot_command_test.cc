// SPDX-License-Identifier: Apache-2.0
#include "server/commands/snapshot_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "engine/testing/temp_dir.h"

namespace gneiss::server {
namespace {

TEST(SnapshotCommandTest, WarnsOfASnapshotThatOnlyTheBrokerSees) {
  const engine::testing::TempDir directory;
  std::ostringstream warnings;
  EXPECT_EQ(ReadSnapshotResponse({.body = "{}"}, directory.path(), warnings).value(), "{}");
  EXPECT_EQ(warnings.str(), "");
  EXPECT_EQ(ReadSnapshotResponse({.body = "{}"}, directory / "private", warnings).value(), "{}");
  EXPECT_THAT(warnings.str(), ::testing::HasSubstr("gone when the service stops"));
}

TEST(SnapshotCommandTest, NamesTheRemedyForAReadOnlyTarget) {
  std::ostringstream warnings;
  const auto error_for = [&warnings](const char* body) {
    return ReadSnapshotResponse({.status = 500, .body = body}, "/to", warnings).error().detail;
  };
  EXPECT_THAT(error_for(R"({"error":"create /to.partial: Read-only file system"})"),
              ::testing::HasSubstr("ReadWritePaths"));
  EXPECT_EQ(error_for(R"({"error":"/to exists already."})"), "/to exists already.");
}

}  // namespace
}  // namespace gneiss::server

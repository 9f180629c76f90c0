// SPDX-License-Identifier: Apache-2.0
#include "server/commands/snapshot_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "engine/testing/temp_dir.h"

namespace gneiss::server {
namespace {

TEST(SnapshotCommandTest, FailsForASnapshotThatOnlyTheBrokerSees) {
  const engine::testing::TempDir directory;
  EXPECT_THAT(ReadSnapshotResponse({.body = "{}"}, directory.path()).error().detail,
              ::testing::HasSubstr("gone when the service stops"));
  std::ofstream(directory / "FORMAT").flush();
  EXPECT_EQ(ReadSnapshotResponse({.body = "{}"}, directory.path()).value(), "{}");
}

TEST(SnapshotCommandTest, NamesTheRemedyForAReadOnlyTarget) {
  const auto error_for = [](const char* body) {
    return ReadSnapshotResponse({.status = 500, .body = body}, "/to").error().detail;
  };
  EXPECT_THAT(error_for(R"({"error":"create /to.partial: Read-only file system"})"),
              ::testing::HasSubstr("ReadWritePaths"));
  EXPECT_EQ(error_for(R"({"error":"/to exists already."})"), "/to exists already.");
}

}  // namespace
}  // namespace gneiss::server

// SPDX-License-Identifier: Apache-2.0
#include "server/config/log_dirs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "server/config/broker_config_parser.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class LogDirsTest : public ::testing::Test {
 protected:
  // As kafka-configs sets it for this broker while it runs.
  void Set(const std::string& name, const std::string& value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
    record.resource_name = "1";
    record.name = name;
    record.value = value;
    ASSERT_TRUE(fold_.Apply(next_, record).has_value());
    next_ = next_ + 1;
  }
  static Result<ParsedBrokerConfig> Parse(const std::string& cordoned) {
    return ParseBrokerConfig({{"log.dirs", "/a, /b"}, {"cordoned.log.dirs", cordoned}});
  }

  Offset next_{0};
  MetadataFold fold_;
};

TEST_F(LogDirsTest, CordonedAreThoseOfTheFileUntilTheyAreSetAtRunTime) {
  const BrokerConfig config = Parse("/b")->config;
  EXPECT_THAT(CordonedDirs(config, fold_.image()), ElementsAre(false, true));
  EXPECT_FALSE(AllDirsAreCordoned(config, fold_.image()));
  Set("cordoned.log.dirs", "*");
  EXPECT_THAT(CordonedDirs(config, fold_.image()), ElementsAre(true, true));
  EXPECT_TRUE(AllDirsAreCordoned(config, fold_.image()));
  Set("cordoned.log.dirs", "");
  EXPECT_THAT(CordonedDirs(config, fold_.image()), ElementsAre(false, false));
}

// A directory is emptied, taken out of log.dirs, and the setting stays.
TEST_F(LogDirsTest, ADirectoryThatIsGoneDoesNotUncordonTheOthers) {
  Set("cordoned.log.dirs", "/gone,/a");
  EXPECT_THAT(CordonedDirs(Parse("")->config, fold_.image()), ElementsAre(true, false));
}

TEST_F(LogDirsTest, WhatIsNotInLogDirsStopsTheStart) {
  EXPECT_TRUE(Parse("*"));
  EXPECT_THAT(Parse("/c").error().detail, HasSubstr("/c"));
  EXPECT_THAT(Parse("*,/a").error().detail, HasSubstr("* alone"));
}

TEST_F(LogDirsTest, MovesAreAsFastAsTheDiskUntilARateIsSet) {
  const BrokerConfig config = Parse("")->config;
  EXPECT_GT(MoveBytesPerSecond(config, fold_.image()), 1e300);
  Set("replica.alter.log.dirs.io.max.bytes.per.second", "5000000");
  EXPECT_EQ(MoveBytesPerSecond(config, fold_.image()), 5e6);
}

}  // namespace
}  // namespace gneiss::server

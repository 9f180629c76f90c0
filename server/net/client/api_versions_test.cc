// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/api_versions.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

constexpr SupportedApi kApisOfNode[] = {{.api_key = 0, .min_version = 0, .max_version = 1},
                                        {.api_key = 1, .min_version = 4, .max_version = 9}};

TEST(VersionNegotiationTest, HighestCommonVersionIsChosen) {
  EXPECT_EQ(LatestUsableVersion(kApisOfNode, 1, 0, 12), 9);
  EXPECT_EQ(LatestUsableVersion(kApisOfNode, 1, 0, 4), 4);
  EXPECT_EQ(LatestUsableVersion(kApisOfNode, 1, 9, 12), 9);
}

TEST(VersionNegotiationTest, DisjointRangesAndUnknownApisHaveNoUsableVersion) {
  EXPECT_FALSE(LatestUsableVersion(kApisOfNode, 1, 0, 3).has_value());
  EXPECT_FALSE(LatestUsableVersion(kApisOfNode, 1, 10, 12).has_value());
  EXPECT_FALSE(LatestUsableVersion(kApisOfNode, 2, 0, 12).has_value());
}

}  // namespace
}  // namespace gneiss::server

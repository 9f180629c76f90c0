// SPDX-License-Identifier: Apache-2.0
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "engine/api/membership.h"
#include "engine/files/small_files.h"
#include "engine/format/format.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

TEST(MembershipTest, EveryFlippedBitIsDamage) {
  const testing::TempDir dir;
  ASSERT_TRUE(WriteMembership(
      dir.path(), {.directory_id = Uuid::Random(), .cluster_id = "c", .node_id = "12"}));
  ASSERT_TRUE(HasOwner(dir.path()));
  const std::filesystem::path path = dir.path() / format::kMembershipFile;
  const std::string intact = BeginningOf(path).value().value();
  for (std::size_t bit = 0; bit < 8 * intact.size(); ++bit) {
    std::string text = intact;
    text[bit / 8] = static_cast<char>(text[bit / 8] ^ (1 << (bit % 8)));
    std::fstream(path) << text;
    EXPECT_FALSE(ReadMembership(dir.path())) << text;
  }
}

}  // namespace
}  // namespace gneiss::engine

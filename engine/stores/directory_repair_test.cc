// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/directory_repair.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/membership.h"
#include "engine/files/manifest_scan.h"
#include "engine/repair/repair.h"
#include "engine/testing/damage.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

// One metadata record is in an SST, and two are in the WAL.
class DirectoryRepairTest : public testing::LogFixture {
 protected:
  DirectoryRepairTest() {
    auto& log = dynamic_cast<RocksMetadataLog&>(engine_->metadata_log());
    EXPECT_TRUE(log.SetProperty("cluster.id", "ours"));
    Append({"record"});
    EXPECT_TRUE(log.Append(std::vector<std::string>{"flushed"}));
    EXPECT_TRUE(log.db().Flush(rocksdb::FlushOptions()).ok());
    for (const char* record : {"middle", "newest"})
      EXPECT_TRUE(log.Append(std::vector<std::string>{record}));
    Abandon();
  }

  std::string Refusal(MetadataOwner owner = MetadataOwner::kThisBroker) const {
    const Status repaired = RepairDataDirectories({dir_.path()}, owner);
    return repaired ? "" : repaired.error().detail;
  }

  void ExpectStartsWith(int records) {
    ASSERT_EQ(Refusal(), "");
    Open();
    EXPECT_EQ(engine_->metadata_log().log_end(), Offset(records));
    EXPECT_EQ(ReadAll(), testing::Values{"record"});
  }

  const fs::path metadata_ = dir_ / "metadata";
};

TEST_F(DirectoryRepairTest, SmallFilesAreReplaced) {
  for (const char* name : format::kDirectoryFiles) testing::FlipByteAt(dir_ / name, 3);
  ExpectStartsWith(3);
}

TEST_F(DirectoryRepairTest, ATruncatedManifestLosesNothing) {
  const fs::path manifest = ManifestsOf(metadata_).value().back();
  fs::resize_file(manifest, fs::file_size(manifest) - 1);
  ExpectStartsWith(3);
}

TEST_F(DirectoryRepairTest, AnOperatorDecidesAboutALostLastRecord) {
  ASSERT_EQ(testing::FlipText(metadata_, ".log", "newest"), 1);
  EXPECT_THAT(Refusal(),
              ::testing::AllOf(HasSubstr(".log is damaged"), HasSubstr("gneiss repair")));
  ASSERT_TRUE(RepairStore({.store = metadata_}));
  ExpectStartsWith(2);
}

TEST_F(DirectoryRepairTest, AGapInTheMetadataLogIsNotAccepted) {
  ASSERT_EQ(testing::FlipText(metadata_, ".log", "middle"), 1);
  const auto repaired = RepairStore({.store = metadata_});
  ASSERT_FALSE(repaired);
  EXPECT_THAT(repaired.error().detail, HasSubstr("snapshot"));
}

TEST_F(DirectoryRepairTest, OnlyAMemberOfAClusterSetsItsMetadataAside) {
  ASSERT_EQ(testing::FlipText(metadata_, ".sst", "flushed"), 1);
  EXPECT_THAT(Refusal(MetadataOwner::kControllers), HasSubstr(".sst is damaged"));
  ASSERT_TRUE(WriteMembership(dir_.path(), {Uuid::Random(), "ours", "1"}));
  EXPECT_NE(Refusal(), "");
  EXPECT_EQ(Refusal(MetadataOwner::kControllers), "");
  EXPECT_FALSE(fs::exists(metadata_));
}

TEST_F(DirectoryRepairTest, ADamagedMembershipDoesNotPassForThatOfAnotherCluster) {
  ASSERT_TRUE(WriteMembership(dir_.path(), {Uuid::Random(), "ours", "1"}));
  const fs::path file = dir_ / format::kMembershipFile;
  testing::FlipByteAt(file, testing::ContentsOfFile(file).find("ours"));
  EXPECT_FALSE(ReadMembership(dir_.path()));
}

}  // namespace
}  // namespace gneiss::engine

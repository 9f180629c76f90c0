// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/found_data.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "engine/files/log_frame.h"
#include "engine/format/format.h"
#include "engine/snapshot/directory_copy.h"
#include "engine/stores/data_directory.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class FoundDataTest : public ::testing::Test {
 protected:
  // Files that tell what a directory is; nothing here opens them.
  void Put(const fs::path& file, const std::string& text = "x") {
    fs::create_directories((dir_.path() / file).parent_path());
    std::ofstream(dir_.path() / file) << text;
  }
  void PutFormat(const fs::path& directory) {
    Put(directory / "FORMAT", format::FormatFileText(format::kDirectoryFormat));
  }
  void PutStore(const fs::path& directory) {
    PutFormat(directory);
    Put(directory / "store-00/CURRENT");
  }
  void PutCluster(const fs::path& directory) {
    PutStore(directory);
    Put(directory / "metadata/CURRENT");
    Put(directory / "metadata/IDENTITY");
  }

  std::string Refusal(const std::vector<fs::path>& dirs,
                      const std::optional<fs::path>& metadata_dir = std::nullopt) {
    const auto found = FindData(dirs, metadata_dir);
    return found ? "found data in " + found->metadata_dir.string() : found.error().detail;
  }

  testing::TempDir dir_;
  const fs::path a_ = dir_ / "a";
  const fs::path b_ = dir_ / "b";
  const fs::path c_ = dir_ / "c";
};

TEST_F(FoundDataTest, WithoutAnyDataTheFirstDirectoryGetsTheMetadata) {
  Put("b/lost+found/x");  // a disk that has just been formatted
  const auto found = FindData({a_, b_}, std::nullopt);
  ASSERT_TRUE(found) << found.error().detail;
  EXPECT_TRUE(found->is_new);
  EXPECT_EQ(found->metadata_dir, a_);
  EXPECT_THAT(found->new_dirs, ElementsAre(a_, b_));
  EXPECT_FALSE(fs::exists(a_));
}

TEST_F(FoundDataTest, TheMetadataIsFoundWhateverTheOrderOfTheDirectories) {
  PutCluster("a");
  PutStore("b");
  for (const auto& dirs : {std::vector{a_, b_}, std::vector{b_, a_}, std::vector{c_, b_, a_}}) {
    const auto found = FindData(dirs, std::nullopt);
    ASSERT_TRUE(found) << found.error().detail;
    EXPECT_FALSE(found->is_new);
    EXPECT_EQ(found->metadata_dir, a_);
    EXPECT_GT(found->begun_ms, 0);
    EXPECT_EQ(found->new_dirs.size(), dirs.size() - 2);
  }
}

TEST_F(FoundDataTest, StoresWithoutTheirMetadataRefuseTheStart) {
  PutStore("b");
  EXPECT_THAT(Refusal({a_, b_}), AllOf(HasSubstr(b_.string() + " belongs to a cluster whose"),
                                       HasSubstr("is a disk not mounted")));
  EXPECT_THAT(Refusal({b_}), HasSubstr("is a disk not mounted"));
  EXPECT_THAT(Refusal({b_}, a_), HasSubstr("is a disk not mounted"));
}

TEST_F(FoundDataTest, ADirectoryThatABrokerHasOnlyClaimedIsNew) {
  PutFormat("a");
  const auto found = FindData({a_}, std::nullopt);
  ASSERT_TRUE(found) << found.error().detail;
  EXPECT_TRUE(found->is_new);
}

TEST_F(FoundDataTest, TheSettingForTheMetadataHasToBeRight) {
  PutCluster("a");
  PutStore("b");
  EXPECT_THAT(Refusal({a_, b_}, c_), HasSubstr("there is some in " + a_.string()));
  EXPECT_THAT(Refusal({a_, b_}, b_), HasSubstr("there is some in " + a_.string()));
  EXPECT_EQ(FindData({b_, a_}, a_)->metadata_dir, a_);
  EXPECT_EQ(FindData({b_, a_}, dir_ / "b/../a")->metadata_dir, a_);
  EXPECT_EQ(FindData({b_}, a_)->metadata_dir, a_);
}

// As a build left it that began a new cluster when the order of the directories had changed.
TEST_F(FoundDataTest, OfSeveralClustersTheOneInTheFirstDirectoryIsServed) {
  PutCluster("a");
  PutCluster("b");
  EXPECT_EQ(FindData({a_, b_}, std::nullopt)->metadata_dir, a_);
  EXPECT_EQ(FindData({a_, b_}, b_)->metadata_dir, b_);
  EXPECT_THAT(Refusal({c_, a_, b_}), HasSubstr("select one with metadata.log.dir"));
}

TEST_F(FoundDataTest, ALogDirectoryOfApacheKafkaIsRefused) {
  Put("a/meta.properties", "version=1\ncluster.id=x\n");
  Put("a/orders-0/00000000000000000000.log");
  EXPECT_THAT(Refusal({a_}), HasSubstr("is a log directory of Apache Kafka"));
  EXPECT_THAT(Refusal({b_, a_}), HasSubstr("is a log directory of Apache Kafka"));
  EXPECT_THAT(Refusal({b_}, a_), HasSubstr("is a log directory of Apache Kafka"));
  PutCluster("a");  // by a build that did not look
  EXPECT_EQ(FindData({a_}, std::nullopt)->metadata_dir, a_);
}

TEST_F(FoundDataTest, APathThatIsOneFolderOffIsRefused) {
  PutCluster("a");
  EXPECT_THAT(Refusal({dir_.path()}), HasSubstr("but " + a_.string() + " in it is one"));
  EXPECT_THAT(Refusal({a_ / "store-00"}), HasSubstr("name the directory above"));
  EXPECT_THAT(Refusal({a_ / "metadata"}), HasSubstr("name the directory above"));
}

// RocksDB takes such a directory for an empty one, and deletes what is in it.
TEST_F(FoundDataTest, MetadataThatHasLostItsCurrentFileRefusesTheStart) {
  PutFormat("a");
  Put("a/metadata/MANIFEST-000001");  // a first start was killed
  EXPECT_TRUE(FindData({a_}, std::nullopt)->is_new);
  Put("a/metadata/000004.log");
  EXPECT_THAT(Refusal({a_}), HasSubstr("has lost its file CURRENT"));
}

TEST_F(FoundDataTest, WhereThereIsOneWholeManifestNothingIsLostWithCurrent) {
  wal::Framer framer;
  std::string manifest;
  framer.Add("what RocksDB notes of its files", manifest);
  PutFormat("a");
  Put("a/metadata/MANIFEST-000005", manifest);
  Put("a/metadata/000004.log");
  const auto found = FindData({a_}, std::nullopt);
  ASSERT_TRUE(found) << found.error().detail;
  EXPECT_FALSE(found->is_new);
  Put("a/metadata/MANIFEST-000009", manifest);
  EXPECT_THAT(Refusal({a_}), HasSubstr("has lost its file CURRENT"));
}

// The cluster would get a new id and no topics.
TEST_F(FoundDataTest, MetadataWhoseRecordsAreGoneRefusesTheStart) {
  PutCluster("a");
  Put("b/store-00/segments/0000000002-00000000000000000000.open");
  Put("a/store-00/000004.log", "");
  EXPECT_TRUE(FindData({a_}, std::nullopt)) << "a first start was killed";
  EXPECT_THAT(Refusal({a_, b_}), HasSubstr("has lost all of its records"));
  Put("a/store-00/000004.log");
  EXPECT_THAT(Refusal({a_}), HasSubstr("has lost all of its records"));
  Put("a/metadata/000004.log", std::string(1000, '\0'));
  EXPECT_THAT(Refusal({a_}), HasSubstr("has lost all of its records"));
  Put("a/metadata/000004.log");
  EXPECT_TRUE(FindData({a_}, std::nullopt));
}

TEST_F(FoundDataTest, ADirectoryThatCannotBeReadMayHaveTheMetadata) {
  Put("b", "a file");
  EXPECT_THAT(Refusal({a_, b_}), HasSubstr(b_.string() + " is not readable"));
  PutCluster("a");
  EXPECT_THAT(Refusal({a_, b_}), HasSubstr(b_.string() + ": Not a directory"))
      << "the metadata is empty, and b may have records";
  Put("a/metadata/000004.log");
  const FoundData found = FindData({a_, b_}, std::nullopt).value();
  EXPECT_EQ(found.metadata_dir, a_);
  EXPECT_THAT(found.new_dirs, IsEmpty());
}

TEST_F(FoundDataTest, MetadataThatCannotBeListedIsNotReplacedByThatOfAnotherCluster) {
  Put("a/metadata");
  PutCluster("b");
  Put("b/metadata/000004.log");
  EXPECT_THAT(Refusal({a_, b_}), HasSubstr((a_ / "metadata").string() + ": Not a directory"));
}

TEST_F(FoundDataTest, ADirectoryThatMayNotBeEnteredIsOneSentence) {
  PutCluster("a");
  fs::permissions(a_, fs::perms::none);
  const uid_t self = ::geteuid();
  constexpr uid_t kNobody = 65534;
  if (self == 0) ASSERT_EQ(::seteuid(kNobody), 0);  // root may enter anything
  const std::vector<fs::path> dirs = WithSnapshotDataDirs({a_});
  const std::string refusal = Refusal(dirs);
  if (self == 0) ASSERT_EQ(::seteuid(self), 0);
  fs::permissions(a_, fs::perms::owner_all);
  EXPECT_EQ(refusal, "The data directory " + a_.string() + " is not readable: Permission denied.");
}

TEST_F(FoundDataTest, AFolderWithADirectoryNamedFormatIsNoDataDirectory) {
  Put("a/b/FORMAT/x");
  EXPECT_TRUE(FindData({a_}, std::nullopt)->is_new);
}

// Placements name a directory by its id: with another one its partitions would be offline.
TEST_F(FoundDataTest, AnIdThatCannotBeReadIsNotReplaced) {
  Put("a/DIRECTORY_ID/x");
  const auto claimed = DataDirectory::Claim(a_);
  ASSERT_FALSE(claimed);
  EXPECT_EQ(claimed.error().detail,
            (a_ / "DIRECTORY_ID").string() + " is not readable: Is a directory.");
  EXPECT_TRUE(fs::exists(a_ / "DIRECTORY_ID/x"));
}

TEST_F(FoundDataTest, WhatStoresTakeUpIsCountedWithTheirSegments) {
  Put("a/store-00/000001.sst", std::string(10, 'x'));
  Put("a/store-00/segments/1.open", std::string(5, 'x'));
  Put("a/reserve", std::string(100, 'x'));
  Put("b/store-01/000001.log", std::string(1, 'x'));
  EXPECT_EQ(StoredBytes({a_, b_, c_}), 16u);
}

}  // namespace
}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <rocksdb/convenience.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "engine/database/database.h"
#include "engine/files/current_file.h"
#include "engine/rocks/rocks_options.h"
#include "engine/testing/fault_file_system.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

class DatabaseFilesTest : public ::testing::Test {
 protected:
  Status Open() {
    rocksdb::Options options = MetadataOptions();
    options.max_manifest_file_size = 1;  // each edit starts a new MANIFEST
    options.avoid_unnecessary_blocking_io = false;
    GNEISS_ASSIGN_OR_RETURN(database_,
                            Database::Open(directory_.path(), options, options,
                                           {{rocksdb::kDefaultColumnFamilyName, options}}, disk_));
    return {};
  }
  rocksdb::Status WriteTable(const std::string& key) {
    const rocksdb::Status put = database_->db().Put({}, key, "value");
    return put.ok() ? database_->db().Flush({}) : put;
  }

  testing::TempDir directory_;
  std::shared_ptr<testing::FaultFileSystem> disk_ = std::make_shared<testing::FaultFileSystem>();
  std::shared_ptr<Database> database_;
};

TEST_F(DatabaseFilesTest, APowerCutAfterARollWithDeferredFsyncsLosesNothing) {
  ASSERT_TRUE(Open());
  ASSERT_TRUE(WriteTable("before").ok());
  const auto first = CurrentManifest(directory_.path());
  ASSERT_TRUE(database_->db().DisableFileDeletions().ok());
  database_->file_system().DeferManifestSyncs();
  ASSERT_TRUE(WriteTable("during").ok());
  ASSERT_NE(CurrentManifest(directory_.path()), first);
  disk_->CutPower();
  database_.reset();
  disk_->DropUnsynced();
  ASSERT_TRUE(Open());
  std::string value;
  EXPECT_TRUE(database_->db().Get({}, "before", &value).ok());
}

TEST_F(DatabaseFilesTest, NoSpaceForCurrentInARollIsNoPermanentFailure) {
  ASSERT_TRUE(Open());
  disk_->FailWrites(testing::FaultFileSystem::On::kOthers, rocksdb::IOStatus::NoSpace());
  database_->file_system().DeferManifestSyncs();
  // Newer releases roll for a new column family only when the MANIFEST has grown by a quarter.
  rocksdb::Status created;
  for (int i = 0; created.ok() && i < 10; ++i) {
    rocksdb::ColumnFamilyHandle* family = nullptr;
    created = database_->db().CreateColumnFamily({}, std::to_string(i), &family);
    if (created.ok()) ASSERT_TRUE(database_->db().DestroyColumnFamilyHandle(family).ok());
  }
  ASSERT_FALSE(created.ok());
  EXPECT_TRUE(database_->file_system().SyncManifest().IsNoSpace());
}

TEST_F(DatabaseFilesTest, ALargeDirectoryIsSearchedSeldomButObsoleteFilesGoAtOnce) {
  for (int i = 0; i < 1500; ++i) std::ofstream(directory_ / ("other-" + std::to_string(i)));
  ASSERT_TRUE(Open());
  rocksdb::DB& db = database_->db();
  ASSERT_TRUE(WriteTable("key").ok());
  ASSERT_TRUE(db.CompactRange({}, nullptr, nullptr).ok());
  std::vector<rocksdb::LiveFileMetaData> tables;
  db.GetLiveFilesMetaData(&tables);
  ASSERT_EQ(tables.size(), 1u);
  ASSERT_TRUE(db.DisableFileDeletions().ok());
  ASSERT_TRUE(rocksdb::DeleteFilesInRange(&db, db.DefaultColumnFamily(), nullptr, nullptr).ok());
  const std::filesystem::path stray = directory_ / "000001.sst";
  std::ofstream(stray) << 'x';
  ASSERT_TRUE(database_->file_system().ResumeDeletions(db).ok());
  EXPECT_FALSE(std::filesystem::exists(directory_ / tables[0].relative_filename));
  EXPECT_TRUE(std::filesystem::exists(stray));
  ASSERT_TRUE(database_->file_system().ResumeDeletions(db).ok());
  EXPECT_FALSE(std::filesystem::exists(stray));
}

}  // namespace
}  // namespace gneiss::engine

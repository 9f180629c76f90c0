// SPDX-License-Identifier: Apache-2.0
#include "engine/files/foreign_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "engine/database/database.h"
#include "engine/database/log_check.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/numbered_files.h"
#include "engine/files/sst_format.h"
#include "engine/files/synced_sizes.h"
#include "engine/repair/repair.h"
#include "engine/rocks/rocksdb_releases.h"
#include "engine/snapshot/directory_copy.h"
#include "engine/testing/log_fixture.h"
#include "engine/testing/unlistable_directory.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kVersionAt = 41;  // in the footer of an SST

class ForeignChangesTest : public testing::LogFixture {
 protected:
  std::filesystem::path Path() const { return dir_ / "store-00"; }

  void AppendOld() { Append(testing::BatchOf({"value"}, {}, {TimestampMs{1000}})); }

  // As a binding does, with its default options. Its flush has none of our properties.
  void OpenElsewhere(int to_level) {
    const rocksdb::Options options;
    std::vector<std::string> names;
    ASSERT_TRUE(rocksdb::DB::ListColumnFamilies(options, Path(), &names).ok());
    std::vector<rocksdb::ColumnFamilyDescriptor> families;
    families.reserve(names.size());
    for (const std::string& name : names) families.emplace_back(name, options);
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    std::unique_ptr<rocksdb::DB> db;
    ASSERT_TRUE(rocksdb::DB::Open(options, Path(), families, &handles, OutDb(db)).ok());
    rocksdb::CompactRangeOptions move;
    move.change_level = true;
    move.target_level = to_level;
    for (rocksdb::ColumnFamilyHandle* handle : handles) {
      if (to_level > 0) EXPECT_TRUE(db->CompactRange(move, handle, nullptr, nullptr).ok());
      EXPECT_TRUE(db->DestroyColumnFamilyHandle(handle).ok());
    }
  }

  void RepairElsewhere() { ASSERT_TRUE(rocksdb::RepairDB(Path(), rocksdb::Options()).ok()); }

  static void OverwriteFooter(const std::filesystem::path& table, std::size_t at,
                              std::string_view bytes) {
    std::fstream file(table, std::ios::binary | std::ios::in | std::ios::out);
    file.seekp(static_cast<std::streamoff>(file_size(table) - sst::kFooterBytes + at));
    file << bytes;
  }

  static void GiveFormatVersion99(const std::filesystem::path& table) {
    OverwriteFooter(table, kVersionAt, "\x63");
    OverwriteFooter(table, 1, {">\0z\0", 4});  // the magic number of an extended footer
  }
};

TEST_F(ForeignChangesTest, AnSstWithoutOurPropertiesExpires) {
  AppendOld();
  Close();
  OpenElsewhere(0);
  Open();
  config_.retention_ms = 3'600'000;
  log_->SetConfig(config_);
  shifted_clock_.ahead_ms = 2 * config_.retention_ms;
  for (int look = 0; look < 3; ++look) engine_->housekeeper().LookAtAll();
  EXPECT_EQ(log_->offsets().log_start, Offset(1));
  EXPECT_EQ(engine_->housekeeper().stats().merges, 1u);
}

TEST_F(ForeignChangesTest, SstsInDeeperLevelsAreNoDamage) {
  AppendOld();
  Close();
  OpenElsewhere(6);
  EXPECT_FALSE(RepairStore({.store = Path(), .dry_run = true})->damaged);
  Open();
  AppendOld();
  Reopen();
  EXPECT_EQ(ReadAll().size(), 2u);
}

TEST_F(ForeignChangesTest, RocksDbsRepairIsUndone) {
  AppendOld();
  Close();
  RepairElsewhere();
  const testing::TempDir other;
  const auto copied =
      CopyDataDirectories({.data_dirs = {dir_.path()}, .metadata_dir = dir_.path()}, other / "to");
  ASSERT_FALSE(copied);
  EXPECT_THAT(copied.error().detail, ::testing::HasSubstr("lost/"));
  EXPECT_FALSE(RepairStore({.store = Path(), .dry_run = true}));
  Open();
  EXPECT_EQ(ReadAll().size(), 1u);
  EXPECT_FALSE(exists(Path() / "lost"));
}

TEST_F(ForeignChangesTest, TwoRepairsLoseNothing) {
  AppendOld();
  Close();
  RepairElsewhere();
  RepairElsewhere();
  Open();
  EXPECT_EQ(ReadAll().size(), 1u);
}

TEST_F(ForeignChangesTest, ARepairOfAStoreWithoutItsManifestLosesNothing) {
  AppendOld();
  Close();
  remove(ManifestsOf(Path()).value().back());
  RepairElsewhere();
  Open();
  EXPECT_EQ(ReadAll().size(), 1u);
}

TEST_F(ForeignChangesTest, TheUndoRemovesTheSstsOfTheRepairAndNoOthers) {
  AppendOld();
  Flush();
  AppendOld();
  Close();
  const std::vector<std::filesystem::path> before = ListNumberedFiles(Path(), ".sst").value();
  remove(ManifestsOf(Path()).value().back());
  RepairElsewhere();
  ASSERT_NE(ListNumberedFiles(Path(), ".sst").value(), before);
  ASSERT_TRUE(UndoRepairDb(Path()));
  EXPECT_EQ(ListNumberedFiles(Path(), ".sst").value(), before);
  Open();
  EXPECT_EQ(ReadAll().size(), 2u);
}

TEST_F(ForeignChangesTest, TheUndoFailsUntilItCanReadTheSstsOfTheRepair) {
  AppendOld();
  Close();
  const std::vector<std::filesystem::path> before = ListNumberedFiles(Path(), ".sst").value();
  RepairElsewhere();
  const std::filesystem::path converted = ListNumberedFiles(Path(), ".sst").value().back();
  rename(converted, dir_ / "away");
  create_symlink(dir_ / "missing", converted);
  const Status undone = UndoRepairDb(Path());
  ASSERT_FALSE(undone);
  EXPECT_THAT(undone.error().detail, ::testing::HasSubstr("cannot read " + converted.string()));
  rename(dir_ / "away", converted);
  ASSERT_TRUE(UndoRepairDb(Path()));
  EXPECT_EQ(ListNumberedFiles(Path(), ".sst").value(), before);
  Open();
  EXPECT_EQ(ReadAll().size(), 1u);
}

TEST_F(ForeignChangesTest, AStoreThatCannotBeListedPassesNoCheck) {
  Close();
  const testing::UnlistableDirectory unlistable(Path());
  EXPECT_FALSE(CheckTableFormats(Path()));
  EXPECT_FALSE(CheckLogFiles(Path()));
}

TEST_F(ForeignChangesTest, ArchivedFilesThatCannotBeListedAreNotTakenForNone) {
  AppendOld();
  Close();
  RepairElsewhere();
  {
    const testing::UnlistableDirectory unlistable(Path() / "lost");
    EXPECT_FALSE(UndoRepairDb(Path()));
    EXPECT_FALSE(CheckNoRepairDbToUndo(Path()));
  }
  Open();
  EXPECT_EQ(ReadAll().size(), 1u);
}

TEST_F(ForeignChangesTest, ArchivedFilesFromBeforeOurLastOpenNeedNotBeListed) {
  Close();
  create_directory(Path() / "lost");
  const testing::UnlistableDirectory unlistable(Path() / "lost");
  EXPECT_TRUE(UndoRepairDb(Path()));
}

TEST_F(ForeignChangesTest, WithoutOurSyncedSizesARepairIsOnlyReported) {
  Close();
  RepairElsewhere();
  remove(Path() / kSyncedSizesFile);
  EXPECT_FALSE(UndoRepairDb(Path()));
  EXPECT_TRUE(exists(Path() / "CURRENT"));
}

TEST_F(ForeignChangesTest, AnInterruptedUndoIsRepeated) {
  AppendOld();
  Close();
  RepairElsewhere();
  const std::filesystem::path wal = ListNumberedFiles(Path() / "lost", ".log").value().back();
  create_hard_link(wal, Path() / wal.filename());
  remove(Path() / "CURRENT");
  Open();
  EXPECT_EQ(ReadAll().size(), 1u);
}

// Earlier releases went on after such a repair, and left lost/ where it was.
TEST_F(ForeignChangesTest, ARepairIsNotUndoneOnceTheStoreHasBeenUsed) {
  Close();
  RepairElsewhere();
  copy(Path() / "lost", dir_ / "kept");
  Open();
  AppendOld();
  Flush();
  Close();
  rename(dir_ / "kept", Path() / "lost");
  const auto wals = ListNumberedFiles(Path(), ".log").value();
  for (const auto& wal : wals) remove(wal);
  ASSERT_TRUE(UndoRepairDb(Path()));
  EXPECT_TRUE(exists(Path() / "CURRENT"));
  EXPECT_TRUE(exists(Path() / "lost"));
}

TEST_F(ForeignChangesTest, TheRemedyForANewerTableFormatFindsRocksDbsRepairUndone) {
  AppendOld();
  Flush();
  Close();
  RepairElsewhere();
  GiveFormatVersion99(ListNumberedFiles(Path(), ".sst").value().front());
  EXPECT_THAT(RepairStore({.store = Path(), .dry_run = true}).error().detail,
              ::testing::HasSubstr("lost/"));
  EXPECT_EQ(RepairStore({.store = Path()}).error().code, Errc::kUnsupportedVersion);
  EXPECT_TRUE(CheckNoRepairDbToUndo(Path()));
  std::vector<std::string> names;
  EXPECT_TRUE(rocksdb::DB::ListColumnFamilies(rocksdb::Options(), Path(), &names).ok());
}

// A build with a newer RocksDB reads such an SST, and leaves SYNCED as we do.
TEST_F(ForeignChangesTest, ANewerTableFormatIsNoDamageAfterAnotherBuildHasRun) {
  AppendOld();
  Flush();
  Close();
  GiveFormatVersion99(ListNumberedFiles(Path(), ".sst").value().front());
  const rocksdb::Options options;
  const auto opened = Database::Open(Path(), options, options, {}, rocksdb::FileSystem::Default());
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().detail, ::testing::HasSubstr("rewrite the SSTs"));
}

TEST_F(ForeignChangesTest, ANewerTableFormatIsNotRepairedAway) {
  AppendOld();
  Flush();
  Close();
  const std::filesystem::path table = ListNumberedFiles(Path(), ".sst").value().front();
  OverwriteFooter(table, kVersionAt, "\x63");
  EXPECT_TRUE(CheckTableFormats(Path())) << "that alone is damage";
  GiveFormatVersion99(table);
  const Result<RepairReport> repaired = RepairStore({.store = Path()});
  ASSERT_FALSE(repaired);
  EXPECT_EQ(repaired.error().code, Errc::kUnsupportedVersion);
  EXPECT_THAT(repaired.error().detail, ::testing::HasSubstr("format_version 99"));
  EXPECT_THAT(repaired.error().detail, ::testing::HasSubstr("rewrite the SSTs"));
  const auto manifests = ManifestsOf(Path()).value();
  for (const std::filesystem::path& manifest : manifests) remove(manifest);
  EXPECT_THAT(RepairStore({.store = Path()}).error().detail,
              ::testing::HasSubstr("a newer RocksDB repair"));
  EXPECT_TRUE(exists(table));
}

}  // namespace
}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/journal_file.h"

#include <gtest/gtest.h>

#include <fstream>

#include "engine/testing/damage.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

class JournalFileTest : public ::testing::Test {
 protected:
  using Blocks = std::vector<std::string>;

  JournalFileTest() { Begin(std::nullopt); }

  void Begin(const std::optional<JournalFile::Spare>& spare) {
    file_ = JournalFile::Open(*rocksdb::FileSystem::Default(), dir_.path(), 1, spare).value();
  }
  void Recycle() { Begin(JournalFile::Spare{file_->path(), size()}); }
  void Write(const Blocks& all) {
    std::vector<JournalRecord> records;
    for (const std::string& blocks : all) records.push_back({.file = {}, .blocks = blocks});
    ASSERT_TRUE(file_->Write(records));
  }
  Blocks Scan() {
    Blocks found;
    missing_ = ScanJournalFile(file_->path(), [&](const JournalRecord& record) {
                 found.emplace_back(record.blocks);
                 return Status();
               }).value();
    return found;
  }
  std::uint64_t size() const { return std::filesystem::file_size(file_->path()); }
  void Damage(std::string_view text) {
    ASSERT_EQ(testing::FlipText(dir_.path(), kJournalExtension, text), 1);
  }

  testing::TempDir dir_;
  std::unique_ptr<JournalFile> file_;
  std::uint32_t missing_ = 0;
};

TEST_F(JournalFileTest, ARecordKeepsItsFields) {
  const JournalRecord written{7, {12, Offset(4711)}, 100, 0xdeadbeef, "blocks"};
  ASSERT_TRUE(file_->Write({&written, 1}));
  int count = 0;
  ASSERT_TRUE(ScanJournalFile(file_->path(), [&](const JournalRecord& read) {
    ++count;
    EXPECT_EQ(std::tie(read.store, read.file, read.position, read.previous_checksum, read.blocks),
              std::tie(written.store, written.file, written.position, written.previous_checksum,
                       written.blocks));
    return Status();
  }));
  EXPECT_EQ(count, 1);
}

TEST_F(JournalFileTest, AWriteMayBeLargerThanTheBuffer) {
  Blocks all;
  for (char filler = 'A'; filler <= 'z'; ++filler) all.emplace_back(100'003, filler);
  Write(all);
  Write({"next"});
  all.emplace_back("next");
  EXPECT_TRUE(Scan() == all);
}

TEST_F(JournalFileTest, AWriteLeavesTheSectorsOfEarlierOnesAlone) {
  Write({"first"});
  const std::string before = testing::ContentsOfFile(file_->path()).substr(0, file_->bytes());
  EXPECT_EQ(before.size() % 512, 0U);
  Write({"second"});
  EXPECT_TRUE(testing::ContentsOfFile(file_->path()).starts_with(before));
}

TEST_F(JournalFileTest, SmallWritesSeldomMakeItGrow) {
  int growths = 0;
  for (int i = 0; i < 100; ++i) {
    const std::uint64_t before = size();
    Write({"small"});
    growths += size() > before ? 1 : 0;
  }
  EXPECT_LT(growths, 10);
  EXPECT_LE(size(), 3 * file_->bytes());
}

TEST_F(JournalFileTest, ARecycledFileHasOnlyItsNewRecords) {
  for (int i = 0; i < 5; ++i) Write({"old"});
  Recycle();
  EXPECT_EQ(Scan(), Blocks());
  Write({"new"});
  EXPECT_EQ(Scan(), Blocks{"new"});
  EXPECT_EQ(missing_, 0U);
  ASSERT_TRUE(file_->Close());
  EXPECT_FALSE(testing::ContentsOfFile(file_->path()).contains("old"));
}

TEST_F(JournalFileTest, ARecordWithinAUsersBytesIsNone) {
  Write({"forged"});
  const std::string forged = testing::ContentsOfFile(file_->path());
  Recycle();
  Write({"damaged" + forged});
  Write({"later"});
  Damage("damaged");
  EXPECT_EQ(Scan(), Blocks{"later"});
}

TEST_F(JournalFileTest, ATornWriteEndsAtItsFirstGapAndIsNoDamage) {
  Write({"earlier"});
  Write({"before", "torn", "after"});
  Damage("torn");
  EXPECT_EQ(Scan(), (Blocks{"earlier", "before"}));
  EXPECT_EQ(missing_, 0U);
}

TEST_F(JournalFileTest, AGapBeforeALaterWriteIsDamage) {
  Write({"before", "damaged", "after"});
  Write({"later"});
  Damage("damaged");
  EXPECT_EQ(Scan(), (Blocks{"before", "after", "later"}));
  EXPECT_EQ(missing_, 1U);
}

}  // namespace
}  // namespace gneiss::engine

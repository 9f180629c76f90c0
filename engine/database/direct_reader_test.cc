// SPDX-License-Identifier: Apache-2.0
#include "engine/database/direct_reader.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <random>
#include <string>

#include "engine/database/partition_reader.h"
#include "engine/files/compressed_blocks.h"
#include "engine/files/table_mappings.h"
#include "engine/housekeeping/file_rewrite.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/damage.h"
#include "engine/testing/segmented_fixture.h"
#include "protocol/base/pages.h"

namespace gneiss::engine {
namespace {

class DirectReaderTest : public testing::SegmentedFixture {
 protected:
  // Most are small and share blocks.
  void AppendMixed(int batches) {
    std::future<Result<AppendResult>> last;
    for (int i = 0; i < batches; ++i) {
      const std::size_t bytes = random_() % (i % 16 == 0 ? 20'000 : 200);
      const testing::Values values(1 + random_() % 3, std::string(bytes, 'v'));
      last = StartAppend(testing::BatchOf(values));
    }
    ASSERT_TRUE(last.get().has_value());
  }
  void AppendToMemtable(int batches) {
    const auto kept_back = store().TakeSegmentsOver(Partition()).value();
    AppendMixed(batches);
  }
  void Delete(std::int64_t offset) {
    const format::BatchKey key = format::EncodeBatchKey(Offset(offset));
    ASSERT_TRUE(Partition()->db().Delete({}, family(), {key.data(), key.size()}).ok());
  }
  void RewriteTables() {
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    ASSERT_TRUE(Partition()->db().CompactRange(options, family(), nullptr, nullptr).ok());
  }

  void CompressTables() {
    TakeOver();
    ASSERT_TRUE(testing::ComesTrue([this] {
      LogFiles files;
      return files.Refresh(Partition()) &&
             RewriteFiles(Partition(), files.files(), INT64_MAX, {.compresses = true}).value().done;
    }));
  }

  ReadLimits Everything(ReadTier tier = ReadTier::kAll) const {
    return {.bytes_max = SIZE_MAX, .upper_bound = log_->offsets().log_end, .tier = tier};
  }
  std::vector<rocksdb::SstFileMetaData> Tables() const {
    rocksdb::ColumnFamilyMetaData listing;
    Partition()->db().GetColumnFamilyMetaData(family(), &listing);
    std::vector<rocksdb::SstFileMetaData> tables;
    for (const auto& level : listing.levels) {
      tables.insert(tables.end(), level.files.begin(), level.files.end());
    }
    return tables;
  }
  std::filesystem::path TablePath() const {
    return store().path() / Tables().at(0).relative_filename;
  }
  std::filesystem::path SegmentPath() const {
    return SegmentsDir() / Partition()->segments().segments()->front()->file().Name();
  }

  void ExpectSameAsIterator() {
    const std::int64_t end = log_->offsets().log_end.value();
    for (std::int64_t from = 0; from < end; ++from) {
      const ReadLimits limits{
          .bytes_max = random_() % (std::size_t{1} << random_() % 20),
          .upper_bound = Offset(std::uniform_int_distribution(from + 1, end)(random_)),
          .at_least_one_batch = random_() % 2 == 0};
      const ReadView expected = ReadBatches(Partition(), Offset(from), limits).value().view;
      const auto direct = ReadDirectly(Partition(), Offset(from), limits);
      ASSERT_TRUE(direct.has_value()) << "from " << from;
      ASSERT_EQ(testing::BaseOffsetsOf(*direct), testing::BaseOffsetsOf(expected)) << from;
      ASSERT_EQ(direct->bytes, expected.bytes);
    }
  }

  // Each byte is flipped in turn, after the file has been read intact.
  void ExpectNoDamageIsServed(const std::filesystem::path& file) {
    const testing::Values all = ReadAll();
    int refused = 0;
    for (std::uintmax_t at = 0; at < std::filesystem::file_size(file); ++at) {
      testing::FlipByteAt(file, at);
      for (std::int64_t from = 0; from < std::ssize(all); ++from) {
        const auto view = ReadDirectly(Partition(), Offset(from), Everything());
        refused += view ? 0 : 1;
        if (!view) continue;
        ASSERT_EQ(testing::ValuesOf(*view), testing::Values(all.begin() + from, all.end())) << at;
      }
      testing::FlipByteAt(file, at);
    }
    EXPECT_GT(refused, 0);
  }

  static bool IsMapped(const std::filesystem::path& file) {
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
      if (line.contains(file.string())) return true;
    }
    return false;
  }

  std::mt19937 random_{35};
};

TEST_F(DirectReaderTest, AgreesWithTheIteratorOnCompressedTablesWithGaps) {
  std::string noise(140'000, '\0');  // its block is stored uncompressed
  for (char& c : noise) c = static_cast<char>(random_());
  Append({noise});
  const Offset removed = Append({"at the start of a block"});
  AppendMixed(200);
  TakeOver();
  Delete(removed.value());
  RewriteTables();
  CompressTables();
  AppendMixed(20);
  TakeOver();
  AppendMixed(20);
  ExpectSameAsIterator();
}

TEST_F(DirectReaderTest, ServesNoDamagedByteOfACompressedTable) {
  for (const char filler : {'a', 'b'}) Append({std::string(132'000, filler)});
  Append({"c"});
  CompressTables();
  ExpectNoDamageIsServed(TablePath());
}

TEST_F(DirectReaderTest, ReadsOfCompressedTablesGetShorterWhileOthersHoldTheMemory) {
  constexpr std::size_t kBatches = 40;
  for (std::size_t i = 0; i < kBatches; ++i) Append({std::string(900'000, 'v')});
  CompressTables();
  std::vector<ReadView> held;
  while (sst::HasMemoryForBlocks() && held.size() < 20)
    held.push_back(Read(Offset(0), Everything()).value());
  EXPECT_EQ(Read(Offset(0), Everything())->batches.size(), 1U);
  held.clear();
  EXPECT_EQ(Read(Offset(0), Everything())->batches.size(), kBatches);
}

TEST_F(DirectReaderTest, AgreesWithTheIteratorAcrossTablesMemtableAndSegments) {
  AppendMixed(150);
  AppendToMemtable(150);
  Flush();
  AppendToMemtable(50);
  AppendMixed(150);
  ASSERT_GE(Tables().size(), 1U);
  ASSERT_EQ(Segments(), 1U);
  ExpectSameAsIterator();
}

TEST_F(DirectReaderTest, AgreesWithTheIteratorOnACompactedLog) {
  AppendMixed(300);
  TakeOver();
  ExpectSameAsIterator();  // caches the list of tables
  for (std::int64_t offset = 0; offset + 1 < log_->offsets().log_end.value(); ++offset) {
    if (random_() % 2 == 0) Delete(offset);
  }
  RewriteTables();
  ExpectSameAsIterator();
}

TEST_F(DirectReaderTest, LeavesOverlappingTablesToTheIterator) {
  for (const char* value : {"a", "b", "c"}) Append({value});
  TakeOver();
  ASSERT_TRUE(Partition()->db().SetOptions(family(), {{"disable_auto_compactions", "true"}}).ok());
  Delete(1);
  Flush();
  EXPECT_EQ(ReadAll(), (testing::Values{"a", "c"}));
}

TEST_F(DirectReaderTest, ServesNoFlippedByteOfASegmentOrTable) {
  for (const char* value : {"one", "two", "three", "four"}) Append({value});
  ExpectNoDamageIsServed(SegmentPath());
  TakeOver();
  ExpectNoDamageIsServed(TablePath());
  RewriteTables();
  ExpectNoDamageIsServed(TablePath());
}

TEST_F(DirectReaderTest, DamageToAResidentSegmentEndsTheRead) {
  for (const char* value : {"one", "two", "six"}) Append({value});
  testing::FlipByteAt(SegmentPath(), std::filesystem::file_size(SegmentPath()) / 2);
  EXPECT_EQ(ReadAll(), testing::Values{"one"});
  EXPECT_EQ(Read(Offset(1), Everything(ReadTier::kMemory)).error().code, Errc::kWouldBlock);
  EXPECT_EQ(Read(Offset(1), Everything()).error().code, Errc::kCorrupt);
  EXPECT_EQ(ReadFrom(Offset(2)), testing::Values{"six"});
}

TEST_F(DirectReaderTest, AMisplacedBlockOfASegmentIsNotSkipped) {
  for (const char* value : {"one", "two", "six"}) Append({value});
  std::string block(std::filesystem::file_size(SegmentPath()) / 3, '\0');
  std::fstream file(SegmentPath(), std::ios::in | std::ios::out | std::ios::binary);
  ASSERT_TRUE(file.read(block.data(), std::ssize(block)));
  ASSERT_TRUE(file.seekp(std::ssize(block)).write(block.data(), std::ssize(block)).flush());
  EXPECT_EQ(ReadAll(), testing::Values{"one"});
  EXPECT_FALSE(Read(Offset(1), Everything()).has_value());
}

TEST_F(DirectReaderTest, AnEventLoopDoesNotReadAnEvictedSegment) {
  Append({"one"});
  const auto segment = Partition()->segments().segments()->front();
  ASSERT_TRUE(testing::ComesTrue([&] { return !segment->BlocksFrom(Offset(0), 1)->are_fresh; }));
  const int file = ::open(SegmentPath().c_str(), O_RDWR | O_CLOEXEC);
  EXPECT_EQ(::fsync(file), 0);
  EXPECT_EQ(::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED), 0);
  ::close(file);
  if (IsResident(FileMapping::OpenWhole(SegmentPath()).value()->Slice(0, 1))) {
    GTEST_SKIP() << "this file system evicts nothing";
  }
  EXPECT_FALSE(ReadDirectly(Partition(), Offset(0), Everything(ReadTier::kMemory)));
  EXPECT_TRUE(ReadDirectly(Partition(), Offset(0), Everything()));
  EXPECT_TRUE(ReadDirectly(Partition(), Offset(0), Everything(ReadTier::kMemory)));
}

TEST_F(DirectReaderTest, OnlyTheLastFewBytesOfASegmentAreTakenToBeResident) {
  Append({std::string(40'000, 'v')});
  const auto segment = Partition()->segments().segments()->front();
  EXPECT_FALSE(segment->BlocksFrom(Offset(0), 1)->are_fresh);
  EXPECT_TRUE(testing::ComesTrue([&] { return segment->BlocksFrom(Append({"v"}), 1)->are_fresh; }));
}

TEST_F(DirectReaderTest, LostPagesFailPendingResponsesButNotLaterOnes) {
  for (int i = 0; i < 4; ++i) Append({std::string(100'000, 'v')});
  TakeOver();
  const auto pending = Read(Offset(0), Everything()).value().batches.ToFragments();
  ASSERT_TRUE(ReadBatches(Partition(), Offset(0), Everything()));  // RocksDB caches the index
  std::filesystem::resize_file(TablePath(), 250'000);
  ReadView later = Read(Offset(0), Everything()).value();
  EXPECT_EQ(later.batches.size(), 2U);
  EXPECT_TRUE(pending.at(0).has_lost_pages());
  EXPECT_FALSE(std::move(later.batches).ToFragments().at(0).has_lost_pages());
}

TEST_F(DirectReaderTest, ADeletedTableStaysMappedOnlyForPendingResponses) {
  Append({"one"});
  TakeOver();
  const std::filesystem::path old = TablePath();
  auto pending = ReadDirectly(Partition(), Offset(0), Everything());
  RewriteTables();
  ASSERT_TRUE(testing::ComesTrue([&] { return !std::filesystem::exists(old); }));
  EXPECT_EQ(testing::ValuesOf(pending.value()), testing::Values{"one"});
  pending.reset();
  EXPECT_TRUE(testing::ComesTrue([&] { return !IsMapped(old); }));
}

TEST_F(DirectReaderTest, TableMappingsKeepTheirLimits) {
  Append({"one"});
  TakeOver();
  const testing::TempDir copies;
  for (const char* name : {"000001.sst", "000002.sst", "1000000.sst"}) {
    std::filesystem::copy_file(TablePath(), copies / name);
  }
  const std::size_t size = std::filesystem::file_size(TablePath());
  for (const TableMappings::Limits limits : {TableMappings::Limits{2, SIZE_MAX}, {9, 2 * size}}) {
    TableMappings mappings(limits);
    for (const unsigned number : {1U, 2U, 1U, 1'000'000U}) {
      ASSERT_TRUE(mappings.Get(*file_system_, copies.path(), number));
    }
    EXPECT_TRUE(IsMapped(copies / "000001.sst"));
    EXPECT_FALSE(IsMapped(copies / "000002.sst"));
  }
}

TEST_F(DirectReaderTest, AHintServesItsTableUntilThatIsForgotten) {
  Append({"one"});
  TakeOver();
  const testing::TempDir copies;
  std::filesystem::copy_file(TablePath(), copies / "000001.sst");
  TableMappings mappings({.tables = 2, .bytes = SIZE_MAX});
  TableMappings::Hint hint;
  const auto first = mappings.Get(*file_system_, copies.path(), 1, hint);
  ASSERT_TRUE(first);
  EXPECT_EQ(mappings.Get(*file_system_, copies.path(), 1, hint).value().mapping, first->mapping);
  std::filesystem::remove(copies / "000001.sst");
  mappings.Forget(*file_system_, 1);
  EXPECT_FALSE(mappings.Get(*file_system_, copies.path(), 1, hint));
}

}  // namespace
}  // namespace gneiss::engine

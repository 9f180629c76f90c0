// SPDX-License-Identifier: Apache-2.0
//
// Flips bits in the files of a store. GNEISS_FLIPS: how many stores are damaged (6 in each of
// three tests); GNEISS_FLIP_SEED: the flips of an earlier run; GNEISS_FLIP_TAIL_BYTES: how much of
// the end of a table is flipped bit by bit.
#include "engine/repair/repair.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <future>
#include <iterator>
#include <limits>
#include <map>
#include <random>
#include <string>

#include "engine/files/store_directories.h"
#include "engine/files/unreadable_table.h"
#include "engine/repair/table_scan.h"
#include "engine/rocks_engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/copy_live_directory.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/temp_dir.h"
#include "engine/testing/unlistable_directory.h"
#include "protocol/base/testing/environment.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using testing::Values;

constexpr int kPartitions = 3;
constexpr int kRecords = 400;  // per partition; the first half lies in files

std::string ValueAt(int partition, std::int64_t offset) {
  return std::to_string(partition) + ":" + std::to_string(offset) + std::string(100, '.');
}

// What a partition's readers see: offset -> value. Reads past an error as an operator would, who
// skips what cannot be read.
struct Seen {
  std::map<std::int64_t, std::string> records;
  bool refused = false;  // something could not be read
};

class RepairTest : public ::testing::Test {
 protected:
  RepairTest() {
    auto engine = Open(pristine_.path());
    for (int i = 0; i < kPartitions; ++i) logs_.push_back(LogOf(*engine, i));
    Write(0, kRecords / 2);
    for (int i = 0; i < kPartitions; ++i) {
      const auto family = engine->stores().front()->FindFamily({topic_id_, PartitionId(i)});
      EXPECT_TRUE(family->db().Flush(rocksdb::FlushOptions(), family->handle()).ok());
    }
    Write(kRecords / 2, kRecords);
    logs_.clear();
  }

  static std::unique_ptr<RocksEngine> Open(const fs::path& directory,
                                           SegmentOptions segments = {}) {
    EngineOptions options;
    options.segments = segments;
    options.data_dirs = {directory};
    options.metadata_dir = directory;
    auto engine = RocksEngine::Open(std::move(options), rocksdb::FileSystem::Default());
    return engine ? std::move(*engine) : nullptr;
  }

  std::shared_ptr<PartitionLog> LogOf(RocksEngine& engine, int partition) const {
    auto log =
        engine.OpenPartition({"orders", PartitionId(partition)}, topic_id_, testing::kForEver);
    return log ? *log : nullptr;
  }

  void Write(int from, int to) {
    for (int i = from; i < to; ++i) {
      for (int partition = 0; partition < kPartitions; ++partition) {
        PartitionLog& log = *logs_[static_cast<std::size_t>(partition)];
        const auto appended =
            testing::AppendAndWait(log, testing::BatchOf({ValueAt(partition, i)}));
        EXPECT_TRUE(appended.has_value());
      }
    }
  }

  // A store of its own to be damaged.
  fs::path Copy(const testing::TempDir& directory) const {
    fs::copy(pristine_.path(), directory.path(), fs::copy_options::recursive);
    return directory / "store-00";
  }

  static std::vector<fs::path> FilesOf(const fs::path& store, const std::string& extension) {
    std::vector<fs::path> files;
    for (const auto& entry : fs::directory_iterator(store)) {
      if (entry.path().extension() == extension && entry.file_size() > 0) {
        files.push_back(entry.path());
      }
    }
    std::ranges::sort(files);
    return files;
  }

  static void FlipBit(const fs::path& file, std::mt19937& random) {
    FlipBit(file, random() % (8 * fs::file_size(file)));
  }

  static void FlipBit(const fs::path& file, std::uintmax_t bit) {
    const auto at = static_cast<std::streamoff>(bit / 8);
    std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekg(at);
    const auto old = static_cast<char>(bytes.get());
    bytes.seekp(at);
    bytes.put(static_cast<char>(old ^ (1 << bit % 8)));
  }

  // Every value that is read has to be the one that was written there.
  Seen Read(RocksEngine& engine, int partition) const {
    Seen seen;
    const auto log = LogOf(engine, partition);
    seen.refused = log == nullptr;
    if (seen.refused) return seen;
    const Offset end = log->offsets().log_end;
    for (Offset at = log->offsets().log_start; at < end;) {
      const auto view = log->Read(at, {.bytes_max = 1, .upper_bound = end});
      if (!view || view->batches.empty()) {
        seen.refused = seen.refused || !view;
        ++at;
        continue;
      }
      const Offset base = testing::BaseOffsetsOf(*view).front();
      const auto values = testing::ValuesOf(*view);
      if (values.empty()) {  // it stands where records were lost
        ++at;
        continue;
      }
      const std::string& value = values.front();
      EXPECT_EQ(value, ValueAt(partition, base.value())) << "wrong bytes were served";
      seen.records[base.value()] = value;
      at = base + 1;
    }
    return seen;
  }

  // What is in the log afterwards and what the report calls lost is everything there was.
  void CheckRepaired(const fs::path& directory, const RepairReport& report) {
    const auto engine = Open(directory);
    ASSERT_NE(engine, nullptr);
    const bool wal_damaged = std::ranges::any_of(
        report.files, [](const DamagedFile& file) { return file.name.ends_with(".log"); });
    for (int i = 0; i < kPartitions; ++i) {
      SCOPED_TRACE(i);
      const Seen seen = Read(*engine, i);
      EXPECT_FALSE(seen.refused);
      const std::string name = "orders-" + std::to_string(i);
      for (std::int64_t offset = 0; offset < kRecords; ++offset) {
        const bool lost = std::ranges::any_of(report.lost, [&](const LostRange& range) {
          return range.partition == name && range.from.value() <= offset &&
                 offset < range.to.value();
        });
        // Of what the WAL alone has known, its end included, nobody else can tell.
        const bool unknown_end =
            wal_damaged && (seen.records.empty() || offset > seen.records.rbegin()->first);
        EXPECT_TRUE(lost || unknown_end || seen.records.contains(offset)) << "offset " << offset;
        EXPECT_FALSE(lost && seen.records.contains(offset)) << "offset " << offset;
      }
    }
  }

  // Copies of partition 0 as it is now, up to offset `end`; with a batch of its own.
  void Clone(const fs::path& directory, const std::string& name, const Uuid& id, std::int64_t end) {
    const auto engine = Open(directory);
    const auto source = LogOf(*engine, 0);
    const auto family = engine->stores().front()->FindFamily({topic_id_, PartitionId(0)});
    EXPECT_TRUE(family->db().Flush(rocksdb::FlushOptions(), family->handle()).ok());
    const PartitionToClone clone{.source = {"orders", PartitionId(0)},
                                 .source_id = topic_id_,
                                 .target = {name, PartitionId(0)},
                                 .target_id = id,
                                 .at = {ClonePoint::Kind::kOffset, end}};
    const Status cloned = engine->ClonePartitions({&clone, 1});
    ASSERT_TRUE(cloned) << cloned.error().detail;
    const auto log = engine->OpenPartition({name, PartitionId(0)}, id, testing::kForEver);
    ASSERT_TRUE(testing::AppendAndWait(**log, testing::BatchOf({"own"})));
    const Family& state = engine->stores().front()->state();  // the binding is not to be lost
    ASSERT_TRUE(state.db().Flush(rocksdb::FlushOptions(), state.handle()).ok());
    for (int i = 0; i < 400; ++i) {  // a WAL to be damaged
      ASSERT_TRUE(testing::AppendAndWait(*LogOf(*engine, 1), testing::BatchOf({ValueAt(1, i)})));
    }
  }
  static Values ReadClone(RocksEngine& engine, const std::string& name, const Uuid& id) {
    const auto log = engine.OpenPartition({name, PartitionId(0)}, id, testing::kForEver);
    if (!log) return {};
    const auto view = (*log)->Read(Offset(0), {.bytes_max = std::numeric_limits<std::size_t>::max(),
                                               .upper_bound = (*log)->offsets().log_end});
    return view ? testing::ValuesOf(*view) : Values();
  }

  const Uuid topic_id_ = Uuid::Random(), whole_id_ = Uuid::Random(), part_id_ = Uuid::Random();
  testing::TempDir pristine_;
  std::vector<std::shared_ptr<PartitionLog>> logs_;
};

struct Flips {
  int count = FromEnvironment("GNEISS_FLIPS", 6);
  std::mt19937 random;

  Flips() {
    const unsigned seed = TestSeed("GNEISS_FLIP_SEED");
    std::printf("GNEISS_FLIP_SEED=%u GNEISS_FLIPS=%d\n", seed, count);
    random.seed(seed);
  }
};

TEST_F(RepairTest, AStoreWithoutDamageIsLeftAlone) {
  const auto report = RepairStore({.store = pristine_ / "store-00"});
  ASSERT_TRUE(report.has_value()) << report.error().detail;
  EXPECT_FALSE(report->damaged);
  EXPECT_EQ(RepairStore({.store = pristine_ / "store-01"}).error().code, Errc::kNotFound);
}

TEST_F(RepairTest, ABitFlippedInAFileIsFoundAndTheRestIsSalvaged) {
  Flips flips;
  int refused = 0;
  for (int i = 0; i < flips.count; ++i) {
    const testing::TempDir directory;
    const fs::path store = Copy(directory);
    const auto files = FilesOf(store, ".sst");
    const fs::path& file = files[flips.random() % files.size()];
    FlipBit(file, flips.random);
    SCOPED_TRACE(file);
    if (const auto engine = Open(directory.path())) {
      for (int p = 0; p < kPartitions; ++p) refused += Read(*engine, p).refused ? 1 : 0;
    } else {
      ++refused;
    }
    const auto report = RepairStore({.store = store});
    ASSERT_TRUE(report.has_value()) << report.error().detail;
    ASSERT_TRUE(report->damaged) << "not found";
    EXPECT_TRUE(fs::exists(report->damaged_kept_at / file.filename()));
    ASSERT_NO_FATAL_FAILURE(CheckRepaired(directory.path(), *report));
    ASSERT_FALSE(HasFailure());
    EXPECT_FALSE(RepairStore({.store = store})->damaged);  // once is enough
  }
  EXPECT_GT(refused, 0);
}

TEST_F(RepairTest, ABitFlippedInTheWalCostsNoMoreThanItsBlock) {
  Flips flips;
  for (int i = 0; i < flips.count; ++i) {
    const testing::TempDir directory;
    const fs::path store = Copy(directory);
    const auto files = FilesOf(store, ".log");
    const fs::path& file = files[flips.random() % files.size()];
    FlipBit(file, flips.random);
    SCOPED_TRACE(file);
    // On a copy: RocksDB's own recovery gives up what lies behind the damage.
    {
      const testing::TempDir opened;
      fs::copy(directory.path(), opened.path(), fs::copy_options::recursive);
      if (const auto engine = Open(opened.path())) {
        for (int p = 0; p < kPartitions; ++p) Read(*engine, p);
      }
    }
    const auto report = RepairStore({.store = store});
    ASSERT_TRUE(report.has_value()) << report.error().detail;
    ASSERT_NO_FATAL_FAILURE(CheckRepaired(directory.path(), *report));
    ASSERT_FALSE(HasFailure());
    std::int64_t lost = 0;
    for (const LostRange& range : report->lost) lost += range.to - range.from;
    EXPECT_LE(lost, 2 * 32768 / 150) << "more than two blocks";
  }
}

TEST_F(RepairTest, AStoreWithoutItsManifestIsBroughtBackWhole) {
  for (const auto& entry : fs::directory_iterator(pristine_ / "store-00")) {
    if (entry.path().filename().string().starts_with("MANIFEST")) fs::resize_file(entry.path(), 3);
  }
  const auto dry = RepairStore({.store = pristine_ / "store-00", .dry_run = true});
  ASSERT_TRUE(dry.has_value()) << dry.error().detail;
  EXPECT_TRUE(dry->damaged && dry->lost.empty() && dry->damaged_kept_at.empty());
  EXPECT_FALSE(fs::exists(pristine_ / "store-00.repair"));
  const auto report = RepairStore({.store = pristine_ / "store-00"});
  ASSERT_TRUE(report.has_value()) << report.error().detail;
  EXPECT_TRUE(report->lost.empty());
  const auto engine = Open(pristine_.path());
  ASSERT_NE(engine, nullptr);
  for (int i = 0; i < kPartitions; ++i) {
    EXPECT_EQ(Read(*engine, i).records.size(), std::size_t{kRecords});
  }
}

TEST_F(RepairTest, WhatAMissingFileHeldIsReportedAsLost) {
  {
    const auto engine = Open(pristine_.path());
    ASSERT_NE(engine, nullptr);
    const std::shared_ptr<Store> store = engine->stores().front();
    for (const auto& family : store->PartitionFamilies()) {
      ASSERT_TRUE(family->db().Flush(rocksdb::FlushOptions(), family->handle()).ok());
    }
    // The last one: the log goes then, which has all records until now.
    ASSERT_TRUE(store->db().Flush(rocksdb::FlushOptions(), store->state().handle()).ok());
  }
  fs::remove(FilesOf(pristine_ / "store-00", ".sst").front());
  const auto report = RepairStore({.store = pristine_ / "store-00"});
  ASSERT_TRUE(report) << report.error().detail;
  ASSERT_EQ(report->files.size(), 1u);
  EXPECT_EQ(report->files.front().damage, "the file is missing");
  ASSERT_NO_FATAL_FAILURE(CheckRepaired(pristine_.path(), *report));
}

// A later file of the state does not have it, and proves nothing of it.
TEST_F(RepairTest, WhatAMissingFileOfTheStateHeldIsTakenFromTheLog) {
  const fs::path store = pristine_ / "store-00";
  {
    const auto engine = Open(pristine_.path());
    ASSERT_NE(engine, nullptr);
    const Family& state = engine->stores().front()->state();
    for (int i = 0; i < 2; ++i) {  // a file for each
      ASSERT_TRUE(testing::AdvanceLogStartAndWait(*LogOf(*engine, i), Offset(1)));
      ASSERT_TRUE(state.db().Flush(rocksdb::FlushOptions(), state.handle()).ok());
    }
  }
  const auto files = FilesOf(store, ".sst");
  ASSERT_GE(files.size(), 2u);
  fs::remove(files[files.size() - 2]);
  const auto report = RepairStore({.store = store});
  ASSERT_TRUE(report) << report.error().detail;
  const auto engine = Open(pristine_.path());
  ASSERT_NE(engine, nullptr);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(LogOf(*engine, i)->offsets().log_start, Offset(1));
}

// Their names get longer with a million files.
TEST_F(RepairTest, TheNewestLogHasTheLastWord) {
  const fs::path store = pristine_ / "store-00";
  for (const Offset start : {Offset(1), Offset(2)}) {  // each in a log of its own
    const auto engine = Open(pristine_.path());
    ASSERT_TRUE(testing::AdvanceLogStartAndWait(*LogOf(*engine, 0), start));
  }
  const auto logs = FilesOf(store, ".log");
  ASSERT_GE(logs.size(), 2u);
  fs::rename(logs[logs.size() - 2], store / "999999.log");
  fs::rename(logs.back(), store / "1000000.log");
  fs::remove(store / "CURRENT");
  const auto report = RepairStore({.store = store});
  ASSERT_TRUE(report) << report.error().detail;
  const auto engine = Open(pristine_.path());
  ASSERT_NE(engine, nullptr);
  EXPECT_EQ(LogOf(*engine, 0)->offsets().log_start, Offset(2));
}

// A broker was killed whose partitions have the first half of their records in files, which once
// were segments, and the others in segments.
class RepairSegmentsTest : public RepairTest {
 protected:
  RepairSegmentsTest() {
    const testing::TempDir live;
    auto engine = Open(live.path(), {.busy_bytes = 1, .look_interval = std::chrono::hours(1)});
    for (int i = 0; i < kPartitions; ++i) {
      logs_.push_back(LogOf(*engine, i));
      logs_.back()->SetConfig({.retention_ms = -1, .segment_bytes = 8000});
    }
    WriteInOrder(0, kRecords / 2);
    EXPECT_TRUE(engine->stores().front()->TakeAllSegmentsOver());
    WriteInOrder(kRecords / 2, kRecords);
    EXPECT_TRUE(testing::CopyLiveDirectory(live.path(), killed_.path()));
    logs_.clear();
  }

  void WriteInOrder(int from, int to) {
    for (int i = from; i < to; ++i) {
      for (int partition = 0; partition < kPartitions; ++partition) {
        PartitionLog& log = *logs_[static_cast<std::size_t>(partition)];
        const auto batch = testing::BatchOf({ValueAt(partition, i)}, ProducerAt(i));
        EXPECT_TRUE(testing::AppendAndWait(log, batch));
      }
    }
  }
  static testing::From ProducerAt(int i) { return {.producer_id = 7, .sequence = i}; }

  fs::path StorePath() const { return killed_ / "store-00"; }
  std::vector<fs::path> Segments() const { return FilesOf(StorePath() / "segments", ".open"); }

  Result<RepairReport> RepairIt() {
    auto report = RepairStore({.store = StorePath()});
    EXPECT_TRUE(report) << report.error().detail;
    EXPECT_TRUE(report->damaged) << "not found";
    return report;
  }
  void ExpectProducersGoOn() {
    const auto engine = Open(killed_.path());
    ASSERT_NE(engine, nullptr);
    for (int i = 0; i < kPartitions; ++i) {
      const auto again = testing::AppendAndWait(
          *LogOf(*engine, i), testing::BatchOf({"again"}, ProducerAt(kRecords - 1)));
      ASSERT_TRUE(again) << again.error().detail;
      EXPECT_TRUE(again->duplicate);
    }
  }

  testing::TempDir killed_;
};

TEST_F(RepairSegmentsTest, SegmentsComeBackWithWhatTheyTellOfProducers) {
  std::mt19937 random(1);
  FlipBit(FilesOf(StorePath(), ".sst").front(), random);
  const auto report = RepairIt();
  ASSERT_NO_FATAL_FAILURE(CheckRepaired(killed_.path(), *report));
  ASSERT_NO_FATAL_FAILURE(ExpectProducersGoOn());
}

TEST_F(RepairSegmentsTest, NothingIsLostWithTheManifest) {
  for (const auto& entry : fs::directory_iterator(StorePath())) {
    if (entry.path().filename().string().starts_with("MANIFEST")) fs::resize_file(entry.path(), 3);
  }
  const auto report = RepairIt();
  EXPECT_TRUE(report->lost.empty());
  ASSERT_NO_FATAL_FAILURE(CheckRepaired(killed_.path(), *report));
  ASSERT_NO_FATAL_FAILURE(ExpectProducersGoOn());
}

// Or it would report records as lost that are not.
TEST_F(RepairSegmentsTest, ADryRunFailsIfTheSegmentsCannotBeListed) {
  const testing::UnlistableDirectory unlistable(StorePath() / "segments");
  const auto report = RepairStore({.store = StorePath(), .dry_run = true});
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, Errc::kStorage);
}

TEST_F(RepairSegmentsTest, ADamagedSegmentLosesTheDamagedBlock) {
  const fs::path file = Segments().front();
  std::fstream(file, std::ios::in | std::ios::out | std::ios::binary).seekp(1000).write("XXXX", 4);
  const auto report = RepairIt();
  ASSERT_EQ(report->files.size(), 1u);
  EXPECT_EQ(report->files.front().name, "segments/" + file.filename().string());
  EXPECT_EQ(report->files.front().partition, "orders-0");
  ASSERT_EQ(report->lost.size(), 1u);
  EXPECT_EQ(report->lost.front().partition, "orders-0");
  EXPECT_EQ(report->lost.front().to - report->lost.front().from, 1);
  ASSERT_NO_FATAL_FAILURE(CheckRepaired(killed_.path(), *report));
  ASSERT_NO_FATAL_FAILURE(ExpectProducersGoOn());
}

TEST_F(RepairSegmentsTest, ABitFlippedAnywhereCostsNoMoreThanItsBlock) {
  Flips flips;
  for (int i = 0; i < flips.count; ++i) {
    const testing::TempDir directory;
    fs::copy(killed_.path(), directory.path(), fs::copy_options::recursive);
    std::vector<fs::path> files = FilesOf(directory / "store-00" / "segments", ".open");
    for (const char* const kind : {".sst", ".log"}) {
      std::ranges::copy(FilesOf(directory / "store-00", kind), std::back_inserter(files));
    }
    const fs::path& file = files[flips.random() % files.size()];
    FlipBit(file, flips.random);
    SCOPED_TRACE(file);
    const auto report = RepairStore({.store = directory / "store-00"});
    ASSERT_TRUE(report) << report.error().detail;
    // The last block of a segment or a log may as well be what a crash has left of it.
    if (!report->damaged && file.extension() != ".sst") continue;
    ASSERT_TRUE(report->damaged) << "not found";
    SCOPED_TRACE(report->files.empty() ? "no damaged file" : report->files.front().damage);
    std::int64_t lost = 0;
    for (const LostRange& range : report->lost) lost += range.to - range.from;
    EXPECT_LE(lost, 1);
    ASSERT_NO_FATAL_FAILURE(CheckRepaired(directory.path(), *report));
    ASSERT_FALSE(HasFailure());
  }
}

// RocksDB's block cache has the same key for a file and its copies.
TEST_F(RepairSegmentsTest, DamagedIndexIsFoundAfterAnIntactCopyWasRead) {
  const testing::TempDir copy;
  fs::copy(killed_.path(), copy.path(), fs::copy_options::recursive);
  const fs::path file = FilesOf(StorePath(), ".sst").front();
  FlipBit(file, 8 * FooterOf(file).value().index.at);
  ASSERT_FALSE(RepairStore({.store = copy / "store-00"}).value().damaged);
  const auto report = RepairIt();
  EXPECT_TRUE(report->lost.empty());
  CheckRepaired(killed_.path(), *report);
}

// No checksum covers the footer, and RocksDB parses the properties before it verifies theirs.
TEST_F(RepairSegmentsTest, EachBitFlippedAtTheEndOfATableIsFound) {
  const auto tail = static_cast<std::uintmax_t>(FromEnvironment("GNEISS_FLIP_TAIL_BYTES", 128));
  for (const fs::path& store : {StorePath(), pristine_ / "store-00"}) {
    const fs::path file = FilesOf(store, ".sst").front();
    const std::uintmax_t size = fs::file_size(file);
    for (std::uintmax_t bit = 8 * (size - std::min(size, tail)); bit < 8 * size; ++bit) {
      FlipBit(file, bit);
      EXPECT_NE(CheckTable(file).damage, "") << "bit " << bit << " of " << size << " bytes";
      FlipBit(file, bit);
    }
    EXPECT_EQ(CheckTable(file).damage, "");
  }
}

// Both have got the names of their files from RocksDB, and the files say that they are the
// source's.
TEST_F(RepairSegmentsTest, ClonesOfSegmentsAreToldApartByTheManifestAlone) {
  ASSERT_NO_FATAL_FAILURE(Clone(killed_.path(), "whole", whole_id_, kRecords));
  const testing::TempDir other;
  fs::copy(killed_.path(), other.path(), fs::copy_options::recursive);
  fs::remove(StorePath() / "CURRENT");
  const auto report = RepairIt();
  EXPECT_TRUE(report->lost.empty());
  const auto engine = Open(killed_.path());
  ASSERT_NE(engine, nullptr);
  EXPECT_EQ(Read(*engine, 0).records.size(), std::size_t{kRecords});
  EXPECT_EQ(ReadClone(*engine, "whole", whole_id_).size(), std::size_t{kRecords + 1});

  for (const auto& entry : fs::directory_iterator(other / "store-00")) {
    if (entry.path().filename().string().starts_with("MANIFEST")) fs::resize_file(entry.path(), 3);
  }
  const auto refused = RepairStore({.store = other / "store-00"});
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("made by a clone"), std::string::npos);
}

TEST_F(RepairSegmentsTest, ASegmentThatIsGoneIsReportedAsLostAndNotWhatIsBehindIt) {
  std::vector<fs::path> segments = Segments();
  ASSERT_GT(segments.size(), std::size_t{kPartitions} * 2);
  const auto begin = SegmentFile::Parse(segments[1].filename().string())->begin;
  const auto next = SegmentFile::Parse(segments[2].filename().string())->begin;
  fs::remove(segments[1]);
  fs::remove(StorePath() / "CURRENT");
  const auto report = RepairIt();
  ASSERT_EQ(report->lost.size(), 1u);
  EXPECT_EQ(report->lost.front().partition, "orders-0");
  EXPECT_EQ(report->lost.front().from, begin);
  EXPECT_EQ(report->lost.front().to, next);
  ASSERT_NO_FATAL_FAILURE(CheckRepaired(killed_.path(), *report));
}

// Their files say that they are their source's.
TEST_F(RepairTest, ClonesKeepTheirFilesAndGiveTheirSourceNone) {
  ASSERT_NO_FATAL_FAILURE(Clone(pristine_.path(), "whole", whole_id_, kRecords));
  ASSERT_NO_FATAL_FAILURE(Clone(pristine_.path(), "part", part_id_, kRecords / 4));
  const fs::path store = pristine_ / "store-00";
  std::mt19937 random(1);
  for (const fs::path& file : FilesOf(store, ".log")) FlipBit(file, random);
  const auto report = RepairStore({.store = store});
  ASSERT_TRUE(report) << report.error().detail;
  ASSERT_TRUE(report->damaged);
  const auto engine = Open(pristine_.path());
  ASSERT_NE(engine, nullptr);
  Values expected;
  for (int i = 0; i < kRecords; ++i) expected.push_back(ValueAt(0, i));
  EXPECT_EQ(Read(*engine, 0).records.size(), expected.size());
  const Values whole = ReadClone(*engine, "whole", whole_id_);
  ASSERT_GE(whole.size(), expected.size());
  EXPECT_TRUE(std::equal(expected.begin(), expected.end(), whole.begin()));
  const Values part = ReadClone(*engine, "part", part_id_);
  ASSERT_GE(part.size(), expected.size() / 4);
  EXPECT_LE(part.size(), expected.size() / 4 + 1);
  EXPECT_TRUE(std::equal(expected.begin(), expected.begin() + kRecords / 4, part.begin()));
}

TEST_F(RepairTest, WithoutAManifestNothingIsGivenToTheWrongPartition) {
  ASSERT_NO_FATAL_FAILURE(Clone(pristine_.path(), "whole", whole_id_, kRecords));
  const fs::path store = pristine_ / "store-00";
  for (const auto& entry : fs::directory_iterator(store)) {
    if (entry.path().filename().string().starts_with("MANIFEST")) fs::resize_file(entry.path(), 3);
  }
  const auto report = RepairStore({.store = store});
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, Errc::kCorrupt);
  EXPECT_NE(report.error().detail.find("made by a clone"), std::string::npos);
  EXPECT_EQ(ListStores(pristine_.path()).value(), std::vector<fs::path>{store});
  EXPECT_FALSE(fs::exists(pristine_ / "store-00.repair"));
}

// Partition 0 begins anew, 1 is cut, and both go on. The store is killed and loses its MANIFEST.
class RepairBehindACutTest : public RepairTest {
 protected:
  static constexpr LeaderEpoch kFollowed{2};
  static constexpr Offset kCut{kRecords * 3 / 4};

  void SetUp() override {
    engine_ = Open(pristine_.path(), {.busy_bytes = 1, .look_interval = std::chrono::hours(1)});
    ASSERT_NE(engine_, nullptr);
    logs_ = {LogOf(*engine_, 0), LogOf(*engine_, 1)};
    for (const auto& log : logs_) ASSERT_TRUE(log->BecomeFollower(kFollowed));
    ASSERT_TRUE(testing::RestartAndWait(*logs_[0], kFollowed, Offset(0)));
  }
  void TearDown() override { logs_.clear(); }

  void GoOnAndKill() {
    for (int partition = 0; partition < 2; ++partition) {
      PartitionLog& log = *logs_[static_cast<std::size_t>(partition)];
      ASSERT_TRUE(log.BecomeLeader(LeaderEpoch(3)));
      for (auto i = log.offsets().log_end.value(); i < kRecords - 1; ++i) {
        ASSERT_TRUE(testing::AppendAndWait(log, testing::BatchOf({ValueAt(partition, i)})));
      }
    }
    ASSERT_TRUE(engine_->stores().front()->TakeAllSegmentsOver());
    for (const auto& entry : fs::directory_iterator(Copy(killed_))) {
      if (entry.path().filename().string().starts_with("MANIFEST")) fs::resize_file(entry, 3);
    }
  }

  void ExpectAllAfterRepair() {
    const auto report = RepairStore({.store = killed_ / "store-00"});
    ASSERT_TRUE(report) << report.error().detail;
    const auto engine = Open(killed_.path());
    ASSERT_NE(engine, nullptr);
    EXPECT_EQ(Read(*engine, 0).records.size(), std::size_t{kRecords - 1});
    EXPECT_EQ(Read(*engine, 1).records.size(), std::size_t{kRecords - 1});
    EXPECT_EQ(Read(*engine, 2).records.size(), std::size_t{kRecords});
  }

  const testing::TempDir killed_;
  std::unique_ptr<RocksEngine> engine_;
};

// The write-ahead log has the old records and their end, and the new ones are in files alone.
TEST_F(RepairBehindACutTest, WhatWasWrittenStays) {
  ASSERT_TRUE(testing::TruncateAndWait(*logs_[1], kFollowed, kCut));
  ASSERT_TRUE(testing::WaitFor([&](PartitionLog::FetchedDone done) {
    engine_->stores().front()->RunInBackground([done = std::move(done)]() mutable { done({}); });
  }));
  ASSERT_NO_FATAL_FAILURE(GoOnAndKill());
  ExpectAllAfterRepair();
}

TEST_F(RepairBehindACutTest, WhatWasWrittenBeforeTheFilesWereCutStays) {
  std::promise<void> killed;
  // The thread that tells of the cut is the one that goes on with the files.
  ASSERT_TRUE(testing::WaitFor([&](PartitionLog::FetchedDone done) {
    logs_[1]->Truncate(kFollowed, kCut,
                       [done = std::move(done), until = killed.get_future()](Status cut) mutable {
                         done(std::move(cut));
                         until.wait();
                       });
  }));
  ASSERT_NO_FATAL_FAILURE(GoOnAndKill());
  killed.set_value();
  ExpectAllAfterRepair();
}

// Killed at its worst moments: before the exchange, between that and the last rename.
TEST_F(RepairTest, AnInterruptedRepairIsBegunAgain) {
  const fs::path store = pristine_ / "store-00", work = pristine_ / "store-00.repair";
  std::mt19937 random(1);
  FlipBit(FilesOf(store, ".sst").front(), random);
  fs::create_directory(work);
  std::ofstream(work / "UNFINISHED").put('x');
  std::ofstream(work / "000001.sst").put('x');
  ASSERT_TRUE(RepairStore({.store = store})->damaged);
  EXPECT_FALSE(fs::exists(work));
  const auto kept = ListStores(pristine_.path()).value();
  EXPECT_EQ(kept, std::vector<fs::path>{store});

  fs::create_directory(work);  // a store that was exchanged and not yet renamed
  std::ofstream(work / "precious").put('x');
  EXPECT_FALSE(RepairStore({.store = store})->damaged);
  bool found = false;
  for (const auto& entry : fs::directory_iterator(pristine_.path())) {
    found = found || fs::exists(entry.path() / "precious");
  }
  EXPECT_TRUE(found);
}

// Nobody may repair the store again: it is whole, and what was begun was a dry run.
TEST_F(RepairTest, AStartRemovesWhatAnInterruptedRepairHasLeft) {
  const fs::path work = pristine_ / "store-00.repair";
  fs::create_directory(work);
  std::ofstream(work / "UNFINISHED").put('x');
  fs::create_hard_link(FilesOf(pristine_ / "store-00", ".sst").front(), work / "000001.sst");
  ASSERT_NE(Open(pristine_.path()), nullptr);
  EXPECT_FALSE(fs::exists(work));
}

}  // namespace
}  // namespace gneiss::engine

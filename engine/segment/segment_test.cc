// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <iterator>
#include <string>
#include <vector>

#include "engine/files/file_mapping.h"
#include "engine/segment/segment_scan.h"
#include "engine/testing/batches.h"
#include "engine/testing/damage.h"
#include "engine/testing/temp_dir.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {
namespace {

class SegmentTest : public ::testing::Test {
 protected:
  SegmentTest() { OpenDirectory(); }

  void OpenDirectory() {
    auto opened = SegmentDirectory::Open(dir_ / "segments", rocksdb::FileSystem::Default());
    ASSERT_TRUE(opened.has_value()) << opened.error().detail;
    directory_ = std::move(*opened);
  }

  // A batch of one record that holds its own offset.
  void Append(Segment& segment, Offset offset) {
    records::ValidatedBatch batch = testing::BatchOf({std::to_string(offset.value())});
    batch.stamped.SetBaseOffset(offset);
    const Segment::Batch one{.base_offset = offset,
                             .last_offset = offset,
                             .max_timestamp = 1000 + offset.value(),
                             .header = batch.stamped.bytes(),
                             .records = batch.records.view()};
    ASSERT_TRUE(segment.Append({&one, 1}).ok());
  }

  std::shared_ptr<Segment> Make(int batches) {
    auto segment = Segment::Create(directory_, 7, Offset(100));
    EXPECT_TRUE(segment.has_value()) << segment.error().detail;
    for (int i = 0; i < batches; ++i) Append(**segment, Offset(100 + i));
    (*segment)->Publish();
    return *segment;
  }

  static void ExpectHolds(const Segment& segment, int batches) {
    EXPECT_EQ(segment.end(), Offset(100 + batches));
    for (int i = 0; i < batches; ++i) {
      const auto place = segment.Find(Offset(100 + i));
      ASSERT_TRUE(place.has_value() && place->has_value());
      EXPECT_EQ((*place)->base_offset, Offset(100 + i));
      const auto header = records::BatchHeader::Parse((*place)->contents());
      ASSERT_TRUE(header.has_value());
      EXPECT_EQ(header->base_offset, Offset(100 + i));
    }
  }

  std::shared_ptr<Segment> Recover() {
    directory_.reset();
    OpenDirectory();
    const std::vector<SegmentFile> left = directory_->Left(7);
    EXPECT_EQ(left.size(), 1u);
    auto segment = Segment::Recover(directory_, left.front());
    EXPECT_TRUE(segment.has_value()) << segment.error().detail;
    return *segment;
  }

  testing::TempDir dir_;
  std::shared_ptr<SegmentDirectory> directory_;
};

TEST_F(SegmentTest, ReadersSeeWhatIsPublishedAndNothingElse) {
  const auto segment = Make(3);
  Append(*segment, Offset(103));
  ExpectHolds(*segment, 3);
  EXPECT_FALSE(segment->Find(Offset(103))->has_value());
  segment->Publish();
  ExpectHolds(*segment, 4);
}

TEST_F(SegmentTest, WhatIsTakenBackLeavesNoTrace) {
  const auto segment = Make(3);
  Append(*segment, Offset(103));
  Append(*segment, Offset(104));
  ASSERT_TRUE(segment->Undo().has_value());
  Append(*segment, Offset(103));
  segment->Publish();
  ExpectHolds(*segment, 4);
  ExpectHolds(*Recover(), 4);
}

TEST_F(SegmentTest, ATornEndIsCutOffAndTheRestGoesOn) {
  const std::filesystem::path path = directory_->PathOf(Make(5)->file());
  const std::uintmax_t whole = std::filesystem::file_size(path);
  for (const std::uintmax_t lost : {1u, 40u, 60u}) {
    std::filesystem::resize_file(path, whole - lost);
    const auto segment = Recover();
    ExpectHolds(*segment, 4);
    Append(*segment, Offset(104));
    segment->Publish();
    ExpectHolds(*segment, 5);
    EXPECT_EQ(std::filesystem::file_size(path), whole);
  }
}

TEST_F(SegmentTest, WhereTooManyAreOpenEachIsOpenWhileItIsWrittenTo) {
  directory_->SetOpenFilesMax(0);
  const auto segment = Make(3);
  EXPECT_TRUE(directory_->crowded());
  segment->Rest();
  EXPECT_FALSE(directory_->crowded());

  Append(*segment, Offset(103));
  EXPECT_TRUE(directory_->crowded());
  ASSERT_TRUE(segment->Undo().has_value());
  Append(*segment, Offset(103));
  segment->Publish();
  segment->Rest();
  ASSERT_TRUE(segment->Sync().has_value());
  ASSERT_TRUE(segment->Undo().has_value());
  EXPECT_FALSE(directory_->crowded());
  ExpectHolds(*segment, 4);

  segment->Close();
  ASSERT_TRUE(segment->Seal("orders-0").has_value());
  EXPECT_FALSE(directory_->crowded());
  ExpectHolds(*Recover(), 4);
}

// First the block comes from the disk, then from the page cache.
TEST_F(SegmentTest, ADamagedBlockIsRefusedWheneverSomebodyAsks) {
  const auto segment = Make(3);
  const std::filesystem::path path = directory_->PathOf(segment->file());
  testing::FlipByteAt(path, 50);
  const int file = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  ASSERT_GE(file, 0);
  EXPECT_EQ(::fsync(file), 0);
  EXPECT_EQ(::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED), 0);
  ::close(file);
  const auto batch = segment->Find(Offset(100));
  ASSERT_TRUE(batch.has_value() && batch->has_value());
  for (int i = 0; i < 2; ++i) {
    const auto loaded = segment->Load(**batch);
    ASSERT_FALSE(loaded.has_value());
    EXPECT_EQ(loaded.error().code, Errc::kCorrupt);
  }
}

TEST_F(SegmentTest, SteadyPartitionsDoNotShrinkTheSegmentsOfBusyOnes) {
  std::vector seats{directory_->TakeSeat()};
  const SegmentDirectory::Limits alone = directory_->BusyLimits();
  for (int i = 0; i < 3000; ++i)
    seats.insert(seats.end(), {directory_->TakeSeat(), directory_->TakeSteadySeat()});
  EXPECT_EQ(directory_->BusyLimits().bytes, alone.bytes);
  EXPECT_EQ(directory_->BusyLimits().batches, alone.batches);
  EXPECT_LT(directory_->SteadyLimits().batches, alone.batches / 100);
}

TEST_F(SegmentTest, LoadingAheadFailsOnlyAtTheUnreadableBlock) {
  constexpr std::size_t kReadable = std::size_t{128} << 10;
  const auto segment = Make(3000);
  std::filesystem::resize_file(directory_->PathOf(segment->file()), kReadable);
  std::size_t loaded_until = 0, verified_until = 0;
  for (std::size_t index = 0;; ++index) {
    const auto loaded = segment->Load(segment->At(index).value().value(), &loaded_until);
    if (!loaded) break;
    verified_until = *loaded;
    if (index == 1) {
      EXPECT_GT(loaded_until, 100 * verified_until);
    }
  }
  EXPECT_GT(verified_until, kReadable - 200);
  EXPECT_LE(verified_until, kReadable);
}

TEST_F(SegmentTest, AnIntactBlockWithOtherOffsetsIsRefused) {
  const auto earlier = Make(1);
  const auto segment = Segment::Create(directory_, 7, Offset(200)).value();
  Append(*segment, Offset(200));
  segment->Publish();
  std::filesystem::copy_file(directory_->PathOf(earlier->file()),
                             directory_->PathOf(segment->file()),
                             std::filesystem::copy_options::overwrite_existing);
  const auto batch = segment->Find(Offset(200));
  ASSERT_TRUE(batch.has_value() && batch->has_value());
  const auto loaded = segment->Load(**batch);
  ASSERT_FALSE(loaded.has_value());
  EXPECT_EQ(loaded.error().code, Errc::kCorrupt);

  const auto scan = ScanSegment(directory_->PathOf(segment->file()), segment->file(),
                                [](SegmentBlock) { return Status(); });
  ASSERT_TRUE(scan.has_value());
  EXPECT_EQ(scan->damage.size(), 1u) << "or a repair would leave it";
}

TEST_F(SegmentTest, AScanSkipsMisplacedBlocksOfLaterOffsets) {
  const auto segment = Make(4);
  const auto later = Segment::Create(directory_, 7, Offset(200)).value();
  for (const int offset : {200, 201}) Append(*later, Offset(offset));
  const std::filesystem::path path = directory_->PathOf(segment->file());
  std::fstream(path) << std::ifstream(directory_->PathOf(later->file())).rdbuf();

  std::vector<Offset> kept;
  const auto scan = ScanSegment(path, segment->file(), [&](SegmentBlock block) {
    kept.push_back(block.front().base_offset);
    return Status();
  });
  ASSERT_TRUE(scan.has_value());
  EXPECT_EQ(scan->damage.size(), 1U);
  EXPECT_EQ(kept, (std::vector{Offset(102), Offset(103)}));
}

// There may have been batches: the damaged file is to be kept. Behind the end of a mapped file a
// touch is what it is on a bad sector.
TEST_F(SegmentTest, AnEndThatCannotBeReadIsDamage) {
  const SegmentFile segment = Make(3)->file();
  const std::filesystem::path path = directory_->PathOf(segment);
  const std::uintmax_t whole = std::filesystem::file_size(path);
  const auto mapping = FileMapping::Open(path, whole + 10'000);
  ASSERT_TRUE(mapping.has_value());
  std::ptrdiff_t batches = 0;
  const auto scan = ScanMapped(**mapping, segment, [&](SegmentBlock block) {
    batches += std::ssize(block);
    return Status();
  });
  ASSERT_TRUE(scan.has_value());
  EXPECT_EQ(batches, 3);
  ASSERT_EQ(scan->damage.size(), 1u);
  EXPECT_EQ(scan->damage.front().offset, whole);
}

TEST_F(SegmentTest, ASealedOneIsReadBackAsItWas) {
  const auto segment = Make(5);
  segment->Close();
  ASSERT_TRUE(segment->Seal("orders-0").has_value());
  EXPECT_TRUE(segment->file().sealed);
  ExpectHolds(*segment, 5);
  const auto recovered = Recover();
  EXPECT_TRUE(recovered->file().sealed);
  ExpectHolds(*recovered, 5);
}

TEST_F(SegmentTest, LittleIsAllocatedAheadOfASmallSegment) {
  constexpr int kFullBytes = 2 << 20;
  directory_->SetOpenBytesMax(kFullBytes);
  const auto segment = Make(1);
  while (segment->file_bytes() <= kFullBytes) {
    Append(*segment, segment->end());
    segment->Publish();
  }
  struct stat file{};
  ASSERT_EQ(::stat(directory_->PathOf(segment->file()).c_str(), &file), 0);
  EXPECT_LT(file.st_blocks * S_BLKSIZE, kFullBytes * 5 / 4);
}

// Calls a function where a frozen file system would block.
class FreezePoints final : public rocksdb::FileSystemWrapper {
 public:
  explicit FreezePoints(std::function<void()> at_each)
      : FileSystemWrapper(Default()), at_each_(std::move(at_each)) {}

  const char* Name() const override { return "FreezePoints"; }
  rocksdb::IOStatus ReopenWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* file,
                                       rocksdb::IODebugContext* debug) override {
    at_each_();
    return target()->ReopenWritableFile(name, options, file, debug);
  }
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    at_each_();
    return target()->RenameFile(from, to, options, debug);
  }

 private:
  const std::function<void()> at_each_;
};

TEST_F(SegmentTest, ReadersDoNotWaitForAWriterThatOpensOrRenamesTheFile) {
  std::shared_ptr<Segment> segment;
  std::vector<std::future<void>> reads;
  const auto read = [&] {
    reads.push_back(std::async(std::launch::async, [&] { ExpectHolds(*segment, 3); }));
    EXPECT_EQ(reads.back().wait_for(std::chrono::seconds(30)), std::future_status::ready);
  };
  directory_ =
      SegmentDirectory::Open(dir_ / "frozen", std::make_shared<FreezePoints>(read)).value();
  segment = Make(3);
  ASSERT_TRUE(segment->Undo());  // which closes the file
  ASSERT_TRUE(segment->Seal("family"));
  EXPECT_EQ(reads.size(), 3U);
}

}  // namespace
}  // namespace gneiss::engine

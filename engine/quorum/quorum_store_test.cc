// SPDX-License-Identifier: Apache-2.0
#include "engine/api/quorum_store.h"

#include <gtest/gtest.h>

#include <fstream>

#include "engine/testing/fault_file_system.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

class QuorumStoreTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(store_->Load());
    ASSERT_TRUE(store_->Write({.identity = SharedBytes::CopyOf("me")}, {}));
    ASSERT_TRUE(store_->WriteProperties("node.id=1\n"));
    for (std::uint64_t index = 1; index <= 3; ++index) ASSERT_TRUE(Append(index, "a"));
  }

  Status Append(std::uint64_t index, std::string_view text) {
    return store_->Write({.entries = {{index, SharedBytes::CopyOf(text)}}}, {});
  }
  Status Snapshot(std::uint64_t index, QuorumWriteOptions options = {}) {
    return store_->Write({.snapshot = {{index, {}, SharedBytes::CopyOf("s")}}}, options);
  }
  // As "2s 3a": the snapshot and the entries, with their indexes.
  std::string Reload() {
    const Result<QuorumState> state = store_->Load();
    if (!state) return state.error().code == Errc::kCorrupt ? "corrupt" : state.error().detail;
    std::string text;
    const auto add = [&](std::uint64_t index, const SharedBytes& bytes) {
      text += (text.empty() ? "" : " ") + std::to_string(index) + std::string(bytes.text());
    };
    if (state->snapshot) add(state->snapshot->index, state->snapshot->data);
    for (const QuorumEntry& entry : state->entries) add(entry.index, entry.bytes);
    return text;
  }
  void Close() { store_ = MakeQuorumStore(path_, files_); }
  fs::path CloseAndFind(std::string_view part) {
    Close();
    fs::path newest;
    for (const auto& file : fs::directory_iterator(path_)) {
      if (file.path().filename().string().contains(part)) newest = std::max(newest, file.path());
    }
    return newest;
  }

  testing::TempDir dir_;
  const fs::path path_ = dir_ / kQuorumDirectory;
  std::shared_ptr<testing::FaultFileSystem> files_ = std::make_shared<testing::FaultFileSystem>();
  std::unique_ptr<QuorumStore> store_ = MakeQuorumStore(path_, files_);
};

TEST_F(QuorumStoreTest, EntriesReplaceTheTailAndSnapshotsTheHead) {
  ASSERT_TRUE(Append(2, "b"));
  EXPECT_EQ(Reload(), "1a 2b");
  ASSERT_TRUE(Snapshot(1));
  ASSERT_TRUE(Append(3, "b"));
  EXPECT_EQ(Reload(), "1s 2b 3b");
  ASSERT_TRUE(Snapshot(2, {.discard_log = true}));
  EXPECT_EQ(Reload(), "2s");
  ASSERT_TRUE(Snapshot(1, {.discard_log = true}));
  ASSERT_TRUE(Append(2, "c"));
  EXPECT_EQ(Reload(), "1s 2c");
}

TEST_F(QuorumStoreTest, SyncedWritesSurviveAPowerCutAtAnyPointOfAStart) {
  for (int operations = 0; operations < 30; ++operations) {
    ASSERT_TRUE(Append(4, std::to_string(operations)));
    files_->CutPowerAfter(operations);
    Reload();
    files_->CutPower();
    Close();
    files_->DropUnsynced();
    ASSERT_EQ(Reload(), "1a 2a 3a 4" + std::to_string(operations));
  }
}

TEST_F(QuorumStoreTest, ATornTailIsNoDamage) {
  ASSERT_TRUE(store_->Write({.entries = {{4, SharedBytes::Own("a")}}}, {.sync = false}));
  const fs::path wal = CloseAndFind(".log");
  fs::resize_file(wal, fs::file_size(wal) - 3);
  EXPECT_EQ(Reload(), "1a 2a 3a");
  EXPECT_EQ(Reload(), "1a 2a 3a");
}

// The voter may have acknowledged that entry.
TEST_F(QuorumStoreTest, ATruncationOfWhatWasFsyncedIsDamage) {
  const fs::path wal = CloseAndFind(".log");
  fs::resize_file(wal, fs::file_size(wal) - 3);
  EXPECT_EQ(Reload(), "corrupt");
}

TEST_F(QuorumStoreTest, DamageWithinTheWalStaysCorruptionUntilItIsSetAside) {
  ASSERT_TRUE(store_->Write({.hard_state = SharedBytes::Own(std::string(1000, 'v'))}, {}));
  ASSERT_TRUE(Append(4, "a"));
  std::fstream(CloseAndFind(".log")).seekp(500) << "damage";
  EXPECT_EQ(Reload(), "corrupt");
  EXPECT_EQ(Reload(), "corrupt");
  EXPECT_FALSE(store_->WasSetAside());
  ASSERT_TRUE(store_->SetAside());
  EXPECT_EQ(Reload(), "");
  EXPECT_TRUE(store_->WasSetAside());
}

class QuorumStoreFileTest : public QuorumStoreTest,
                            public ::testing::WithParamInterface<const char*> {};

TEST_P(QuorumStoreFileTest, AMissingFileIsCorruption) {
  ASSERT_EQ(Reload(), "1a 2a 3a");
  ASSERT_TRUE(Append(4, "a"));
  ASSERT_TRUE(fs::remove(CloseAndFind(GetParam())));
  EXPECT_EQ(Reload(), "corrupt");
}

INSTANTIATE_TEST_SUITE_P(Each, QuorumStoreFileTest, ::testing::Values(".log", ".sst", "MANIFEST"));

TEST_F(QuorumStoreTest, AFullDiskReleasesTheReserveAndPasses) {
  ASSERT_TRUE(fs::exists(path_ / "reserve"));
  files_->FailWalWrites(rocksdb::IOStatus::NoSpace());
  EXPECT_EQ(Append(4, "a").error().code, Errc::kDiskFull);
  EXPECT_FALSE(fs::exists(path_ / "reserve"));
  files_->FailWalWrites(rocksdb::IOStatus::OK());
  EXPECT_EQ(Reload(), "1a 2a 3a");
  EXPECT_TRUE(Append(4, "a"));
}

TEST_F(QuorumStoreTest, AFailedSyncIsFinalEvenForLackOfSpace) {
  files_->FailWalSyncs(rocksdb::IOStatus::NoSpace());
  EXPECT_EQ(Append(4, "a").error().code, Errc::kStorage);
}

}  // namespace
}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "engine/rocks/rocksdb_file_locks.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "engine/rocks/rocksdb_releases.h"
#include "engine/testing/temp_dir.h"

// As RocksDB calls them.
void Lock(void* mutex) __asm__("_ZN7rocksdb4port5Mutex4LockEv");
void Unlock(void* mutex) __asm__("_ZN7rocksdb4port5Mutex6UnlockEv");

namespace gneiss::engine {
namespace {

// If the linker drops our definition everything still works, with 16 KB more for each partition.
TEST(RocksdbFileLocksTest, FamiliesShareThem) {
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
  if (GNEISS_ROCKSDB_NEWS_FILE_LOCKS)
    GTEST_SKIP() << "the sanitizer makes the locks of this release";
#endif
  testing::TempDir dir;
  rocksdb::Options options;
  options.create_if_missing = true;
  const std::uint64_t before = SharedFileLocks();
  std::unique_ptr<rocksdb::DB> db;
  ASSERT_TRUE(rocksdb::DB::Open(options, dir / "db", OutDb(db)).ok());
  std::vector<rocksdb::ColumnFamilyHandle*> families;
  ASSERT_TRUE(db->CreateColumnFamilies(rocksdb::ColumnFamilyOptions(), {"a", "b"}, &families).ok());
  EXPECT_EQ(SharedFileLocks() - before, 6u);

  for (rocksdb::ColumnFamilyHandle* family : families) {
    ASSERT_TRUE(db->Put(rocksdb::WriteOptions(), family, "key", family->GetName()).ok());
  }
  ASSERT_TRUE(db->Flush(rocksdb::FlushOptions(), families).ok());
  for (rocksdb::ColumnFamilyHandle* family : families) {
    std::string value;
    EXPECT_TRUE(db->Get(rocksdb::ReadOptions(), family, "key", &value).ok());
    EXPECT_EQ(value, family->GetName());
    EXPECT_TRUE(db->DestroyColumnFamilyHandle(family).ok());
  }
  db.reset();
  EXPECT_EQ(SharedFileLocks(), before);
}

// Each family initializes its locks, and others may hold them.
TEST(RocksdbFileLocksTest, WhatIsHeldStaysSoWhileFamiliesAreMade) {
  testing::TempDir dir;
  rocksdb::Options options;
  options.create_if_missing = true;
  std::unique_ptr<rocksdb::DB> db;
  ASSERT_TRUE(rocksdb::DB::Open(options, dir / "db", OutDb(db)).ok());
  Lock(ASharedFileLock());
  std::vector<std::string> names;
  for (int i = 0; i < 16; ++i) names.push_back(std::to_string(i));
  std::vector<rocksdb::ColumnFamilyHandle*> families;
  ASSERT_TRUE(db->CreateColumnFamilies(rocksdb::ColumnFamilyOptions(), names, &families).ok());
  std::atomic<bool> released = false;
  std::future<bool> second = std::async(std::launch::async, [&] {
    Lock(ASharedFileLock());
    const bool in_turn = released;
    Unlock(ASharedFileLock());
    return in_turn;
  });
  EXPECT_EQ(second.wait_for(std::chrono::milliseconds(10)), std::future_status::timeout);
  released = true;
  Unlock(ASharedFileLock());
  EXPECT_TRUE(second.get());
  for (rocksdb::ColumnFamilyHandle* family : families) {
    EXPECT_TRUE(db->DestroyColumnFamilyHandle(family).ok());
  }
}

TEST(RocksdbFileLocksTest, AHolderThatHangsDoesNotStopOtherFiles) {
  Lock(ASharedFileLock());
  const std::future<void> second = std::async(std::launch::async, [] {
    Lock(ASharedFileLock());
    Unlock(ASharedFileLock());
  });
  EXPECT_EQ(second.wait_for(std::chrono::seconds(30)), std::future_status::ready);
  Unlock(ASharedFileLock());
}

}  // namespace
}  // namespace gneiss::engine

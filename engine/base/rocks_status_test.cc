// SPDX-License-Identifier: Apache-2.0
#include "engine/base/rocks_status.h"

#include <gtest/gtest.h>

namespace gneiss::engine {
namespace {

TEST(IsFullDiskTest, DependsOnTheCauseAndNotOnTheText) {
  Error full = FromRocks(rocksdb::Status::NoSpace(), "open").error();
  full.detail = "reworded";
  EXPECT_TRUE(IsFullDisk(full));
  EXPECT_FALSE(IsFullDisk({Errc::kStorage, "open /No space left on device/x: Permission denied"}));
}

TEST(IsFullDiskTest, CoversQuotasButNotFileDescriptors) {
  EXPECT_TRUE(IsFullDisk(FromRocks(rocksdb::Status::IOError("Disk quota exceeded"), "").error()));
  EXPECT_TRUE(IsFullDisk(FromSystem({EDQUOT, std::generic_category()}, "create").error()));
  EXPECT_FALSE(IsFullDisk(FromRocks(rocksdb::Status::NoSpace("Too many open files"), "").error()));
}

}  // namespace
}  // namespace gneiss::engine

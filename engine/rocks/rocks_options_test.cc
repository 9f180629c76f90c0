// SPDX-License-Identifier: Apache-2.0
#include "engine/rocks/rocks_options.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/statistics.h>

#include <memory>
#include <string>

#include "engine/database/database.h"
#include "engine/rocks/options_text.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

TEST(RocksOptionsTest, AnIndexOfMegabytesStaysCached) {
  constexpr int kKeys = 300;
  const testing::TempDir dir;
  rocksdb::DBOptions options = StoreDbOptions({});
  options.statistics = rocksdb::CreateDBStatistics();
  const auto database = Database::Open(dir / "db", options, PartitionFamilyOptions({}),
                                       {{rocksdb::kDefaultColumnFamilyName, StateFamilyOptions()}},
                                       rocksdb::FileSystem::Default());
  ASSERT_TRUE(database.has_value()) << database.error().detail;
  const auto families = Database::TakeFamilies(*database);
  rocksdb::DB& db = (*database)->db();
  // Each key fills a block, so the index has them all.
  const auto key = [](int number) { return std::to_string(number) + std::string(4096, '.'); };
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(db.Put({}, key(i), "value").ok());
  ASSERT_TRUE(db.Flush({}).ok());

  std::string value;
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(db.Get({}, key(i), &value).ok());

  EXPECT_GT(options.statistics->getTickerCount(rocksdb::BLOCK_CACHE_INDEX_BYTES_INSERT), 2u << 20);
  EXPECT_EQ(options.statistics->getTickerCount(rocksdb::BLOCK_CACHE_INDEX_MISS), 1u);
}

// Each release refuses names that it does not know, and all but the oldest print new ones.
TEST(OptionsTextTest, ItHasWhatMakesAToolWriteAsWeDo) {
  const Result<std::string> text =
      OptionsText(StoreDbOptions({}), {{PartitionFamilyOptions({}), {"default"}}});
  ASSERT_TRUE(text.has_value());
  for (const char* line : {"num_levels=2", "format_version=5", "compression=kNoCompression",
                           "ttl=0", "avoid_flush_during_recovery=true"}) {
    EXPECT_TRUE(text->contains(std::string("\n  ") + line + "\n")) << line;
  }
  EXPECT_TRUE(text->contains("gneiss.BatchProperties"));
  EXPECT_FALSE(text->contains("blob"));
}

}  // namespace
}  // namespace gneiss::engine

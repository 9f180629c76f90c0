// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/remote_reader.h"

#include <gtest/gtest.h>
#include <rocksdb/sst_file_reader.h>

#include <fstream>
#include <random>

#include "engine/testing/tier_fixture.h"

namespace gneiss::engine {
namespace {

using RemoteReaderTest = testing::TierFixture;

TEST_F(RemoteReaderTest, ReadsAndLookupsAreThoseOfTheLocalLog) {
  config_.segment_bytes = 1 << 20;
  log_->SetConfig(config_);
  std::mt19937 random(1);
  const auto time = [&] { return static_cast<TimestampMs>(random() % 50); };
  for (TimestampMs i = 0; i < 60; ++i) {
    const std::string large(random() % 100'000, 'x');
    Append(testing::BatchOf({large, "b"}, {}, {i == 0 ? 500 : i + time(), i + time()}));
  }
  ASSERT_TRUE(AdvanceLogStart(Offset(1)));
  const auto observe = [&] {
    std::vector<std::string> seen = ReadBothTiers();
    const auto add = [&](const auto& lookup) {
      seen.push_back(
          std::to_string(Downloaded(lookup).value().value_or(TimestampOffset()).offset.value()));
    };
    for (Offset at(1); at < Offset(120); ++at) {
      seen.emplace_back(ReadAt(at, 1).value().batches.back().text());
      add([&] { return log_->FindTimestamp(at.value(), Offset(111)); });
      add([&] { return log_->FindMaxTimestamp(at); });
    }
    return seen;
  };
  const auto local = observe();
  Tier();
  ASSERT_TRUE(
      testing::ComesTrue([&] { return TryTier() && log_->offsets().local_start == Offset(120); }));
  EXPECT_TRUE(observe() == local);
  EXPECT_GT(Objects().size(), 2U);
  rocksdb::SstFileReader stock{rocksdb::Options()};
  ASSERT_TRUE(stock.Open(Objects().front()).ok());
  EXPECT_TRUE(stock.VerifyChecksum().ok());
}

TEST_F(RemoteReaderTest, ATransactionIsAbortedAlthoughItsMarkerIsInALaterObject) {
  const testing::From first{.producer_id = 7, .transactional = true};
  const testing::From second{.producer_id = 8, .transactional = true};
  Append({"aborted"}, first);
  Append({"committed"}, second);
  Append(testing::MarkerOf(records::ControlType::kAbort, first));
  Tier();
  Append({"committed"}, {.producer_id = 7, .sequence = 1, .transactional = true});
  Append(testing::MarkerOf(records::ControlType::kCommit, first));
  Append(testing::MarkerOf(records::ControlType::kCommit, second));
  Tier();
  ASSERT_EQ(log_->offsets().local_start, Offset(6));
  ASSERT_EQ(Objects().size(), 2U);
  for (const Offset from : {Offset(0), Offset(1)}) {
    const ReadView view = ReadAt(from).value();
    for (const SharedBytes& batch : view.batches) {
      const auto header = records::BatchHeader::Parse(batch.view()).value();
      EXPECT_EQ(IsAbortedBatch(*log_, view, header), header.base_offset == Offset(0));
    }
  }
  EXPECT_TRUE(ReadAt(Offset(3)).value().aborted->empty());
}

TEST_F(RemoteReaderTest, ABadObjectIsAStorageErrorUntilItIsBack) {
  AppendTiered({"a", "b", "c", "d", "e"});
  const auto objects = Objects();
  std::filesystem::rename(objects[0], remote_ / "away");
  std::fstream(objects[1]).seekp(85).put('\x55');
  std::filesystem::resize_file(objects[2], 200);
  std::filesystem::copy(objects[4], objects[3], std::filesystem::copy_options::overwrite_existing);
  for (Offset at(0); at < Offset(4); ++at) {
    const auto view = ReadAt(at);
    ASSERT_FALSE(view) << at;
    EXPECT_EQ(view.error().code, Errc::kStorage);
  }
  std::filesystem::rename(remote_ / "away", objects[0]);
  clock_.Advance(1000);
  EXPECT_EQ(testing::ValuesOf(ReadAt(Offset(0)).value()), testing::Values{"a"});
}

TEST_F(RemoteReaderTest, NoChangedByteOfATailOrManifestIsBelieved) {
  AppendTiered({"a"});
  const std::string stored = bucket_->Get(tier::ManifestKey(prefix_), {}).value().bytes;
  const auto changed = [](std::string bytes, std::size_t at) {
    bytes[at] = static_cast<char>(~bytes[at]);
    return bytes;
  };
  for (std::size_t i = 0; i < stored.size(); ++i) {
    EXPECT_FALSE(tier::DecodeManifest(changed(stored, i)));
    EXPECT_FALSE(tier::DecodeManifest(stored.substr(0, i)));
  }
  const tier::RemoteObject object = tier::DecodeManifest(stored).value().objects.at(0);
  const std::string tail =
      bucket_->Get(ObjectKey(prefix_, object), {}).value().bytes.substr(object.tail_at);
  for (std::size_t i = 0; i < tail.size(); ++i) {
    const auto read = DecodeTail(changed(tail, i), object);  // RocksDB's index is not used
    EXPECT_TRUE(!read || (read->blocks.at(0).max_timestamp == 1000 && read->aborted.empty()));
  }
}

}  // namespace
}  // namespace gneiss::engine

// SPDX-License-Identifier: Apache-2.0
#include "protocol/records/gzip_member.h"

#include <gtest/gtest.h>
#include <isa-l/igzip_lib.h>

#include <cstdint>
#include <random>
#include <string>

#include "protocol/base/shared_bytes.h"
#include "protocol/records/testing/zlib_reference.h"

namespace gneiss::records {
namespace {

constexpr int kGzipFraming = 16 + MAX_WBITS;

std::string RandomText(std::mt19937& random, std::size_t size) {
  std::string text;
  while (text.size() < size) text += "{\"id\":" + std::to_string(random() % 100'000) + "}";
  return text;
}

// Each part ends a block, with any strategy, level and kind of flush.
std::string RandomMember(std::mt19937& random, const std::string& plain, std::size_t parts) {
  z_stream stream{};
  const auto below = [&](unsigned count) { return static_cast<int>(random() % count); };
  EXPECT_EQ(deflateInit2(&stream, below(7), Z_DEFLATED, kGzipFraming, 8, below(5)), Z_OK);
  std::string member(2 * plain.size(), '\0');
  stream.next_out = Raw(AsBytes(member).data());
  stream.avail_out = static_cast<uInt>(member.size());
  stream.next_in = Raw(AsBytes(plain).data());
  for (; parts > 0; --parts) {
    stream.avail_in = static_cast<uInt>((plain.size() - stream.total_in) / parts);
    const int flushes[] = {Z_BLOCK, Z_SYNC_FLUSH, Z_PARTIAL_FLUSH, Z_NO_FLUSH};
    deflate(&stream, flushes[below(4)]);
  }
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  member.resize(stream.total_out);
  deflateEnd(&stream);
  return member;
}

std::optional<std::string> InflateFast(const std::string& member) {
  std::string out(GzipMemberSize(AsBytes(member)).value_or(0), '\0');
  if (out.empty() || !InflateGzipMember(AsBytes(member), std::as_writable_bytes(std::span(out))))
    return std::nullopt;
  return out;
}

// Gives `member` the trailer of what ISA-L alone decodes, so that no checksum hides a difference.
bool FitTrailer(std::string& member) {
  const auto state = std::make_unique_for_overwrite<inflate_state>();
  isal_inflate_init(state.get());
  std::string out(std::size_t{32} << 10, '\0');
  state->crc_flag = ISAL_GZIP_NO_HDR;
  state->next_in = Raw(AsBytes(member).subspan(10).data());
  state->avail_in = static_cast<std::uint32_t>(member.size() - 10);
  state->next_out = Raw(AsBytes(out).data());
  state->avail_out = static_cast<std::uint32_t>(out.size());
  if (isal_inflate_stateless(state.get()) != ISAL_DECOMP_OK) return false;
  member.resize(member.size() - state->avail_in);
  for (const std::uint32_t field : {state->crc, state->total_out}) {
    for (int shift = 0; shift < 32; shift += 8) member += static_cast<char>(field >> shift);
  }
  return true;
}

TEST(GzipMemberTest, BlocksOfEveryKindAreReadFromAnyBit) {
  if (!InflatesSeveralBlocks()) GTEST_SKIP() << "this ISA-L does not tell where a block ends";
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const std::string plain = RandomText(random, 30'000 + (random() % 120'000));
    ASSERT_TRUE(InflateFast(RandomMember(random, plain, 1 + (seed % 3))) == plain) << seed;
  }
}

TEST(GzipMemberTest, NothingIsAcceptedThatZlibRejects) {
  int accepted = 0, only_by_isal = 0;
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    const std::string intact = RandomMember(random, RandomText(random, 5000), 2);
    for (int i = 0; i < 200; ++i) {
      std::string member = intact;
      char& byte = member[random() % (i % 2 == 0 ? 60 : member.size())];
      byte = static_cast<char>(byte ^ (1 << (random() % 8)));
      const bool isal_accepts = i % 10 != 9 && FitTrailer(member);
      const auto fast = InflateFast(member), reference = testing::InflateByZlib(member, 32 << 10);
      ASSERT_TRUE(!fast || fast == reference) << "seed " << seed << ", change " << i;
      accepted += fast ? 1 : 0;
      only_by_isal += isal_accepts && !reference ? 1 : 0;
    }
  }
  EXPECT_GT(accepted, 1000);
  EXPECT_GT(only_by_isal, 0);
}

TEST(GzipMemberTest, SeveralMembersAndUnlikelySizesAreLeftToZlib) {
  std::mt19937 random(1);
  std::string member = RandomMember(random, RandomText(random, 5000), 1);
  EXPECT_TRUE(InflateFast(member));
  EXPECT_FALSE(InflateFast(member + member));
  member[member.size() - 2] = 16;  // a megabyte more
  EXPECT_FALSE(GzipMemberSize(AsBytes(member)));
}

}  // namespace
}  // namespace gneiss::records

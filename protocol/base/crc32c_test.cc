// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/crc32c.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "protocol/base/shared_bytes.h"

namespace gneiss {
namespace {

TEST(Crc32cTest, IsCastagnolis) { EXPECT_EQ(Crc32c(AsBytes("123456789")), 0xe3069283u); }

TEST(Crc32cTest, ThatOfTwoRunsComesFromTheValueOfEach) {
  std::mt19937 random(5);
  std::string text(100'000, '\0');
  for (char& c : text) c = static_cast<char>(random());
  for (const std::size_t cut : {0u, 1u, 61u, 4096u, 77'777u, 99'999u, 100'000u}) {
    const auto first = AsBytes(text).first(cut), second = AsBytes(text).subspan(cut);
    EXPECT_EQ(Crc32cOfBoth(Crc32c(first), Crc32c(second), second.size()), Crc32c(AsBytes(text)))
        << cut;
  }
}

TEST(Crc32cTest, UncachedBytesHaveTheSameValue) {
  std::mt19937 random(5);
  std::string text(200'000, '\0');
  for (char& c : text) c = static_cast<char>(random());
  for (const std::size_t size : {0U, 7U, 15'871U, 15'872U, 31'745U, 63'488U, 80'000U, 199'997U}) {
    const auto bytes = AsBytes(text).subspan(3, size);
    EXPECT_EQ(Crc32cOfUncached(bytes), Crc32c(bytes)) << size;
  }
}

}  // namespace
}  // namespace gneiss

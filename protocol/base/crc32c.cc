// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/crc32c.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <array>
#include <cstring>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace gneiss {

std::uint32_t Crc32c(std::span<const std::byte> bytes, std::uint32_t crc) {
  // ISA-L works on the inverted register, takes an int length and a pointer that is not const.
  constexpr std::size_t kChunk = std::size_t{1} << 30;
  std::uint32_t state = ~crc;
  while (!bytes.empty()) {
    const std::size_t n = std::min(bytes.size(), kChunk);
    auto* data = reinterpret_cast<unsigned char*>(const_cast<std::byte*>(bytes.data()));
    state = crc32_iscsi(data, static_cast<int>(n), state);
    bytes = bytes.subspan(n);
  }
  return ~state;
}

namespace {

// Polynomials over GF(2) modulo Castagnoli's, bits reversed: the highest bit is x^0.
constexpr std::uint32_t kPolynomial = 0x82f63b78;
constexpr std::uint32_t kOne = std::uint32_t{1} << 31;

constexpr std::uint32_t Multiply(std::uint32_t a, std::uint32_t b) {
  std::uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    if ((a & kOne) != 0) product ^= b;
    b = (b >> 1) ^ ((b & 1) != 0 ? kPolynomial : 0);
  }
  return product;
}

// x^(8 * 2^i): what a byte, two bytes, four bytes behind a run do to its value.
constexpr auto kShifts = [] {
  std::array<std::uint32_t, 40> shifts{};
  shifts[0] = kOne >> 8;
  for (std::size_t i = 1; i < shifts.size(); ++i)
    shifts[i] = Multiply(shifts[i - 1], shifts[i - 1]);
  return shifts;
}();

#ifdef __x86_64__

// Without VPCLMULQDQ, ISA-L jumps around within each page, which defeats the CPU's prefetcher.
// Stripes that are more than a page long and are read side by side keep more loads in flight.
constexpr std::size_t kCrcStripes = 4, kCacheLine = 64;

// Takes whole groups of stripes from the start of `bytes`.
template <std::size_t kStripeBytes>
[[gnu::target("sse4.2,pclmul")]] std::uint32_t CrcOfStripes(std::span<const std::byte>& bytes,
                                                            std::uint32_t crc) {
  constexpr std::size_t kGroupBytes = kCrcStripes * kStripeBytes;
  constexpr std::size_t kAhead = 2048;
  // x^(8 * kStripeBytes - 33): the multiplication and its reduction add 33 to the exponent.
  constexpr std::uint32_t kShift = [] {
    std::uint32_t shift = kOne >> 7;
    for (std::size_t i = 0; i < kShifts.size(); ++i) {
      if (((kStripeBytes - 5) >> i & 1) != 0) shift = Multiply(kShifts[i], shift);
    }
    return shift;
  }();
  std::uint64_t state = ~crc;
  for (; bytes.size() >= kGroupBytes; bytes = bytes.subspan(kGroupBytes)) {
    std::uint64_t sums[kCrcStripes] = {state};
    for (std::size_t at = 0; at < kStripeBytes; at += kCacheLine) {
      const std::byte* const line = bytes.data() + at;
      const std::size_t ahead =
          at + kAhead < kStripeBytes ? kAhead : kAhead + kGroupBytes - kStripeBytes;
#pragma GCC unroll(kCrcStripes* kCacheLine / 8)
      for (std::size_t i = 0; i < kCrcStripes * kCacheLine / 8; ++i) {
        const std::byte* const from = line + i % kCrcStripes * kStripeBytes + i / kCrcStripes * 8;
        if (i < kCrcStripes) __builtin_prefetch(from + ahead);
        std::uint64_t word = 0;
        std::memcpy(&word, from, sizeof word);
        sums[i % kCrcStripes] = _mm_crc32_u64(sums[i % kCrcStripes], word);
      }
    }
    state = 0;
    for (const std::uint64_t sum : sums) {
      const __m128i shifted = _mm_clmulepi64_si128(
          _mm_cvtsi64_si128(static_cast<std::int64_t>(state)), _mm_cvtsi64_si128(kShift), 0);
      state = sum ^ _mm_crc32_u64(0, static_cast<std::uint64_t>(_mm_cvtsi128_si64(shifted)));
    }
  }
  return ~static_cast<std::uint32_t>(state);
}

#endif

}  // namespace

std::uint32_t Crc32cOfUncached(std::span<const std::byte> bytes) {
  std::uint32_t crc = 0;
#ifdef __x86_64__
  if (__builtin_cpu_supports("sse4.2") && __builtin_cpu_supports("pclmul") &&
      !__builtin_cpu_supports("vpclmulqdq")) {
    crc = CrcOfStripes<15'872>(bytes, crc);
    crc = CrcOfStripes<3968>(bytes, crc);
  }
#endif
  return Crc32c(bytes, crc);
}

std::uint32_t Crc32cOfBoth(std::uint32_t first, std::uint32_t second, std::size_t second_bytes) {
  for (std::size_t i = 0; second_bytes != 0; ++i, second_bytes >>= 1) {
    if ((second_bytes & 1) != 0) first = Multiply(kShifts[i], first);
  }
  return first ^ second;
}

}  // namespace gneiss

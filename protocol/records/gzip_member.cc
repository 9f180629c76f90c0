// SPDX-License-Identifier: Apache-2.0
#include "protocol/records/gzip_member.h"

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <string_view>

#include "protocol/base/big_endian.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/context_pool.h"

// ISA-L accepts block headers that zlib rejects, such as those with an incomplete Huffman code. So
// zlib reads the header of each DEFLATE block, and ISA-L then decodes that block alone.
namespace gneiss::records {
namespace {

constexpr std::string_view kPlainGzipStart("\x1f\x8b\x08\x00", 4);
constexpr std::size_t kGzipHeaderBytes = 10, kGzipTrailerBytes = 8;
// ISA-L builds large tables for each block, so zlib is faster on less.
constexpr std::size_t kBytesPerBlockMin = std::size_t{4} << 10;
// Nothing vouches for the claimed size, for which the caller allocates.
constexpr std::size_t kMemberBytesMax = std::size_t{2} << 20, kMemberRatioMax = 32;

struct IsalInflation {
  using Context = inflate_state;
  static inflate_state* Create() { return new inflate_state; }
  static void Destroy(inflate_state* state) { delete state; }
  static bool Reset(inflate_state*) { return true; }  // each block initializes it
};

std::uint32_t TrailerField(std::span<const std::byte> input, std::size_t index) {
  return std::byteswap(LoadBigEndian<std::uint32_t>(&input.last(kGzipTrailerBytes)[4 * index]));
}

// A DEFLATE block begins at any bit.
struct BlockStart {
  BlockStart(std::span<const std::byte> blocks, std::size_t bit)
      : count(8 - static_cast<int>(bit % 8)),
        bits(std::to_integer<int>(blocks[bit / 8]) >> (bit % 8)),
        rest(blocks.subspan((bit / 8) + 1)) {}

  static constexpr int kFinalBit = 1;
  int count;  // of `bits`, which come before `rest`
  int bits;
  std::span<const std::byte> rest;
};

bool ZlibAcceptsHeader(const BlockStart& start) {
  constexpr int kAtEndOfHeader = 256;
  const PooledContext<InflateKind<-MAX_WBITS>> stream;
  Bytef unused = 0;
  stream->next_in = Raw(start.rest.data());
  stream->avail_in = static_cast<uInt>(start.rest.size());
  stream->next_out = &unused;
  stream->avail_out = 0;
  if (inflatePrime(stream.get(), start.count, start.bits) != Z_OK) return false;
  const int code = inflate(stream.get(), Z_TREES);
  // Z_BUF_ERROR: the whole header was in the primed bits.
  return (code == Z_OK || code == Z_BUF_ERROR) && (stream->data_type & kAtEndOfHeader) != 0;
}

// Decodes one block into `out` at `written`. ISA-L stops only after a final block, so it is told
// that this is one.
bool InflateBlock(const BlockStart& start, std::span<std::byte> out, std::size_t written,
                  inflate_state& state) {
  isal_inflate_init(&state);
  const auto history = out.first(written).last(std::min<std::size_t>(written, ISAL_DEF_HIST_SIZE));
  if (!history.empty() &&
      isal_inflate_set_dict(&state, Raw(history.data()),
                            static_cast<std::uint32_t>(history.size())) != COMP_OK)
    return false;
  state.read_in = static_cast<std::uint64_t>(start.bits | BlockStart::kFinalBit);
  state.read_in_length = start.count;
  state.next_in = Raw(start.rest.data());
  state.avail_in = static_cast<std::uint32_t>(start.rest.size());
  state.next_out = Raw(out.data() + written);
  state.avail_out = static_cast<std::uint32_t>(out.size() - written);
  return isal_inflate(&state) == ISAL_DECOMP_OK && state.block_state == ISAL_BLOCK_FINISH &&
         state.read_in_length >= 0;
}

// Of what follows the block that `state` has decoded.
std::size_t BitsLeft(const inflate_state& state) {
  return (std::size_t{8} * state.avail_in) + static_cast<std::size_t>(state.read_in_length);
}

}  // namespace

bool InflatesSeveralBlocks() {
  static const bool kIsExact = [] {
    constexpr std::array<std::byte, 32> kEmptyBlock{std::byte{2}};  // of ten bits
    const PooledContext<IsalInflation> state;
    std::byte unused{};
    return InflateBlock({kEmptyBlock, 0}, {&unused, 1}, 0, *state.get()) &&
           BitsLeft(*state.get()) == (8 * kEmptyBlock.size()) - 10;
  }();
  return kIsExact;
}

std::optional<std::size_t> GzipMemberSize(std::span<const std::byte> input) {
  if (input.size() <= kGzipHeaderBytes + kGzipTrailerBytes || input.size() > kMemberBytesMax ||
      !AsText(input).starts_with(kPlainGzipStart))
    return std::nullopt;
  const std::size_t size = TrailerField(input, 1);
  if (size < kBytesPerBlockMin || size > std::min(kMemberBytesMax, kMemberRatioMax * input.size()))
    return std::nullopt;
  return size;
}

bool InflateGzipMember(std::span<const std::byte> input, std::span<std::byte> out) {
  constexpr std::size_t kEmptyBlocksMax = 3;  // some encoders end with a flush and an empty block
  const auto blocks = input.first(input.size() - kGzipTrailerBytes).subspan(kGzipHeaderBytes);
  const PooledContext<IsalInflation> state;
  std::size_t bit = 0, written = 0;
  for (std::size_t count = 0;
       bit / 8 < blocks.size() && count <= kEmptyBlocksMax + (written / kBytesPerBlockMin);
       ++count) {
    const BlockStart start(blocks, bit);
    const bool is_final = (start.bits & BlockStart::kFinalBit) != 0;
    if (!is_final && !InflatesSeveralBlocks()) return false;
    if (!ZlibAcceptsHeader(start) || !InflateBlock(start, out, written, *state.get())) return false;
    bit = (8 * blocks.size()) - BitsLeft(*state.get());
    written = out.size() - state->avail_out;
    if (!is_final) continue;
    return (bit + 7) / 8 == blocks.size() && written == out.size() &&
           crc32_gzip_refl(0, Raw(out.data()), written) == TrailerField(input, 0);
  }
  return false;
}

}  // namespace gneiss::records

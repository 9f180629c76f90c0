// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <zlib.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <span>

// The fast way to read what clients usually send as gzip: one member without optional header
// fields. It accepts nothing that zlib rejects, since Java consumers use zlib. Whatever it does not
// accept is for zlib to judge.
namespace gneiss::records {

// The size that the trailer claims, if `input` is worth trying.
std::optional<std::size_t> GzipMemberSize(std::span<const std::byte> input);

// True if `input` is one valid member that fills `out`. REQUIRES: `out` has GzipMemberSize(input).
bool InflateGzipMember(std::span<const std::byte> input, std::span<std::byte> out);

// False with a version of ISA-L that does not tell at which bit a block ends, such as 2.32.1.
bool InflatesSeveralBlocks();

// For PooledContext.
template <int kWindowBits>
struct InflateKind {
  using Context = z_stream;
  static z_stream* Create() {
    auto stream = std::make_unique<z_stream>();
    return inflateInit2(stream.get(), kWindowBits) == Z_OK ? stream.release() : nullptr;
  }
  static void Destroy(z_stream* stream) {
    inflateEnd(stream);
    delete stream;
  }
  static bool Reset(z_stream* stream) { return inflateReset(stream) == Z_OK; }
};

inline Bytef* Raw(const std::byte* bytes) {  // next_in is not const, yet only read
  return reinterpret_cast<Bytef*>(const_cast<std::byte*>(bytes));
}

}  // namespace gneiss::records

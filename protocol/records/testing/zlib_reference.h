// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "protocol/base/shared_bytes.h"
#include "protocol/records/context_pool.h"
#include "protocol/records/gzip_member.h"

namespace gneiss::records::testing {

// What zlib alone makes of one gzip member. Nothing if it is invalid or has over `bytes_max`.
inline std::optional<std::string> InflateByZlib(const std::string& member, std::size_t bytes_max) {
  std::string out(bytes_max, '\0');
  const PooledContext<InflateKind<16 + MAX_WBITS>> stream;
  stream->next_in = Raw(AsBytes(member).data());
  stream->avail_in = static_cast<uInt>(member.size());
  stream->next_out = Raw(AsBytes(out).data());
  stream->avail_out = static_cast<uInt>(out.size());
  if (inflate(stream.get(), Z_FINISH) != Z_STREAM_END) return std::nullopt;
  out.resize(stream->total_out);
  return out;
}

}  // namespace gneiss::records::testing

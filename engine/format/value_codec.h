// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the code behind format.h is made of.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/big_endian.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/records/varint.h"

namespace gneiss::engine::format {

// The version byte in front of each value of the state family, and of placements. Kinds that change
// get a higher one of their own. ON DISK: never renumber.
inline constexpr std::uint8_t kValueVersion = 1;

inline constexpr std::size_t kUuidBytes = 16;

template <class Int>
void Put(std::string& out, Int value) {
  char bytes[sizeof(Int)];
  StoreBigEndian(bytes, value);
  out.append(bytes, sizeof bytes);
}

inline void PutSized(std::string& out, std::string_view bytes) {
  Put(out, static_cast<std::uint32_t>(bytes.size()));
  out += bytes;
}

inline void PutUuid(std::string& out, const Uuid& id) {
  out.append(reinterpret_cast<const char*>(id.bytes.data()), kUuidBytes);
}

inline std::string NewValue(std::size_t size_hint = 24) {
  std::string out;
  out.reserve(size_hint);
  Put(out, kValueVersion);
  return out;
}

// ValueReader takes a value apart from the front. After a read past the end every further read
// gives zero and Finish() tells.
class ValueReader {
 public:
  explicit ValueReader(std::string_view bytes)
      : at_(reinterpret_cast<const std::byte*>(bytes.data())), end_(at_ + bytes.size()) {}

  template <class Int>
  Int Read() {
    Int value = 0;
    if (at_ == nullptr || static_cast<std::size_t>(end_ - at_) < sizeof(Int)) {
      at_ = nullptr;
      return value;
    }
    value = LoadBigEndian<Int>(at_);
    at_ += sizeof(Int);
    return value;
  }

  std::int64_t ReadVarlong() {
    std::int64_t value = 0;
    if (at_ != nullptr) at_ = records::ReadVarlong(at_, end_, value);
    return at_ != nullptr ? value : 0;
  }

  std::string ReadSized() {
    const auto size = Read<std::uint32_t>();
    if (at_ != nullptr && static_cast<std::size_t>(end_ - at_) < size) at_ = nullptr;
    if (at_ == nullptr) return {};
    at_ += size;
    return {reinterpret_cast<const char*>(at_ - size), size};
  }

  Uuid ReadUuid() {
    Uuid id;
    for (std::uint8_t& byte : id.bytes) byte = Read<std::uint8_t>();
    return id;
  }

  // Takes the version byte.
  Result<std::uint8_t> ReadVersion(const char* what, std::uint8_t newest = kValueVersion) {
    const auto version = Read<std::uint8_t>();
    if (at_ == nullptr || version == 0) return Fail(Errc::kCorrupt, std::string(what) + ": empty");
    if (version > newest) {
      return Fail(Errc::kUnsupportedVersion,
                  std::string(what) + ": version " + std::to_string(version));
    }
    return version;
  }

  bool HasMore() const { return at_ != nullptr && at_ != end_; }

  // OK when everything was there and nothing is left.
  Status Finish(const char* what) const {
    if (at_ == nullptr) return Fail(Errc::kCorrupt, std::string(what) + ": cut short");
    if (at_ != end_) return Fail(Errc::kCorrupt, std::string(what) + ": bytes left over");
    return {};
  }

 private:
  const std::byte* at_;  // nullptr after a read past the end
  const std::byte* end_;
};

// Values that are one offset.
inline std::string EncodeOffset(Offset offset) {
  std::string out = NewValue(9);
  Put(out, offset.value());
  return out;
}

inline Result<Offset> DecodeOffset(std::string_view value, const char* what) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion(what));
  const Offset offset(in.Read<std::int64_t>());
  GNEISS_RETURN_IF_ERROR(in.Finish(what));
  return offset;
}

}  // namespace gneiss::engine::format

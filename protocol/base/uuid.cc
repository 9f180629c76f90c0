// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/uuid.h"

#include <sys/random.h>

#include <cerrno>
#include <cstring>

#include <glog/logging.h>

#include "protocol/base/base64.h"

namespace gneiss {
namespace {

constexpr std::size_t kTextLength = 22;  // 128 bits in groups of six, without padding

bool IsReserved(const Uuid& id) {
  for (std::size_t i = 0; i < 15; ++i) {
    if (id.bytes[i] != 0) return false;
  }
  return id.bytes[15] <= 1;
}

}  // namespace

std::string Uuid::ToString() const {
  return Base64Url({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

Uuid Uuid::Random() {
  Uuid id;
  do {
    ssize_t got;
    do {
      got = getrandom(id.bytes.data(), id.bytes.size(), 0);
    } while (got < 0 && errno == EINTR);
    PCHECK(got == static_cast<ssize_t>(id.bytes.size())) << "getrandom";
    id.bytes[6] = static_cast<std::uint8_t>((id.bytes[6] & 0x0f) | 0x40);
    id.bytes[8] = static_cast<std::uint8_t>((id.bytes[8] & 0x3f) | 0x80);
  } while (IsReserved(id) || id.ToString().front() == '-');
  return id;
}

Result<Uuid> Uuid::Parse(std::string_view text) {
  if (text.size() != kTextLength) {
    return Fail(Errc::kInvalidArgument, "an id has 22 characters, not " + std::string(text));
  }
  const std::optional<std::string> decoded = FromBase64Url(text);
  if (!decoded) {
    return Fail(Errc::kInvalidArgument, "an id is base64url, not " + std::string(text));
  }
  Uuid id;
  std::memcpy(id.bytes.data(), decoded->data(), id.bytes.size());
  return id;
}

}  // namespace gneiss

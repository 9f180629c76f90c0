// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the code of the generated messages needs.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/wire/form.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace gneiss::wire {

[[gnu::cold, gnu::noinline]] inline Status NoSuchVersion(std::string_view message,
                                                         std::int16_t version) {
  return gneiss::Fail(Errc::kUnsupportedVersion,
                      std::string(message) + " has no version " + std::to_string(version));
}

// A message for people may quote what a client has sent, and get too long for a string by that: its
// end is cut off then, between two characters.
inline void WriteErrorMessage(Writer& out, Form form, const std::optional<std::string>& value) {
  if (!value || value->size() <= kStringBytesMax) return out.WriteNullableString(form, value);
  std::size_t end = kStringBytesMax;
  while (end > 0 && (static_cast<unsigned char>((*value)[end]) & 0xC0) == 0x80) --end;
  out.WriteString(form, std::string_view(*value).substr(0, end));
}

}  // namespace gneiss::wire

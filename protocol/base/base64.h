// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gneiss {

// Base64 of RFC 4648. The decoders return nullopt for invalid input; none skips whitespace.

std::string Base64(std::string_view bytes);     // standard alphabet, padded
std::string Base64Url(std::string_view bytes);  // URL alphabet, not padded

// Accepts exactly what Base64() returns.
std::optional<std::string> FromBase64(std::string_view text);
// URL alphabet, not padded. Ignores the unused bits of the last character, as Java does.
std::optional<std::string> FromBase64Url(std::string_view text);
// Either alphabet, not padded. The unused bits of the last character must be zero.
std::optional<std::string> FromUnpaddedBase64(std::string_view text);

}  // namespace gneiss

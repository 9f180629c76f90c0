// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/base64.h"

#include <algorithm>
#include <cstddef>

#include <openssl/evp.h>

namespace gneiss {
namespace {

constexpr std::string_view kBase64Alphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

using Base64Coder = int(unsigned char*, const unsigned char*, int);

std::string CodeBase64(Base64Coder coder, std::string_view from, std::size_t size) {
  std::string to(size, '\0');  // the encoder also writes the terminator
  coder(reinterpret_cast<unsigned char*>(to.data()),
        reinterpret_cast<const unsigned char*>(from.data()), static_cast<int>(from.size()));
  return to;
}

std::string WithAlphabet(std::string_view text, std::string_view from, std::string_view to) {
  std::string changed(text);
  for (std::size_t i = 0; i < from.size(); ++i) std::ranges::replace(changed, from[i], to[i]);
  return changed;
}

// OpenSSL would skip whitespace, and take "=" anywhere.
std::optional<std::string> DecodeUnpadded(std::string text) {
  if (text.size() % 4 == 1 || text.find_first_not_of(kBase64Alphabet) != text.npos)
    return std::nullopt;
  const std::size_t size = text.size() * 3 / 4;
  text.resize((text.size() + 3) / 4 * 4, '=');
  std::string bytes = CodeBase64(::EVP_DecodeBlock, text, text.size() / 4 * 3);
  bytes.resize(size);
  return bytes;
}

}  // namespace

std::string Base64(std::string_view bytes) {
  return CodeBase64(::EVP_EncodeBlock, bytes, (bytes.size() + 2) / 3 * 4);
}

std::string Base64Url(std::string_view bytes) {
  const std::string text = Base64(bytes);
  return WithAlphabet(std::string_view(text).substr(0, text.find('=')), "+/", "-_");
}

std::optional<std::string> FromBase64(std::string_view text) {
  const std::optional<std::string> bytes =
      DecodeUnpadded(std::string(text.substr(0, text.find('='))));
  return bytes && Base64(*bytes) == text ? bytes : std::nullopt;
}

std::optional<std::string> FromBase64Url(std::string_view text) {
  if (text.contains('+') || text.contains('/')) return std::nullopt;
  return DecodeUnpadded(WithAlphabet(text, "-_", "+/"));
}

std::optional<std::string> FromUnpaddedBase64(std::string_view text) {
  const std::string standard = WithAlphabet(text, "-_", "+/");
  const std::optional<std::string> bytes = DecodeUnpadded(standard);
  return bytes && Base64(*bytes).starts_with(standard) ? bytes : std::nullopt;
}

}  // namespace gneiss

// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_filter.h"

#include <algorithm>
#include <cstring>
#include <memory>

#include <re2/re2.h>

#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "protocol/base/utf8.h"

namespace gneiss::server::console {
namespace {

// Case folding beyond ASCII can take time in proportion to this, for each byte searched.
constexpr std::size_t kFoldedSearchBytesMax = 256;

// Needs no valid document, so it also serves JSON within a log line.
std::string WithoutJsonEscapes(std::string_view text) {
  constexpr std::string_view kEscapes = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  std::string plain;
  for (std::size_t at = 0; (at = text.find('\\')) != text.npos && at + 1 < text.size();) {
    plain += text.substr(0, at);
    text.remove_prefix(at);
    std::string utf16;
    while (text.starts_with("\\u")) {
      const std::string unit = FromHex(text.substr(2, 4)).value_or("");
      if (unit.size() != 2) break;
      utf16 += unit;
      text.remove_prefix(6);
    }
    if (utf16.empty()) {
      const std::size_t known = kEscapes.find(text[1]);
      plain += known == text.npos ? text.substr(0, 2) : kMeanings.substr(known, 1);
      text.remove_prefix(2);
    }
    AppendUtf16AsUtf8(utf16, std::endian::big, plain);
  }
  return plain.append(text);
}

std::string WithoutColourCodes(std::string text) {
  static const RE2 kColourCode(R"(\x1b\[[\d;]*[mK])");
  RE2::GlobalReplace(&text, kColourCode, "");
  return text;
}

TextSearch SearchIgnoringCase(std::string_view text) {
  const bool is_ascii =
      std::ranges::all_of(text, [](char c) { return static_cast<std::uint8_t>(c) < 0x80; });
  if (!is_ascii && text.size() <= kFoldedSearchBytesMax && IsUtf8(text)) {
    const auto pattern = std::make_shared<RE2>("(?i)" + RE2::QuoteMeta(std::string(text)));
    return [pattern](std::string_view field) {
      return RE2::PartialMatch({field.data(), field.size()}, *pattern);
    };
  }
  return [wanted = LowerCase(text)](std::string_view field) {
    const std::string lower = LowerCase(field);
    // Unlike std::string::find, memmem takes linear time on any input.
    return ::memmem(lower.data(), lower.size(), wanted.data(), wanted.size()) != nullptr;
  };
}

// None if the field is shown as it is stored.
std::optional<std::string> ShownText(std::optional<std::string_view> bytes,
                                     const std::optional<DecodedField>& decoded) {
  if (decoded && decoded->text) return *decoded->text;
  return bytes ? GuessInteger(*bytes) : std::nullopt;
}

bool IsAvro(const std::optional<DecodedField>& field) {
  return field && field->parsed_schema &&
         field->parsed_schema->type() == registry::SchemaType::kAvro;
}

bool HasKey(const records::RecordView& record, const DecodedRecord& decoded, const KeyForms& key) {
  if (record.key && std::ranges::count(key.stored, *record.key) > 0) return true;
  return decoded.key && decoded.key->text &&
         std::ranges::count(key.decoded, *decoded.key->text) > 0;
}

}  // namespace

TextSearch SearchFor(std::string_view text) {
  if (text.empty()) return {};
  return [finds = SearchIgnoringCase(text)](std::string_view field) {
    if (finds(field)) return true;
    if (field.contains("\x1b[") && finds(WithoutColourCodes(std::string(field)))) return true;
    if (!field.contains('\\') || !field.contains('"')) return false;
    const std::string plain = WithoutJsonEscapes(field);
    // An envelope has JSON within a JSON string.
    return finds(plain) || (field.contains("\\\"") && finds(WithoutJsonEscapes(plain)));
  };
}

bool RecordFilter::Matches(const records::RecordView& record, const DecodedRecord& decoded,
                           const std::function<bool()>& is_late) const {
  if (key && !HasKey(record, decoded, *key)) return false;
  using Field = std::optional<std::string_view>;
  const auto shown_key = ShownText(record.key, decoded.key);
  const auto shown_value = ShownText(record.value, decoded.value);
  const auto is_in = [&](Field field) { return field && contains(*field); };
  const auto is_in_header = [&](const records::HeaderView& header) {
    return is_in(header.key) || is_in(header.value) || is_in(ShownText(header.value, {}));
  };
  const bool has_text = !contains || is_in(record.key) || is_in(record.value) || is_in(shown_key) ||
                        is_in(shown_value) ||
                        std::any_of(record.headers.begin(), record.headers.end(), is_in_header);
  return has_text &&
         where.Matches({shown_key ? Field(shown_key) : record.key, IsAvro(decoded.key)},
                       {shown_value ? Field(shown_value) : record.value, IsAvro(decoded.value)},
                       is_late);
}

}  // namespace gneiss::server::console

// SPDX-License-Identifier: Apache-2.0
#include "protocol/records/event_headers.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <ranges>
#include <string>

namespace gneiss::records {
namespace {

std::unexpected<Error> BadHeader(std::string_view name, const char* problem) {
  return Fail(Errc::kInvalidArgument, "the header " + std::string(name) + " " + problem);
}

Result<std::optional<std::string_view>> OnlyHeader(const HeaderRange& headers,
                                                   std::string_view name) {
  std::optional<std::string_view> found;
  for (const HeaderView& header : headers) {
    if (header.key != name) continue;
    if (found) return BadHeader(name, "is repeated");
    if (!header.value) return BadHeader(name, "is null");
    found = header.value;
  }
  return found;
}

std::optional<std::int64_t> ParseDigits(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end() || text.starts_with('-')) return std::nullopt;
  return number;
}

bool IsLetterOrDigit(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

char Lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

}  // namespace

Result<std::optional<Offset>> ExpectedOffsetOf(const HeaderRange& headers) {
  GNEISS_ASSIGN_OR_RETURN(const auto text, OnlyHeader(headers, kExpectedOffsetHeader));
  if (!text) return std::nullopt;
  if (*text == "-1") return kNoOffset;
  if (const auto number = ParseDigits(*text)) return Offset(*number);
  return BadHeader(kExpectedOffsetHeader, "must be an offset or -1, as decimal text");
}

Result<std::optional<TimestampMs>> DeliverAtOf(const HeaderRange& headers) {
  constexpr std::size_t kDigits = 13;  // which tells milliseconds from seconds and microseconds
  GNEISS_ASSIGN_OR_RETURN(const auto text, OnlyHeader(headers, kDeliverAtHeader));
  if (!text) return std::nullopt;
  if (const auto number = ParseDigits(*text); number && text->size() == kDigits) return number;
  return BadHeader(kDeliverAtHeader, "must be epoch milliseconds, as 13 decimal digits");
}

Result<std::optional<std::string_view>> DeliverKeyOf(const HeaderRange& headers) {
  return OnlyHeader(headers, kDeliverKeyHeader);
}

std::optional<std::string_view> MisspeltHeader(std::string_view name) {
  if (name == kExpectedOffsetHeader || name == kDeliverAtHeader) return std::nullopt;  // the usual
  for (const std::string_view own :
       {kExpectedOffsetHeader, kDeliverAtHeader, kDeliverKeyHeader, kDelaySourceHeader}) {
    if (name != own && std::ranges::equal(name | std::views::filter(IsLetterOrDigit),
                                          own | std::views::filter(IsLetterOrDigit), {}, Lower))
      return own;
  }
  return std::nullopt;
}

bool LooksLikeOwnHeader(std::string_view name) {
  const std::string_view word = kOwnHeaderPrefix.substr(0, kOwnHeaderPrefix.size() - 1);
  return name.size() > word.size() && !IsLetterOrDigit(name[word.size()]) &&
         std::ranges::equal(name.substr(0, word.size()), word, {}, Lower);
}

bool IsEventHeader(std::string_view name) {
  if (name.starts_with(kOwnHeaderPrefix)) return name != kDelaySourceHeader;
  return LooksLikeOwnHeader(name) && MisspeltHeader(name).has_value();
}

}  // namespace gneiss::records

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "protocol/records/record_iterator.h"

namespace gneiss::records {

// The record headers of docs/events.md.
inline constexpr std::string_view kOwnHeaderPrefix = "gneiss.";
inline constexpr std::string_view kExpectedOffsetHeader = "gneiss.expected.offset";
inline constexpr std::string_view kDeliverAtHeader = "gneiss.deliver.at";
inline constexpr std::string_view kDeliverKeyHeader = "gneiss.deliver.key";
inline constexpr std::string_view kDelaySourceHeader = "gneiss.delay.source";

// Each returns nullopt without the header. The detail of an error is for the producer, and has none
// of its bytes.
Result<std::optional<Offset>> ExpectedOffsetOf(const HeaderRange& headers);
Result<std::optional<TimestampMs>> DeliverAtOf(const HeaderRange& headers);
Result<std::optional<std::string_view>> DeliverKeyOf(const HeaderRange& headers);

// The header above that `name` is meant to be: it differs, but only in case, blanks or separators.
std::optional<std::string_view> MisspeltHeader(std::string_view name);
// Whether it begins with "gneiss" and a separator, in any case.
bool LooksLikeOwnHeader(std::string_view name);
// Whether only a conditional or delay topic could act on it. A delivered timer has no such header.
bool IsEventHeader(std::string_view name);

}  // namespace gneiss::records

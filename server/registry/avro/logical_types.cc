// SPDX-License-Identifier: Apache-2.0
#include "server/registry/avro/logical_types.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <utility>

#include "protocol/base/hex.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/varint.h"
#include "server/registry/avro/values.h"
#include "server/registry/schema/decimal.h"
#include "server/registry/schema/iso_time.h"

namespace gneiss::registry::avro {
namespace {

using Family = LogicalType::Family;
using DurationParts = std::array<std::uint32_t, 3>;  // little-endian

constexpr std::array<std::string_view, 3> kDurationKeys = {"months", "days", "milliseconds"};
constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::string_view kUuidExample = "123e4567-e89b-12d3-a456-426614174000";
constexpr std::string_view kUtcExample = "2026-01-31T10:00:00.250Z";
constexpr std::string_view kLocalExample = "2026-01-31T10:00:00.250";

constexpr LogicalType kLogicalTypes[] = {
    {"decimal", Family::kDecimal, Kind::kBytes},
    {"decimal", Family::kDecimal, Kind::kFixed},
    {"big-decimal", Family::kBigDecimal, Kind::kBytes, "19.90"},
    {"uuid", Family::kUuid, Kind::kString, kUuidExample},
    {"uuid", Family::kUuid, Kind::kFixed, kUuidExample},
    {"duration", Family::kDuration, Kind::kFixed, R"({"months": 1, "days": 2, "milliseconds": 3})"},
    {"date", Family::kDate, Kind::kInt, "2026-01-31"},
    {"time-millis", Family::kTime, Kind::kInt, "10:00:00.250", 1000},
    {"time-micros", Family::kTime, Kind::kLong, "10:00:00.250", 1'000'000},
    {"timestamp-millis", Family::kTimestamp, Kind::kLong, kUtcExample, 1000},
    {"timestamp-micros", Family::kTimestamp, Kind::kLong, kUtcExample, 1'000'000},
    {"timestamp-nanos", Family::kTimestamp, Kind::kLong, kUtcExample, kNanosPerSecond},
    {"local-timestamp-millis", Family::kLocalTimestamp, Kind::kLong, kLocalExample, 1000},
    {"local-timestamp-micros", Family::kLocalTimestamp, Kind::kLong, kLocalExample, 1'000'000},
    {"local-timestamp-nanos", Family::kLocalTimestamp, Kind::kLong, kLocalExample, kNanosPerSecond},
};

// 0 if it is absent, -1 if it is not an int.
std::int64_t IntProperty(const Type& type, std::string_view key) {
  const Json* value = type.properties.Find(key);
  return value == nullptr ? 0 : JsonToInteger(*value, Kind::kInt).value_or(-1);
}

bool FitsFixed(const LogicalType& logical, std::size_t size) {
  if (logical.family == Family::kUuid) return size == sizeof(Uuid::bytes);
  if (logical.family == Family::kDuration) return size == sizeof(DurationParts);
  return static_cast<double>(logical.precision) <=
         std::log10(2.0) * (8 * static_cast<double>(size) - 1);
}

// The unscaled value as Avro's bytes, then the scale as an int.
std::optional<Decimal> ReadBigDecimal(std::string_view bytes) {
  const std::byte* const begin = AsBytes(bytes).data();
  const std::byte* const end = begin + bytes.size();
  std::int64_t size = 0;
  std::int64_t scale = 0;
  const std::byte* const digits = records::ReadVarlong(begin, end, size);
  if (digits == nullptr || size < 0 || size > end - digits) return std::nullopt;
  if (records::ReadVarlong(digits + size, end, scale) != end) return std::nullopt;
  return Decimal::FromBytes(
      bytes.substr(static_cast<std::size_t>(digits - begin), static_cast<std::size_t>(size)),
      scale);
}

Json DecimalToJson(const LogicalType& logical, std::string_view bytes) {
  const bool is_big = logical.family == Family::kBigDecimal;
  const auto number = is_big ? ReadBigDecimal(bytes) : Decimal::FromBytes(bytes, logical.scale);
  if (number && (is_big || std::ssize(number->digits) <= logical.precision))
    return Json::Number(number->Text());
  Json invalid = Json::Object();
  if (number) invalid.Set("value", Json::Number(number->Text()));
  return invalid.Set("hex", Json::String(ToHex(bytes)));
}

std::optional<std::string> DecimalBytes(const LogicalType& logical, std::size_t size,
                                        const Json& value) {
  if (const Json* hex = value.Find("hex")) {
    auto bytes = hex->is_string() ? FromHex(hex->text()) : std::nullopt;
    if (!bytes || value.members().size() == 1) return bytes;
    return WriteJson(DecimalToJson(logical, *bytes)) == WriteJson(value) ? bytes : std::nullopt;
  }
  const bool is_big = logical.family == Family::kBigDecimal;
  std::optional<Decimal> number = Decimal::Parse(value.text());
  if (number) number = number->WithScale(is_big ? -number->exponent : logical.scale);
  if (!number || std::cmp_greater(size, kDecimalDigitsMax)) return std::nullopt;
  if (!is_big && std::ssize(number->digits) > logical.precision) return std::nullopt;
  std::string unscaled = number->Bytes(size);
  if (!is_big) return unscaled;
  std::string bytes;
  records::AppendVarint(bytes, std::ssize(unscaled));
  bytes += unscaled;
  records::AppendVarint(bytes, -number->exponent);
  return bytes;
}

std::optional<std::string> DurationBytes(const Json& value) {
  if (!value.is_object()) return std::nullopt;
  DurationParts parts{};
  for (const JsonMember& member : value.members()) {
    const auto key = std::ranges::find(kDurationKeys, member.key);
    const std::int64_t number = member.value.AsInt64().value_or(-1);
    if (key == kDurationKeys.end() || !std::in_range<std::uint32_t>(number)) return std::nullopt;
    parts[static_cast<std::size_t>(key - kDurationKeys.begin())] =
        static_cast<std::uint32_t>(number);
  }
  return std::string(reinterpret_cast<const char*>(parts.data()), sizeof(parts));
}

}  // namespace

std::optional<LogicalType> FindLogicalType(const Type& type) {
  const Json* name = type.properties.Find("logicalType");
  if (name == nullptr) return std::nullopt;
  for (LogicalType logical : kLogicalTypes) {
    if (logical.name != name->text() || logical.kind != type.kind) continue;
    if (logical.family == Family::kDecimal) {
      logical.precision = IntProperty(type, "precision");
      logical.scale = IntProperty(type, "scale");
      if (logical.precision <= 0 || logical.scale < 0 || logical.scale > logical.precision) break;
    }
    if (type.kind != Kind::kFixed || FitsFixed(logical, type.size)) return logical;
  }
  return std::nullopt;
}

std::string DescribeLogicalType(const LogicalType& logical) {
  if (logical.family != Family::kDecimal)
    return "a " + std::string(logical.name) + " such as " + std::string(logical.example);
  return "a decimal with at most " + std::to_string(logical.precision - logical.scale) +
         " digits before the point and " + std::to_string(logical.scale) + " after it";
}

Json LogicalIntegerToJson(const LogicalType& logical, std::int64_t value) {
  const std::int64_t units = logical.units_per_second;
  IsoTime time{value / units, value % units * (kNanosPerSecond / units)};
  if (time.nanos < 0) time = {time.seconds - 1, time.nanos + kNanosPerSecond};
  if (logical.family == Family::kDate) time.seconds *= kSecondsPerDay;
  const std::optional<std::string> text = time.Text();
  if (!text) return Json::Integer(value);
  if (logical.family == Family::kDate) return Json::String(text->substr(0, text->find('T')));
  if (logical.family == Family::kTimestamp) return Json::String(*text + "Z");
  if (logical.family == Family::kLocalTimestamp) return Json::String(*text);
  if (value < 0 || time.seconds >= kSecondsPerDay) return Json::Integer(value);
  return Json::String(text->substr(text->find('T') + 1));
}

std::optional<std::int64_t> ParseLogicalInteger(const LogicalType& logical,
                                                const std::string& text) {
  const auto time = IsoTime::Parse(logical.family == Family::kTime ? "1970-01-01T" + text : text);
  const std::int64_t units = logical.units_per_second;
  const std::int64_t nanos_per_unit = kNanosPerSecond / units;
  if (!time || time->is_truncated || time->nanos % nanos_per_unit != 0) return std::nullopt;
  if (time->has_zone && logical.family != Family::kTimestamp) return std::nullopt;
  if (logical.family == Family::kDate) {
    if (time->seconds % kSecondsPerDay != 0) return std::nullopt;
    return time->seconds / kSecondsPerDay;
  }
  const __int128_t value = __int128_t{time->seconds} * units + time->nanos / nanos_per_unit;
  if (value < INT64_MIN || value > INT64_MAX) return std::nullopt;
  return static_cast<std::int64_t>(value);
}

Json LogicalBytesToJson(const LogicalType& logical, std::string_view bytes) {
  if (logical.family == Family::kUuid) {
    Uuid id;
    std::memcpy(id.bytes.data(), bytes.data(), id.bytes.size());
    return Json::String(JavaUuidText(id));
  }
  if (logical.family != Family::kDuration) return DecimalToJson(logical, bytes);
  DurationParts parts{};
  std::memcpy(parts.data(), bytes.data(), sizeof(parts));
  Json duration = Json::Object();
  for (std::size_t i = 0; i < parts.size(); ++i)
    duration.Set(kDurationKeys[i], Json::Integer(parts[i]));
  return duration;
}

std::optional<std::string> ParseLogicalBytes(const LogicalType& logical, std::size_t size,
                                             const Json& value) {
  if (logical.family == Family::kDuration) return DurationBytes(value);
  if (logical.family != Family::kUuid) return DecimalBytes(logical, size, value);
  std::string digits = value.text();
  std::erase(digits, '-');
  return digits.size() == 2 * size ? FromHex(digits) : std::nullopt;
}

std::size_t LogicalBytesSteps(std::size_t size) {
  return std::cmp_greater(size, kDecimalDigitsMax) ? size / 16 : size * size / 32;
}

}  // namespace gneiss::registry::avro

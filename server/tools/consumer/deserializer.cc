// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/deserializer.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstdlib>

#include "protocol/base/big_endian.h"
#include "protocol/base/utf8.h"
#include "server/tools/consumer/list_deserializer.h"
#include "server/tools/failure.h"
#include "server/tools/text.h"

namespace gneiss::tools::consumer {
namespace {

Failure SerializationFailure(std::string message) {
  return KafkaError("SerializationException", std::move(message));
}

template <class Int>
Int ReadNumber(std::string_view bytes, const std::string& type) {
  if (bytes.size() != sizeof(Int)) {
    throw SerializationFailure("Size of data received by " + type + "Deserializer is not " +
                               std::to_string(sizeof(Int)));
  }
  return LoadBigEndian<Int>(bytes.data());
}

template <class Int>
Deserializer IntegerDeserializer(std::string type) {
  return [name = std::move(type)](std::string_view bytes, std::string& out) {
    out += std::to_string(ReadNumber<Int>(bytes, name));
  };
}

// Float.toString() has fewer digits than the same number as a double.
void AppendFloat(std::string_view bytes, std::string& out) {
  std::array<char, 32> shortest{};
  std::to_chars(shortest.data(), &shortest.back(),
                std::bit_cast<float>(ReadNumber<std::uint32_t>(bytes, "Float")),
                std::chars_format::scientific);
  out += JavaDouble(std::strtod(shortest.data(), nullptr));
}

void AppendDouble(std::string_view bytes, std::string& out) {
  out += JavaDouble(std::bit_cast<double>(ReadNumber<std::uint64_t>(bytes, "Double")));
}

void AppendBoolean(std::string_view bytes, std::string& out) {
  const auto byte = ReadNumber<std::int8_t>(bytes, "Boolean");
  if (byte != 0 && byte != 1)
    throw SerializationFailure("Unexpected byte received by BooleanDeserializer: " +
                               std::to_string(byte));
  out += byte == 1 ? "true" : "false";
}

void AppendRaw(std::string_view bytes, std::string& out) { out += bytes; }

void AppendEscaped(std::string_view bytes, std::string& out) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c >= ' ' && c <= '~' && c != '\\') {
      out += c;
    } else {
      out += {'\\', 'x', kDigits[byte / 16U], kDigits[byte % 16U]};
    }
  }
}

void AppendUuid(std::string_view bytes, std::string& out) {
  constexpr std::array<std::size_t, 5> kWidths{8, 4, 4, 4, 12};
  const std::string text = LowerCase(bytes);
  const std::vector<std::string_view> groups = Split(text, '-');
  const auto fits = [](std::string_view group, std::size_t width) {
    return !group.empty() && group.size() <= width &&
           group.find_first_not_of("0123456789abcdef") == group.npos;
  };
  if (!std::ranges::equal(groups, kWidths, fits))
    throw SerializationFailure("Error parsing data into UUID");
  for (std::size_t i = 0; i < groups.size(); ++i) {
    out.append(i == 0 ? "" : "-").append(kWidths[i] - groups[i].size(), '0').append(groups[i]);
  }
}

void RejectAnyBytes(std::string_view /*bytes*/, std::string& /*out*/) {
  throw IllegalArgument("Data should be null for a VoidDeserializer.");
}

void AppendUtf8Text(std::string_view bytes, std::string& out) { out += ReplaceInvalidUtf8(bytes); }

template <char32_t CodeMax>
void AppendSingleByteText(std::string_view bytes, std::string& out) {
  for (const char c : bytes) {
    const char32_t code = static_cast<unsigned char>(c);
    AppendUtf8(code <= CodeMax ? code : U'\ufffd', out);
  }
}

template <std::endian Order>
void AppendUtf16Text(std::string_view bytes, std::string& out) {
  AppendUtf16AsUtf8(bytes, Order, out);
}

void AppendUtf16TextWithMark(std::string_view bytes, std::string& out) {
  if (bytes.starts_with("\xff\xfe"))
    return AppendUtf16Text<std::endian::little>(bytes.substr(2), out);
  AppendUtf16Text<std::endian::big>(bytes.substr(bytes.starts_with("\xfe\xff") ? 2 : 0), out);
}

Deserializer StringDeserializer(const Properties& properties, const std::string& part) {
  const std::string prefix = part + ".deserializer.";
  std::string encoding = LowerCase(
      ValueOf(properties, prefix + (part == "key" ? "key" : "value") + ".deserializer.encoding",
              ValueOf(properties, prefix + "deserializer.encoding", "UTF-8")));
  std::erase_if(encoding, [](char c) { return c == '-' || c == '_'; });
  if (encoding == "utf8") return AppendUtf8Text;
  if (encoding == "iso88591" || encoding == "latin1") return AppendSingleByteText<0xff>;
  if (encoding == "usascii" || encoding == "ascii") return AppendSingleByteText<0x7f>;
  if (encoding == "utf16") return AppendUtf16TextWithMark;
  if (encoding == "utf16be") return AppendUtf16Text<std::endian::big>;
  if (encoding == "utf16le") return AppendUtf16Text<std::endian::little>;
  return nullptr;
}

Deserializer ScalarDeserializer(std::string_view simple_name, const Properties& properties,
                                const std::string& part) {
  const std::pair<std::string_view, Deserializer> built_in[] = {
      {"", AppendRaw},
      {"BooleanDeserializer", AppendBoolean},
      {"ByteArrayDeserializer", AppendRaw},
      {"ByteBufferDeserializer", AppendRaw},
      {"BytesDeserializer", AppendEscaped},
      {"DoubleDeserializer", AppendDouble},
      {"FloatDeserializer", AppendFloat},
      {"IntegerDeserializer", IntegerDeserializer<std::int32_t>("Integer")},
      {"LongDeserializer", IntegerDeserializer<std::int64_t>("Long")},
      {"ShortDeserializer", IntegerDeserializer<std::int16_t>("Short")},
      {"StringDeserializer", StringDeserializer(properties, part)},
      {"UUIDDeserializer", AppendUuid},
      {"VoidDeserializer", RejectAnyBytes},
  };
  for (const auto& [name, deserializer] : built_in) {
    if (name == simple_name) return deserializer;
  }
  return nullptr;
}

// The inner serde is a class such as org.apache.kafka.common.serialization.Serdes$LongSerde.
Deserializer ListDeserializer(const Properties& properties, const std::string& part) {
  constexpr std::string_view kSuffix = "Serde";
  const std::string prefix =
      part + ".deserializer.default.list." + (part == "key" ? "key" : "value") + ".serde.";
  std::string type = ValueOf(properties, prefix + "inner");
  if (!properties.contains(prefix + "type") || !type.ends_with(kSuffix)) return nullptr;
  type.resize(type.size() - kSuffix.size());
  type.erase(0, type.rfind('$') + 1);
  Deserializer element = ScalarDeserializer(type + "Deserializer", properties, part);
  return element ? MakeListDeserializer(type, std::move(element)) : nullptr;
}

}  // namespace

std::string_view SimpleClassName(std::string_view java_class) {
  return java_class.substr(java_class.rfind('.') + 1);
}

Deserializer MakeDeserializer(const Properties& properties, const std::string& part) {
  const std::string java_class = ValueOf(properties, part + ".deserializer");
  const std::string_view name = SimpleClassName(java_class);
  Deserializer found = name == "ListDeserializer" ? ListDeserializer(properties, part)
                                                  : ScalarDeserializer(name, properties, part);
  if (found) return found;
  Log(LogLevel::kError, "Unable to instantiate a deserializer from " + java_class,
      "org.apache.kafka.tools.consumer.DefaultMessageFormatter");
  return AppendRaw;
}

}  // namespace gneiss::tools::consumer

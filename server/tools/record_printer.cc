// SPDX-License-Identifier: Apache-2.0
#include "server/tools/record_printer.h"

#include <array>
#include <bit>
#include <cstdint>
#include <iterator>

#include "protocol/base/big_endian.h"
#include "server/tools/failure.h"
#include "server/tools/properties.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

bool IsTrue(const Properties& properties, const std::string& name, bool otherwise) {
  const auto found = properties.find(name);
  return found == properties.end() ? otherwise : LowerCase(TrimWhitespace(found->second)) == "true";
}

template <class Int>
Int Read(const void* data, std::size_t size, std::string_view type) {
  if (size != sizeof(Int)) {
    throw KafkaError("SerializationException", "Size of data received by " + std::string(type) +
                                                   "Deserializer is not " +
                                                   std::to_string(sizeof(Int)));
  }
  return LoadBigEndian<Int>(static_cast<const std::byte*>(data));
}

// Float.toString(), which has fewer digits than the same number as a double.
std::string JavaFloat(float number) {
  std::array<char, 32> buffer{};
  std::snprintf(buffer.data(), buffer.size(), "%.9g", static_cast<double>(number));
  for (int digits = 1; digits < 9; ++digits) {
    std::array<char, 32> shorter{};
    std::snprintf(shorter.data(), shorter.size(), "%.*g", digits, static_cast<double>(number));
    if (std::strtof(shorter.data(), nullptr) == number) {
      buffer = shorter;
      break;
    }
  }
  return JavaDouble(std::strtod(buffer.data(), nullptr));
}

}  // namespace

RecordPrinter::Type RecordPrinter::TypeOf(const Properties& properties, const std::string& name) {
  const std::string java_class = ValueOf(properties, name);
  if (java_class.empty()) return Type::kBytes;
  constexpr std::pair<std::string_view, Type> kTypes[] = {
      {"StringDeserializer", Type::kBytes},    {"ByteArrayDeserializer", Type::kBytes},
      {"BytesDeserializer", Type::kBytes},     {"ByteBufferDeserializer", Type::kBytes},
      {"ShortDeserializer", Type::kShort},     {"IntegerDeserializer", Type::kInteger},
      {"LongDeserializer", Type::kLong},       {"FloatDeserializer", Type::kFloat},
      {"DoubleDeserializer", Type::kDouble},   {"UUIDDeserializer", Type::kBytes},
      {"BooleanDeserializer", Type::kBoolean},
  };
  const std::string_view short_name =
      std::string_view(java_class).substr(java_class.rfind('.') + 1);
  for (const auto& [known, type] : kTypes) {
    if (known == short_name) return type;
  }
  Log(LogLevel::kError, "Unable to instantiate a deserializer from " + java_class,
      "org.apache.kafka.tools.consumer.DefaultMessageFormatter");
  return Type::kBytes;
}

RecordPrinter::RecordPrinter(const Properties& properties)
    : timestamp_(IsTrue(properties, "print.timestamp", false)),
      partition_(IsTrue(properties, "print.partition", false)),
      offset_(IsTrue(properties, "print.offset", false)),
      delivery_(IsTrue(properties, "print.delivery", false)),
      epoch_(IsTrue(properties, "print.epoch", false)),
      headers_(IsTrue(properties, "print.headers", false)),
      key_(IsTrue(properties, "print.key", false)),
      value_(IsTrue(properties, "print.value", true)),
      separator_(ValueOf(properties, "key.separator", "\t")),
      line_separator_(ValueOf(properties, "line.separator", "\n")),
      headers_separator_(ValueOf(properties, "headers.separator", ",")),
      null_literal_(ValueOf(properties, "null.literal", "null")),
      key_type_(TypeOf(properties, "key.deserializer")),
      value_type_(TypeOf(properties, "value.deserializer")),
      headers_type_(TypeOf(properties, "headers.deserializer")) {}

void RecordPrinter::AddTimestamp(const rd_kafka_message_t& message, std::string& out) const {
  rd_kafka_timestamp_type_t type = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
  const std::int64_t time = rd_kafka_message_timestamp(&message, &type);
  if (type == RD_KAFKA_TIMESTAMP_NOT_AVAILABLE) {
    out += "NO_TIMESTAMP";
    return;
  }
  out += type == RD_KAFKA_TIMESTAMP_CREATE_TIME ? "CreateTime:" : "LogAppendTime:";
  out += std::to_string(time);
}

void RecordPrinter::AddHeaders(const rd_kafka_message_t& message, std::string& out) const {
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR ||
      rd_kafka_header_cnt(headers) == 0) {
    out += "NO_HEADERS";
    return;
  }
  const char* name = nullptr;
  const void* data = nullptr;
  std::size_t size = 0;
  for (std::size_t i = 0;
       rd_kafka_header_get_all(headers, i, &name, &data, &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
       ++i) {
    if (i > 0) out += headers_separator_;
    out += std::string(name) + ":";
    AddValue(headers_type_, data, size, out);
  }
}

void RecordPrinter::AddValue(Type type, const void* data, std::size_t size,
                             std::string& out) const {
  if (data == nullptr) {
    out += null_literal_;
    return;
  }
  switch (type) {
    case Type::kBytes:
      out.append(static_cast<const char*>(data), size);
      return;
    case Type::kShort:
      out += std::to_string(Read<std::int16_t>(data, size, "Short"));
      return;
    case Type::kInteger:
      out += std::to_string(Read<std::int32_t>(data, size, "Integer"));
      return;
    case Type::kLong:
      out += std::to_string(Read<std::int64_t>(data, size, "Long"));
      return;
    case Type::kFloat:
      out += JavaFloat(std::bit_cast<float>(Read<std::uint32_t>(data, size, "Float")));
      return;
    case Type::kDouble:
      out += JavaDouble(std::bit_cast<double>(Read<std::uint64_t>(data, size, "Double")));
      return;
    case Type::kBoolean:
      out += Read<std::uint8_t>(data, size, "Boolean") != 0 ? "true" : "false";
      return;
  }
}

std::string RecordPrinter::Print(const rd_kafka_message_t& message) const {
  std::string out;
  bool more = false;  // something stands before what comes next
  const auto column = [&](bool wanted) {
    if (wanted && more) out += separator_;
    more = more || wanted;
    return wanted;
  };
  if (column(timestamp_)) AddTimestamp(message, out);
  if (column(partition_)) out += "Partition:" + std::to_string(message.partition);
  if (column(offset_)) out += "Offset:" + std::to_string(message.offset);
  if (column(delivery_)) out += "Delivery:NOT_PRESENT";
  if (column(epoch_)) out += "Epoch:NOT_PRESENT";
  if (column(headers_)) AddHeaders(message, out);
  if (column(key_)) AddValue(key_type_, message.key, message.key_len, out);
  if (column(value_)) AddValue(value_type_, message.payload, message.len, out);
  if (more) out += line_separator_;
  return out;
}

}  // namespace gneiss::tools

// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/list_deserializer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/wire/reader.h"
#include "server/tools/failure.h"

namespace gneiss::tools::consumer {
namespace {

// The first byte of a list. With constant sizes, the indexes of the nulls precede the elements;
// with variable sizes, each element starts with its size.
constexpr std::int8_t kConstantSizeList = 0;
constexpr std::int8_t kVariableSizeList = 1;
constexpr std::int32_t kNullElementSize = -1;

// 0 if the size varies.
std::int32_t ConstantSizeOf(std::string_view type) {
  if (type == "Short") return 2;
  if (type == "Integer" || type == "Float") return 4;
  if (type == "Long" || type == "Double") return 8;
  return type == "UUID" ? 36 : 0;
}

std::string ListText(wire::Reader& in, const Deserializer& element, std::int32_t constant_size) {
  const std::int8_t strategy = in.ReadInt8();
  std::vector<std::uint32_t> nulls;
  if (strategy == kConstantSizeList && constant_size > 0) {
    in.ReadArray(wire::Form::kClassic, sizeof(std::uint32_t), nulls,
                 [&in](std::uint32_t& index) { index = in.ReadUint32(); });
    std::ranges::sort(nulls);
  } else if (strategy != kVariableSizeList) {
    in.Fail("invalid serialization strategy");
  }
  std::string text;
  const std::uint32_t count = in.ReadUint32();
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) {
    if (i > 0) text += ", ";
    const std::int32_t size = strategy == kVariableSizeList ? in.ReadInt32() : constant_size;
    if (size == kNullElementSize || std::ranges::binary_search(nulls, i)) {
      text += "null";
    } else if (const auto bytes = in.ReadRaw(static_cast<std::uint32_t>(size)); in.ok()) {
      element(AsText(bytes), text);
    }
  }
  if (in.ok()) return "[" + text + "]";
  throw KafkaError("SerializationException", "Invalid list: " + in.status().error().detail);
}

}  // namespace

Deserializer MakeListDeserializer(std::string_view element_type, Deserializer element) {
  return [inner = std::move(element), size = ConstantSizeOf(element_type)](std::string_view bytes,
                                                                           std::string& out) {
    wire::Reader in(AsBytes(bytes));
    out += ListText(in, inner, size);
  };
}

}  // namespace gneiss::tools::consumer

// SPDX-License-Identifier: Apache-2.0
#include <bit>
#include <cstring>
#include <utility>

#include "protocol/base/shared_bytes.h"
#include "protocol/base/utf8.h"
#include "protocol/records/varint.h"
#include "server/registry/avro/logical_types.h"
#include "server/registry/avro/payload.h"
#include "server/registry/avro/values.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::avro {
namespace {

// Keeps the first problem. After it, reads return zeros and nothing more is decoded.
class Decoder {
 public:
  explicit Decoder(std::string_view payload) : rest_(payload) {}

  Result<std::string> Run(const Type& type) {
    if (type.kind == Kind::kBytes) {
      AppendBytes(type, Take(rest_.size()));
    } else {
      Decode(type);
    }
    if (Ok() && !rest_.empty()) Reject("has bytes after the value");
    if (!Ok()) return Fail(Errc::kMalformed, "the Avro payload " + std::string(problem_));
    return std::move(out_);
  }

 private:
  static constexpr std::string_view kTooLarge = "is too large or too deeply nested to decode";

  void Reject(std::string_view problem) {
    if (problem_.empty()) problem_ = problem;
    rest_ = {};
  }

  bool Ok() {
    if (budget_.exceeded() || out_.size() > kDecodedBytesMax) Reject(kTooLarge);
    return problem_.empty();
  }

  std::string_view Take(std::size_t size) {
    if (size > rest_.size()) Reject("is truncated");
    if (size > kDecodedBytesMax) Reject(kTooLarge);
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::int64_t ReadLong() {
    const auto bytes = AsBytes(rest_);
    std::int64_t value = 0;
    const std::byte* next = records::ReadVarlong(bytes.data(), bytes.data() + bytes.size(), value);
    if (next == nullptr) {
      Reject("has a truncated or overlong integer");
      return 0;
    }
    rest_.remove_prefix(static_cast<std::size_t>(next - bytes.data()));
    return value;
  }

  // A negative number becomes larger than any valid size or index.
  std::size_t ReadSize() { return static_cast<std::size_t>(ReadLong()); }

  template <class Number>
  Number ReadFixedWidth() {
    static_assert(std::endian::native == std::endian::little);
    Number number = 0;
    const std::string_view bytes = Take(sizeof(number));
    if (!bytes.empty()) std::memcpy(&number, bytes.data(), sizeof(number));
    return number;
  }

  void AppendBytes(const Type& type, std::string_view bytes) {
    if (type.logical) {
      budget_.Spend(LogicalBytesSteps(bytes.size()));
      if (Ok()) AppendJson(LogicalBytesToJson(*type.logical, bytes), out_);
      return;
    }
    std::string text;
    for (const char byte : bytes) AppendUtf8(static_cast<unsigned char>(byte), text);
    AppendJsonString(text, out_);
  }

  void AppendMember(std::string_view key, const Type& type) {
    if (out_.back() != '{') out_ += ',';
    AppendJsonString(key, out_);
    out_ += ':';
    Decode(type);
  }

  void Decode(const Type& type) {
    const WorkBudget::Level level(budget_);
    if (!Ok()) return;
    switch (type.kind) {
      case Kind::kNull:
        out_ += "null";
        return;
      case Kind::kBoolean:
        return DecodeBoolean();
      case Kind::kInt:
      case Kind::kLong:
        return DecodeInteger(type);
      case Kind::kFloat:
        return AppendJson(FloatToJson(ReadFixedWidth<float>()), out_);
      case Kind::kDouble:
        return AppendJson(DoubleToJson(ReadFixedWidth<double>()), out_);
      case Kind::kBytes:
        return AppendBytes(type, Take(ReadSize()));
      case Kind::kString:
        return AppendJsonString(Take(ReadSize()), out_);
      case Kind::kFixed:
        return AppendBytes(type, Take(type.size));
      case Kind::kArray:
      case Kind::kMap:
        return DecodeBlocks(type);
      case Kind::kUnion:
        return DecodeUnion(type);
      case Kind::kRecord:
        return DecodeRecord(type);
      case Kind::kEnum:
        return DecodeEnum(type);
    }
  }

  void DecodeBoolean() {
    const auto byte = ReadFixedWidth<std::uint8_t>();
    if (byte > 1) Reject("has a boolean that is neither 0 nor 1");
    out_ += byte == 1 ? "true" : "false";
  }

  void DecodeInteger(const Type& type) {
    const std::int64_t value = ReadLong();
    if (type.kind == Kind::kInt && !std::in_range<std::int32_t>(value))
      return Reject("has an int out of range");
    if (type.logical) return AppendJson(LogicalIntegerToJson(*type.logical, value), out_);
    out_ += std::to_string(value);
  }

  std::size_t ReadBlockCount() {
    const std::int64_t count = ReadLong();
    auto items = static_cast<std::size_t>(count);
    if (count < 0) {
      items = 0 - items;
      ReadLong();  // the block's size in bytes
    }
    if (items > kStepsMax) Reject(kTooLarge);
    return items;
  }

  void DecodeBlocks(const Type& type) {
    const bool is_map = type.kind == Kind::kMap;
    out_ += is_map ? '{' : '[';
    while (std::size_t count = ReadBlockCount()) {
      for (; count > 0 && Ok(); --count) {
        if (is_map) {
          AppendMember(Take(ReadSize()), *type.element);
        } else {
          if (out_.back() != '[') out_ += ',';
          Decode(*type.element);
        }
      }
    }
    out_ += is_map ? '}' : ']';
  }

  void DecodeUnion(const Type& type) {
    const std::size_t index = ReadSize();
    if (index >= type.branches.size()) return Reject("has an unknown union branch");
    const Type& branch = *type.branches[index];
    if (branch.kind == Kind::kNull) return Decode(branch);
    out_ += '{';
    AppendMember(branch.label(), branch);
    out_ += '}';
  }

  void DecodeRecord(const Type& type) {
    out_ += '{';
    for (const Field& field : type.fields) {
      if (!Ok()) return;
      AppendMember(field.name, *field.type);
    }
    out_ += '}';
  }

  void DecodeEnum(const Type& type) {
    const std::size_t index = ReadSize();
    if (index >= type.symbols.size()) return Reject("has an unknown enum symbol");
    AppendJsonString(type.symbols[index], out_);
  }

  std::string_view rest_;
  std::string_view problem_;
  WorkBudget budget_;
  std::string out_;
};

}  // namespace

Result<std::string> DecodePayload(const Type& type, std::string_view payload) {
  return Decoder(payload).Run(type);
}

}  // namespace gneiss::registry::avro

// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <bit>
#include <cmath>
#include <utility>

#include "protocol/base/utf8.h"
#include "protocol/records/varint.h"
#include "server/registry/avro/payload.h"
#include "server/registry/avro/values.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::avro {
namespace {

// The bytes of a string of characters up to U+00FF.
std::optional<std::string> Latin1Bytes(const Json& value) {
  if (!value.is_string()) return std::nullopt;
  const std::string& text = value.text();
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto lead = static_cast<unsigned char>(text[i]);
    if (lead > 0xc3) return std::nullopt;
    bytes += static_cast<char>(lead < 0x80 ? lead : (lead << 6) | (text[++i] & 0x3f));
  }
  return bytes;
}

// Each Encode function returns whether the value fits the type.
class Encoder {
 public:
  Result<std::string> Run(const Type& type, const Json& value) {
    if (Encode(type, value)) return std::move(out_);
    if (budget_.exceeded())
      return Fail(Errc::kInvalidArgument, "the value is too large or too deeply nested");
    return Fail(Errc::kInvalidArgument, std::move(problem_));
  }

 private:
  // Of the problems with the branches of a union, the first of the deepest is kept.
  bool Reject(std::string_view problem, std::string_view name) {
    if (problem_.empty() || depth_ > problem_depth_) {
      problem_ = std::string(problem) + " '" + std::string(Utf8Prefix(name, 200)) + "'";
      if (field_ != nullptr) problem_ += " in field '" + field_->name + "'";
      problem_depth_ = depth_;
    }
    return false;
  }

  bool Encode(const Type& type, const Json& value) {
    const WorkBudget::Level level(budget_);
    if (!budget_.Spend(value.text().size() / 16)) return false;
    if (!EncodeKind(type, value)) return Reject("expected a value of type", type.label());
    return true;
  }

  bool EncodeKind(const Type& type, const Json& value) {
    switch (type.kind) {
      case Kind::kNull:
        return value.is_null();
      case Kind::kBoolean:
        out_ += value.is_true() ? '\1' : '\0';
        return value.is_bool();
      case Kind::kInt:
      case Kind::kLong:
        return EncodeInteger(type, value);
      case Kind::kFloat:
        return EncodeFloatingPoint<float>(value);
      case Kind::kDouble:
        return EncodeFloatingPoint<double>(value);
      case Kind::kString:
        AppendString(value.text());
        return value.is_string();
      case Kind::kBytes:
      case Kind::kFixed:
        return EncodeBytes(type, value);
      case Kind::kArray:
        return value.is_array() && EncodeBlock(*type.element, value);
      case Kind::kMap:
        return value.is_object() && EncodeBlock(*type.element, value);
      case Kind::kUnion:
        return EncodeUnion(type, value);
      case Kind::kRecord:
        return value.is_object() && EncodeRecord(type, value);
      case Kind::kEnum:
        return value.is_string() && EncodeSymbol(type, value.text());
    }
    std::unreachable();
  }

  void AppendSize(std::size_t size) {
    records::AppendVarint(out_, static_cast<std::int64_t>(size));
  }

  void AppendString(std::string_view text) {
    AppendSize(text.size());
    out_ += text;
  }

  bool EncodeInteger(const Type& type, const Json& value) {
    const std::optional<std::int64_t> number = JsonToInteger(value, type.kind);
    if (number) records::AppendVarint(out_, *number);
    return number.has_value();
  }

  template <class Number>
  bool EncodeFloatingPoint(const Json& value) {
    const std::optional<double> wide = JsonToDouble(value);
    if (!wide) return false;
    const auto number = static_cast<Number>(*wide);
    // Strings are for NaN and the infinities only, and a number must not overflow.
    if (value.is_string() ? std::isfinite(*wide) : !std::isfinite(number)) return false;
    const auto bytes = std::bit_cast<std::array<char, sizeof(Number)>>(number);
    out_.append(bytes.data(), bytes.size());
    return true;
  }

  bool EncodeBytes(const Type& type, const Json& value) {
    const std::optional<std::string> bytes = Latin1Bytes(value);
    if (!bytes) return false;
    if (type.kind == Kind::kBytes) AppendSize(bytes->size());
    out_ += *bytes;
    return type.kind == Kind::kBytes || bytes->size() == type.size;
  }

  bool EncodeSymbol(const Type& type, std::string_view symbol) {
    const std::optional<std::size_t> position = type.Find(symbol);
    if (!position) return Reject("unknown symbol", symbol);
    AppendSize(*position);
    return true;
  }

  bool EncodeBlock(const Type& element, const Json& value) {
    if (const std::size_t count = value.items().size() + value.members().size()) AppendSize(count);
    for (const Json& item : value.items()) {
      if (!Encode(element, item)) return false;
    }
    for (const JsonMember& member : value.members()) {
      budget_.Spend(member.key.size() / 16);
      AppendString(member.key);
      if (!Encode(element, member.value)) return false;
    }
    AppendSize(0);
    return true;
  }

  bool EncodeBranch(const Type& type, std::size_t index, const Json& value) {
    const Type& branch = *type.branches[index];
    if ((branch.kind == Kind::kNull) != value.is_null()) return false;
    const std::size_t start = out_.size();
    AppendSize(index);
    if (Encode(branch, value)) {
      problem_.clear();
      return true;
    }
    out_.resize(start);
    return false;
  }

  bool EncodeUnion(const Type& type, const Json& value) {
    if (!in_default_ && value.members().size() == 1) {
      const JsonMember& member = value.members().front();
      const std::optional<std::size_t> index = type.Find(member.key);
      if (index && EncodeBranch(type, *index, member.value)) return true;
    }
    for (std::size_t i = 0; i < type.branches.size() && budget_.Spend(); ++i) {
      if (EncodeBranch(type, i, value)) return true;
    }
    return false;
  }

  bool EncodeRecord(const Type& type, const Json& value) {
    if (!budget_.Spend(type.fields.size() + value.members().size())) return false;
    std::vector<const Json*> given(type.fields.size());
    for (const JsonMember& member : value.members()) {
      if (const std::optional<std::size_t> position = type.Find(member.key)) {
        given[*position] = &member.value;
      } else if (!in_default_) {
        return Reject("unknown field", member.key);
      }
    }
    for (std::size_t i = 0; i < given.size(); ++i) {
      if (!EncodeField(type.fields[i], given[i])) return false;
    }
    return true;
  }

  bool EncodeField(const Field& field, const Json* value) {
    if (value == nullptr && !field.default_value) return Reject("missing field", field.name);
    const Field* const outer = std::exchange(field_, &field);
    const bool was_in_default = std::exchange(in_default_, in_default_ || value == nullptr);
    ++depth_;
    const bool fits = Encode(*field.type, value != nullptr ? *value : *field.default_value);
    --depth_;
    in_default_ = was_in_default;
    field_ = outer;
    return fits;
  }

  WorkBudget budget_;
  std::string out_;
  const Field* field_ = nullptr;
  std::size_t depth_ = 0;    // in fields
  bool in_default_ = false;  // there, a union's value is always bare
  std::string problem_;
  std::size_t problem_depth_ = 0;
};

}  // namespace

Result<std::string> EncodePayload(const Type& type, const Json& value) {
  if (type.kind == Kind::kBytes) {
    if (std::optional<std::string> bytes = Latin1Bytes(value)) return std::move(*bytes);
  }
  return Encoder().Run(type, value);
}

}  // namespace gneiss::registry::avro

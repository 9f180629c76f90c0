// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "protocol/records/varint.h"
#include "server/registry/avro/logical_types.h"
#include "server/registry/avro/payload.h"
#include "server/registry/avro/values.h"
#include "server/registry/schema/decimal.h"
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

// Tells a mistyped value, such as "19,90", "$5" or "n/a", from bytes that are written as a string.
bool LooksLikeText(std::string_view bytes) {
  const auto is_text = [&](char c) {
    if (c == '\t' || c == '\r') return bytes.size() > 2 && Decimal::Parse(TrimWhitespace(bytes));
    return (c >= ' ' && c <= '~') || std::string_view("\n\xa0\xa3\xa5").contains(c);
  };
  return std::ranges::all_of(bytes, is_text) &&
         (bytes.empty() || bytes.size() > 2 || bytes.find_first_of("0123456789") != bytes.npos);
}

// Whether a reader of `number` gets the digits of `value`.
template <class Number>
bool KeepsDigits(Number number, const Json& value) {
  if (const std::optional<std::int64_t> integer = value.AsInt64())
    return static_cast<__int128_t>(number) == *integer;
  const Json shown = sizeof(Number) == sizeof(float) ? FloatToJson(static_cast<float>(number))
                                                     : DoubleToJson(number);
  const std::optional<Decimal> written = Decimal::Parse(value.text());
  const std::optional<Decimal> read = Decimal::Parse(shown.text());
  return !read || (written && written->WithScale(-read->exponent) == read);
}

// How well a value fits a type, the best first.
enum class Fit { kExact, kConverted, kRoundedToDouble, kRoundedToFloat, kAlternative };

// Each Encode function returns whether the value fits the type.
class Encoder {
 public:
  explicit Encoder(const PayloadOptions& options) : options_(options) {}

  Result<std::string> Run(const Type& type, const Json& value) {
    root_ = &type;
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
    const std::size_t start = out_.size();
    if (EncodeKind(type, value)) return true;
    out_.resize(start);
    if (MayUseAlternative(type, value) && EncodeKind(type, *value.alternative())) {
      Note(Fit::kAlternative);
      return true;
    }
    if (!type.logical) return Reject("expected a value of type", type.label());
    return Reject("expected " + DescribeLogicalType(*type.logical) + ", found",
                  value.is_object() || value.is_array() ? "a collection" : WriteJson(value));
  }

  // The digits of a number are not meant as bytes: the schema may have an invalid decimal.
  static bool MayUseAlternative(const Type& type, const Json& value) {
    if (value.alternative() == nullptr || type.kind == Kind::kUnion) return false;
    if (type.kind != Kind::kBytes && type.kind != Kind::kFixed) return true;
    return value.alternative()->text() != value.text();
  }

  void Note(Fit fit) { fit_ = std::max(fit_, fit); }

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
    std::optional<std::int64_t> number = JsonToInteger(value, type.kind);
    if (!number && !in_default_) {
      Note(Fit::kConverted);
      if (value.is_number()) {  // such as 1e3
        std::optional<Decimal> whole = Decimal::Parse(value.text());
        if (whole) whole = whole->WithScale(0);
        if (whole) number = JsonToInteger(Json::Number(whole->Text()), type.kind);
      } else if (type.logical) {
        number = ParseLogicalInteger(*type.logical, value.text());
      }
    }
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
    if (!in_default_ && !KeepsDigits(number, value))
      Note(sizeof(Number) == sizeof(float) ? Fit::kRoundedToFloat : Fit::kRoundedToDouble);
    const auto bytes = std::bit_cast<std::array<char, sizeof(Number)>>(number);
    out_.append(bytes.data(), bytes.size());
    return true;
  }

  std::optional<std::string> BytesOf(const Type& type, const Json& value) {
    std::optional<std::string> raw = Latin1Bytes(value);
    if (!type.logical || in_default_) return raw;
    const bool has_size = raw && (type.kind == Kind::kBytes || raw->size() == type.size);
    if (has_size && (options_.decimal_strings_are_bytes || !LooksLikeText(*raw))) return raw;
    Note(Fit::kConverted);
    std::optional<std::string> bytes = ParseLogicalBytes(*type.logical, type.size, value);
    if (bytes) budget_.Spend(LogicalBytesSteps(bytes->size()));
    return bytes;
  }

  bool EncodeBytes(const Type& type, const Json& value) {
    const std::optional<std::string> bytes = BytesOf(type, value);
    if (!bytes) return false;
    if (type.kind == Kind::kBytes && &type != root_) AppendSize(bytes->size());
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

  struct Branch {
    Fit fit;
    std::string bytes;
  };

  // Replaces `best` if this branch fits better.
  void TryBranch(const Type& type, std::size_t index, const Json& value,
                 std::optional<Branch>& best) {
    const Type& branch = *type.branches[index];
    if ((branch.kind == Kind::kNull) != value.is_null()) return;
    const std::size_t start = out_.size();
    const Fit outer = std::exchange(fit_, Fit::kExact);
    AppendSize(index);
    if (Encode(branch, value) && (!best || fit_ < best->fit)) best = {fit_, out_.substr(start)};
    out_.resize(start);
    fit_ = outer;
  }

  bool EncodeUnion(const Type& type, const Json& value) {
    std::optional<Branch> best;
    if (!in_default_ && value.members().size() == 1) {
      const JsonMember& member = value.members().front();
      if (const auto index = type.Find(member.key)) TryBranch(type, *index, member.value, best);
    }
    const bool is_named = best && best->fit != Fit::kAlternative;
    for (std::size_t i = 0; !is_named && i < type.branches.size(); ++i) {
      if (!budget_.Spend()) return false;
      TryBranch(type, i, value, best);
      if (best && best->fit == Fit::kExact) break;
    }
    if (!best) return false;
    problem_.clear();
    Note(best->fit);
    out_ += best->bytes;
    return true;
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

  const PayloadOptions options_;
  const Type* root_ = nullptr;
  Fit fit_ = Fit::kExact;  // the worst in the current branch
  WorkBudget budget_;
  std::string out_;
  const Field* field_ = nullptr;
  std::size_t depth_ = 0;    // in fields
  bool in_default_ = false;  // there, a union's value is bare, and logical types do not apply
  std::string problem_;
  std::size_t problem_depth_ = 0;
};

}  // namespace

Result<std::string> EncodePayload(const Type& type, const Json& value,
                                  const PayloadOptions& options) {
  return Encoder(options).Run(type, value);
}

}  // namespace gneiss::registry::avro

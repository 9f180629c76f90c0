// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/json_mapping.h"

#include <google/protobuf/util/time_util.h>
#include <algorithm>
#include <bit>
#include <charconv>
#include <optional>
#include <utility>

#include "protocol/base/base64.h"
#include "protocol/base/text.h"
#include "server/registry/schema/decimal.h"
#include "server/registry/schema/iso_time.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::protobuf {
namespace {

template <class Number>
std::optional<Number> WholeText(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end()) return std::nullopt;
  return number;
}

// Sign-extended. An integer may also be written as 1e3 or 1.0.
template <class Integer>
std::optional<std::uint64_t> IntegerBits(std::string_view text) {
  if (const auto integer = WholeText<Integer>(text)) return static_cast<std::uint64_t>(*integer);
  std::optional<Decimal> number = Decimal::Parse(text);
  if (number) number = number->WithScale(0);
  const auto integer = WholeText<Integer>(number ? number->Text() : "");
  if (!integer) return std::nullopt;
  return static_cast<std::uint64_t>(*integer);
}

std::optional<std::uint64_t> NumberBits(const Field& field, const Json& json) {
  const std::string& text = json.text();
  switch (field.kind) {
    case FieldProto::TYPE_BOOL:
      if (!json.is_bool() && text != "true" && text != "false") return std::nullopt;
      return json.is_true() || text == "true" ? 1 : 0;
    case FieldProto::TYPE_FLOAT:
      if (const auto real = WholeText<float>(text)) return std::bit_cast<std::uint32_t>(*real);
      return std::nullopt;
    case FieldProto::TYPE_DOUBLE:
      if (const auto real = WholeText<double>(text)) return std::bit_cast<std::uint64_t>(*real);
      return std::nullopt;
    case FieldProto::TYPE_UINT32:
    case FieldProto::TYPE_FIXED32:
      return IntegerBits<std::uint32_t>(text);
    case FieldProto::TYPE_UINT64:
    case FieldProto::TYPE_FIXED64:
      return IntegerBits<std::uint64_t>(text);
    case FieldProto::TYPE_INT64:
    case FieldProto::TYPE_SINT64:
    case FieldProto::TYPE_SFIXED64:
      return IntegerBits<std::int64_t>(text);
    case FieldProto::TYPE_ENUM:
      if (json.is_null() && field.type.full_name == "google.protobuf.NullValue") return 0;
      for (const EnumValue& value : field.type.enumeration->values) {
        if (value.name == text) return static_cast<std::uint64_t>(value.number);
      }
      [[fallthrough]];
    default:
      return IntegerBits<std::int32_t>(text);
  }
}

std::optional<std::string> ScalarBytes(const Field& field, const Json& json) {
  const Wire::WireType type = WireTypeOf(field);
  if (type == Wire::WIRETYPE_LENGTH_DELIMITED) {
    const std::string& text = json.text();
    if (!json.is_string()) return std::nullopt;
    if (field.kind == FieldProto::TYPE_STRING) return text;
    return FromUnpaddedBase64(text.substr(0, text.find_last_not_of('=') + 1));
  }
  const std::optional<std::uint64_t> bits = NumberBits(field, json);
  if (!bits) return std::nullopt;
  std::string bytes;
  if (type == Wire::WIRETYPE_VARINT) {
    const bool zigzag =
        field.kind == FieldProto::TYPE_SINT32 || field.kind == FieldProto::TYPE_SINT64;
    AppendVarint(zigzag ? Wire::ZigZagEncode64(static_cast<std::int64_t>(*bits)) : *bits, bytes);
  } else {
    const int width = type == Wire::WIRETYPE_FIXED32 ? 32 : 64;
    for (int shift = 0; shift < width; shift += 8) bytes += static_cast<char>(*bits >> shift);
  }
  return bytes;
}

std::string Tagged(int number, const std::string& body,
                   Wire::WireType type = Wire::WIRETYPE_LENGTH_DELIMITED) {
  std::string bytes;
  AppendVarint(Wire::MakeTag(number, type), bytes);
  if (type == Wire::WIRETYPE_LENGTH_DELIMITED) AppendVarint(body.size(), bytes);
  bytes += body;
  if (type == Wire::WIRETYPE_START_GROUP)
    AppendVarint(Wire::MakeTag(number, Wire::WIRETYPE_END_GROUP), bytes);
  return bytes;
}

std::string FieldMaskBytes(std::string_view text) {
  std::string bytes;
  for (const std::string_view path : Split(text, ',')) {
    std::string name;
    for (const char c : path) {
      if (c >= 'A' && c <= 'Z') name += '_';
      name += c;
    }
    if (!name.empty()) bytes += Tagged(1, LowerCase(name));
  }
  return bytes;
}

// libprotobuf needs seconds and a zone.
std::string Rfc3339Text(const std::string& text) {
  const std::optional<IsoTime> time = IsoTime::Parse(text);
  return time ? time->Text().value_or("") + "Z" : text;
}

// The field of google.protobuf.Value that holds `json`.
int ValueFieldNumber(const Json& json) {
  using enum Json::Kind;
  constexpr Json::Kind kKinds[] = {kNull, kNumber, kString, kBool, kObject, kArray};
  return 1 + static_cast<int>(std::ranges::find(kKinds, json.kind()) - kKinds);
}

// After an error, which is kept, the functions return bytes that mean nothing.
class Encoder {
 public:
  explicit Encoder(const FileSet& files) : files_(files) {}

  Result<std::string> Run(const Message& type, const Json& json) {
    path_ = {type.name};
    std::string bytes = MessageBytes(PreferBuiltIn(type), json);
    if (!Proceed()) return Fail(Errc::kInvalidArgument, error_);
    return bytes;
  }

 private:
  std::string Refuse(const std::string& reason) {
    if (error_.empty()) error_ = Join(path_, ".") + ": " + reason;
    return "";
  }

  bool Proceed(std::size_t steps = 1) {
    if (!budget_.Spend(steps)) Refuse("the message is too large or nested too deeply");
    return error_.empty();
  }

  std::string Body(const Field& field, const Json& json) {
    const Enum* enumeration = field.type.enumeration;
    if (!Proceed(1 + (enumeration != nullptr ? enumeration->values.size() / 64 : 0))) return "";
    if (field.type.message != nullptr)
      return MessageBytes(PreferBuiltIn(*field.type.message), json);
    std::optional<std::string> bytes = ScalarBytes(field, json);
    if (!bytes && json.alternative() != nullptr) bytes = ScalarBytes(field, *json.alternative());
    return bytes ? std::move(*bytes) : Refuse("not a valid " + field.type.name);
  }

  std::string Single(const Field& field, const Json& json) {
    return Tagged(field.number, Body(field, json), WireTypeOf(field));
  }

  std::string Repeated(const Message& parent, const Field& field, const Json& json) {
    std::string bytes;
    if (field.is_map()) {
      if (!json.is_object()) return Refuse("expected an object");
      const std::vector<Field>& entry = field.type.message->fields;
      for (const auto& [key, value] : json.members()) {
        const std::string of_key = Single(entry[0], Json::String(key));  // its error comes first
        bytes += Tagged(field.number, of_key + Single(entry[1], value));
      }
      return bytes;
    }
    if (!json.is_array()) return Refuse("expected an array");
    const OptionValue* option = FindStandardOption(field.options, "packed");
    const bool packed = IsPackable(field) && (option != nullptr ? option->text == "true"
                                                                : parent.file->syntax == "proto3");
    for (const Json& item : json.items()) bytes += packed ? Body(field, item) : Single(field, item);
    return packed && !bytes.empty() ? Tagged(field.number, bytes) : bytes;
  }

  // A field outside of oneofs. Zero values are left out as generated code does, so that a key has
  // the same bytes, and so the same partition, as a client's.
  std::string PlainField(const Message& parent, const Field& field, const Json& json) {
    if (field.is_repeated()) return Repeated(parent, field, json);
    const std::string body = Body(field, json);
    const Wire::WireType type = WireTypeOf(field);
    const bool is_zero = type == Wire::WIRETYPE_LENGTH_DELIMITED
                             ? body.empty()
                             : body.find_first_not_of('\0') == std::string::npos;
    if (is_zero && field.label == Label::kNone && field.type.message == nullptr) return "";
    return Tagged(field.number, body, type);
  }

  using Members = std::map<std::string_view, const Json*>;

  // Null if the member is absent, or is a null that means the same.
  static const Json* TakeMember(Members& members, const Field& field) {
    auto member = members.extract(field.json_name);
    if (!member) member = members.extract(field.name);
    if (!member) return nullptr;
    const bool holds_null =
        !field.is_repeated() && (field.type.full_name == "google.protobuf.Value" ||
                                 field.type.full_name == "google.protobuf.NullValue");
    return member.mapped()->is_null() && !holds_null ? nullptr : member.mapped();
  }

  std::string ObjectBytes(const Message& type, const Json& json) {
    if (!json.is_object()) return Refuse("expected an object");
    Members members;
    for (const auto& [key, value] : json.members()) members[key] = &value;
    members.erase("@type");
    std::map<int, std::string> encoded;
    budget_.Spend(type.fields.size());
    for (const Field& field : type.fields) {
      path_.emplace_back(field.name);
      if (const Json* value = TakeMember(members, field)) {
        encoded[field.number] = PlainField(type, field, *value);
      } else if (field.label == Label::kRequired) {
        Refuse("the required field is missing");
      }
      path_.pop_back();
    }
    for (const Oneof& oneof : type.oneofs) {
      budget_.Spend(oneof.fields.size());
      bool is_set = false;
      for (const Field& field : oneof.fields) {
        const Json* value = TakeMember(members, field);
        if (value == nullptr) continue;
        path_.emplace_back(field.name);
        if (std::exchange(is_set, true)) Refuse("another field of oneof " + oneof.name + " is set");
        encoded[field.number] = Single(field, *value);
        path_.pop_back();
      }
    }
    if (!members.empty()) return Refuse("unexpected field " + std::string(members.begin()->first));
    return Join(encoded, "", [](const auto& field) { return std::string_view(field.second); });
  }

  template <class Time>
  std::string TimeBytes(const std::string& text, const std::string& example) {
    Time time;
    // libprotobuf reads a duration's fraction wrongly if it has more than nine digits.
    const bool too_precise =
        text.ends_with('s') && text.contains('.') && text.size() - text.find('.') > 11;
    if (too_precise || !pb::util::TimeUtil::FromString(text, &time))
      return Refuse("expected a text like " + example);
    return time.SerializeAsString();
  }

  std::string AnyBytes(const std::string& url, const Json& json) {
    const Message* type = FindByTypeUrl(files_, url);
    if (type == nullptr) return Refuse("unknown type " + url);
    const Json* value = JsonFormOf(*type) == JsonForm::kObject ? &json : json.Find("value");
    if (value == nullptr) return Refuse("the member \"value\" is missing");
    const std::string body = MessageBytes(*type, *value);
    return Tagged(1, url) + (body.empty() ? "" : Tagged(2, body));
  }

  std::string MessageBytes(const Message& type, const Json& json) {
    const WorkBudget::Level level(budget_);
    if (!Proceed()) return "";
    const JsonForm form = JsonFormOf(type);
    if (form == JsonForm::kOnlyField) return PlainField(type, type.fields[0], json);
    if (form == JsonForm::kValue) return Single(*type.by_number.at(ValueFieldNumber(json)), json);
    if (const Json* url = form == JsonForm::kAny ? json.Find("@type") : nullptr)
      return AnyBytes(url->text(), json);
    if (!json.is_object()) {
      if (form == JsonForm::kTimestamp)
        return TimeBytes<pb::Timestamp>(Rfc3339Text(json.text()), "2024-01-31T12:00:00Z");
      if (form == JsonForm::kDuration) return TimeBytes<pb::Duration>(json.text(), "1.5s");
      if (form == JsonForm::kFieldMask && json.is_string()) return FieldMaskBytes(json.text());
    }
    return ObjectBytes(type, json);
  }

  const FileSet& files_;
  WorkBudget budget_;
  std::vector<std::string_view> path_;
  std::string error_;
};

}  // namespace

Result<std::string> EncodeFromJson(const FileSet& files, const Message& type, const Json& json) {
  return Encoder(files).Run(type, json);
}

}  // namespace gneiss::registry::protobuf

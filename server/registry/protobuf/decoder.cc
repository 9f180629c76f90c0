// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/json_mapping.h"

#include <google/protobuf/util/time_util.h>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <span>

#include "protocol/base/base64.h"
#include "protocol/base/text.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::protobuf {
namespace {

template <class Float>
std::string FloatJson(Float value) {
  if (std::isnan(value)) return "\"NaN\"";
  if (std::isinf(value)) return value < 0 ? "\"-Infinity\"" : "\"Infinity\"";
  std::array<char, 32> buffer{};
  return {buffer.data(), std::to_chars(buffer.begin(), buffer.end(), value).ptr};
}

std::string NumberJson(FieldProto::Type kind, std::uint64_t bits) {
  const auto low = static_cast<std::uint32_t>(bits);
  switch (kind) {
    case FieldProto::TYPE_BOOL:
      return bits != 0 ? "true" : "false";
    case FieldProto::TYPE_FLOAT:
      return FloatJson(std::bit_cast<float>(low));
    case FieldProto::TYPE_DOUBLE:
      return FloatJson(std::bit_cast<double>(bits));
    case FieldProto::TYPE_UINT32:
    case FieldProto::TYPE_FIXED32:
      return std::to_string(low);
    case FieldProto::TYPE_SINT32:
      return std::to_string(Wire::ZigZagDecode32(low));
    case FieldProto::TYPE_UINT64:
    case FieldProto::TYPE_FIXED64:
      return '"' + std::to_string(bits) + '"';
    case FieldProto::TYPE_INT64:
    case FieldProto::TYPE_SFIXED64:
      return '"' + std::to_string(static_cast<std::int64_t>(bits)) + '"';
    case FieldProto::TYPE_SINT64:
      return '"' + std::to_string(Wire::ZigZagDecode64(bits)) + '"';
    default:
      return std::to_string(static_cast<std::int32_t>(low));
  }
}

class Decoder {
 public:
  explicit Decoder(const FileSet& files) : files_(files) {}

  Result<std::string> Run(const Message& type, std::string_view bytes) {
    const Item whole{.bytes = bytes};
    AppendMessage(PreferBuiltIn(type), {&whole, 1});
    if (malformed_ != nullptr)
      return Fail(Errc::kMalformed, "the bytes are not a valid " + malformed_->full_name);
    if (!Proceed())
      return Fail(Errc::kResourceExhausted, "the message is too large or nested too deeply");
    return std::move(out_);
  }

 private:
  // One occurrence of a field.
  struct Item {
    std::uint64_t bits = 0;
    std::string_view bytes{};  // of a number: empty, but at its position
  };
  using Items = std::span<const Item>;
  using ItemsByNumber = std::map<int, std::vector<Item>>;
  using Input = pb::io::CodedInputStream;

  static Item Last(Items items) { return items.empty() ? Item{} : items.back(); }

  bool Proceed(std::size_t steps = 1) {
    return malformed_ == nullptr && out_.size() <= kDecodedBytesMax && budget_.Spend(steps);
  }

  static bool ReadNumber(Input& input, Wire::WireType type, std::uint64_t& bits) {
    if (type == Wire::WIRETYPE_VARINT) return input.ReadVarint64(&bits);
    if (type == Wire::WIRETYPE_FIXED64) return input.ReadLittleEndian64(&bits);
    std::uint32_t low = 0;
    const bool read = type == Wire::WIRETYPE_FIXED32 && input.ReadLittleEndian32(&low);
    bits = low;
    return read;
  }

  // `input` reads `bytes`.
  bool ReadItem(Input& input, std::string_view bytes, std::uint32_t tag, Item& item) {
    const auto position = [&] { return static_cast<std::size_t>(input.CurrentPosition()); };
    const std::size_t start = position();
    const Wire::WireType type = Wire::GetTagWireType(tag);
    if (type == Wire::WIRETYPE_START_GROUP) {
      if (!Wire::SkipField(&input, tag)) return false;
      item.bytes =
          bytes.substr(start, position() - start - pb::io::CodedOutputStream::VarintSize32(tag));
      budget_.Spend(item.bytes.size() / 16);
      return true;
    }
    item.bytes = bytes.substr(start, 0);
    if (type != Wire::WIRETYPE_LENGTH_DELIMITED) return ReadNumber(input, type, item.bits);
    int size = 0;
    if (!input.ReadVarintSizeAsInt(&size)) return false;
    item.bytes = bytes.substr(position(), static_cast<std::size_t>(size));
    return input.Skip(size);
  }

  bool Unpack(const Field& field, std::string_view bytes, std::vector<Item>& items) {
    Input input = InputOf(bytes);
    while (!input.ExpectAtEnd() && Proceed()) {
      if (!ReadNumber(input, WireTypeOf(field), items.emplace_back().bits)) return false;
    }
    return true;
  }

  bool ScanPiece(const Message& type, std::string_view bytes, ItemsByNumber& items) {
    Input input = InputOf(bytes);
    while (!input.ExpectAtEnd() && Proceed()) {
      const std::uint32_t tag = input.ReadTag();
      const int number = Wire::GetTagFieldNumber(tag);
      Item item;
      if (number == 0 || !ReadItem(input, bytes, tag, item)) return false;
      if (!type.by_number.contains(number)) continue;
      const Field& field = *type.by_number.at(number);
      if (Wire::GetTagWireType(tag) == WireTypeOf(field)) {
        items[number].push_back(item);
      } else if (Wire::GetTagWireType(tag) == Wire::WIRETYPE_LENGTH_DELIMITED &&
                 IsPackable(field)) {
        if (!Unpack(field, item.bytes, items[number])) return false;
      }
    }
    return true;
  }

  // Several occurrences of a singular message are merged, and the last field of a oneof wins.
  ItemsByNumber Scan(const Message& type, Items pieces) {
    ItemsByNumber items;
    for (const Item& piece : pieces) {
      if (!ScanPiece(type, piece.bytes, items)) malformed_ = &type;
    }
    for (const Oneof& oneof : type.oneofs) {
      if (!Proceed(oneof.fields.size())) break;
      ItemsByNumber::node_type winner;
      for (const Field& field : oneof.fields) {
        auto node = items.extract(field.number);
        if (node &&
            (!winner || Last(winner.mapped()).bytes.data() < Last(node.mapped()).bytes.data()))
          winner = std::move(node);
      }
      items.insert(std::move(winner));
    }
    return items;
  }

  void AppendSeparator() {
    if (out_.back() != '{' && out_.back() != '[') out_ += ',';
  }

  std::string EnumJson(const TypeReference& type, std::int32_t number) {
    if (type.full_name == "google.protobuf.NullValue") return "null";
    budget_.Spend(type.enumeration->values.size() / 64);
    for (const EnumValue& value : type.enumeration->values) {
      if (value.number == number) return '"' + value.name + '"';
    }
    return std::to_string(number);
  }

  void AppendSingle(const Field& field, Items items) {
    const Item last = Last(items);
    if (field.type.message != nullptr) {
      AppendMessage(PreferBuiltIn(*field.type.message), items);
    } else if (field.type.enumeration != nullptr) {
      out_ += EnumJson(field.type, static_cast<std::int32_t>(last.bits));
    } else if (field.kind == FieldProto::TYPE_STRING) {
      AppendJsonString(last.bytes, out_);
    } else if (field.kind == FieldProto::TYPE_BYTES) {
      AppendJsonString(Base64(last.bytes), out_);
    } else {
      out_ += NumberJson(field.kind, last.bits);
    }
  }

  void AppendMapEntry(const Message& entry, Items pieces) {
    ItemsByNumber items = Scan(entry, pieces);
    const Field& key = entry.fields[0];
    if (key.kind == FieldProto::TYPE_STRING) {
      AppendSingle(key, items[key.number]);
    } else {
      const std::string text = NumberJson(key.kind, Last(items[key.number]).bits);
      out_ += text.starts_with('"') ? text : '"' + text + '"';
    }
    out_ += ':';
    AppendSingle(entry.fields[1], items[entry.fields[1].number]);
  }

  void AppendField(const Field& field, Items items) {
    if (!field.is_repeated()) return AppendSingle(field, items);
    out_ += field.is_map() ? '{' : '[';
    for (std::size_t i = 0; i < items.size() && Proceed(); ++i) {
      AppendSeparator();
      if (field.is_map()) {
        AppendMapEntry(*field.type.message, items.subspan(i, 1));
      } else {
        AppendSingle(field, items.subspan(i, 1));
      }
    }
    out_ += field.is_map() ? '}' : ']';
  }

  void AppendMembers(const Message& type, ItemsByNumber items) {
    if (!Proceed(type.fields.size())) return;
    for (const Field& field : type.fields) {
      if (field.is_repeated() || (field.label == Label::kNone && field.type.message == nullptr))
        items.try_emplace(field.number);
    }
    for (const auto& [number, occurrences] : items) {
      if (!Proceed()) return;
      const Field& field = *type.by_number.at(number);
      AppendSeparator();
      AppendJsonString(field.json_name, out_);
      out_ += ':';
      AppendField(field, occurrences);
    }
  }

  // False if the value is out of range.
  template <class Time>
  bool AppendTime(ItemsByNumber& items, std::int64_t seconds_min, std::int64_t seconds_max) {
    constexpr int kNanosMax = 999'999'999;
    Time time;
    time.set_seconds(static_cast<std::int64_t>(Last(items[1]).bits));
    time.set_nanos(static_cast<std::int32_t>(Last(items[2]).bits));
    const bool negative = std::is_same_v<Time, pb::Duration> &&
                          (time.seconds() != 0 ? time.seconds() : time.nanos()) < 0;
    const std::int64_t nanos = negative ? -std::int64_t{time.nanos()} : time.nanos();
    if (time.seconds() < seconds_min || time.seconds() > seconds_max || nanos < 0 ||
        nanos > kNanosMax)
      return false;
    AppendJsonString(pb::util::TimeUtil::ToString(time), out_);
    return true;
  }

  // False if the schema does not have the type.
  bool AppendAny(std::string_view url, Item value) {
    const Message* type = FindByTypeUrl(files_, url);
    if (type == nullptr) return false;
    out_ += "{\"@type\":";
    AppendJsonString(url, out_);
    if (JsonFormOf(*type) == JsonForm::kObject) {
      AppendMembers(*type, Scan(*type, {&value, 1}));
    } else {
      out_ += ",\"value\":";
      AppendMessage(*type, {&value, 1});
    }
    out_ += '}';
    return true;
  }

  // False if the message is to be shown as an ordinary object.
  bool AppendWellKnown(const Message& type, ItemsByNumber& items) {
    using pb::util::TimeUtil;
    switch (JsonFormOf(type)) {
      case JsonForm::kObject:
        return false;
      case JsonForm::kTimestamp:
        return AppendTime<pb::Timestamp>(items, TimeUtil::kTimestampMinSeconds,
                                         TimeUtil::kTimestampMaxSeconds);
      case JsonForm::kDuration:
        return AppendTime<pb::Duration>(items, TimeUtil::kDurationMinSeconds,
                                        TimeUtil::kDurationMaxSeconds);
      case JsonForm::kAny:
        return AppendAny(Last(items[1]).bytes, Last(items[2]));
      case JsonForm::kFieldMask:
        AppendJsonString(
            Join(items[1], ",", [](const Item& path) { return LowerCamelCase(path.bytes); }), out_);
        break;
      case JsonForm::kOnlyField:
      case JsonForm::kValue:
        const int number = items.empty() ? 1 : items.begin()->first;
        AppendField(*type.by_number.at(number), items[number]);
        break;
    }
    return true;
  }

  void AppendMessage(const Message& type, Items pieces) {
    const WorkBudget::Level level(budget_);
    ItemsByNumber items = Scan(type, pieces);
    if (!Proceed() || AppendWellKnown(type, items)) return;
    out_ += '{';
    AppendMembers(type, std::move(items));
    out_ += '}';
  }

  const FileSet& files_;
  WorkBudget budget_;
  const Message* malformed_ = nullptr;
  std::string out_;
};

}  // namespace

Result<std::string> DecodeToJson(const FileSet& files, const Message& type,
                                 std::string_view bytes) {
  if (bytes.size() > kDecodedBytesMax)
    return Fail(Errc::kResourceExhausted, "the message is too large");
  return Decoder(files).Run(type, bytes);
}

}  // namespace gneiss::registry::protobuf

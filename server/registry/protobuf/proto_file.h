// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/descriptor.pb.h>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace gneiss::registry::protobuf {

// A .proto file as it was written. Descriptors cannot stand in for it: they lose spellings that the
// canonical text keeps, and a DescriptorPool refuses files that Confluent's registry accepts.

namespace pb = ::google::protobuf;
using FieldProto = pb::FieldDescriptorProto;

inline constexpr std::size_t kNestingMax = 64;     // of blocks, option values and packages
inline constexpr std::size_t kNameBytesMax = 512;  // of a qualified name

struct OptionValue {
  enum class Kind { kString, kIdentifier, kNumber, kMessage, kList };
  Kind kind = Kind::kString;
  std::string text{};
  std::vector<OptionValue> items{};
  std::string key{};  // as an item of a message
};

struct Option {
  std::string name;
  OptionValue value;
  bool custom = false;              // the name is in parentheses
  std::vector<std::string> path{};  // b and c of (a).b.c
};
using Options = std::vector<Option>;

struct Range {
  enum class Form { kNumber, kInterval, kName };
  Form form = Form::kNumber;
  int first = 0;
  int last = 0;  // inclusive
  std::string name{};
};

// One `reserved` or `extensions` statement.
struct RangeStatement {
  std::vector<Range> ranges;
  Options options{};
};

struct EnumValue {
  std::string name;
  int number = 0;
  Options options;
};

struct Enum {
  std::string name;
  std::vector<RangeStatement> reserved;
  Options options;
  std::vector<EnumValue> values;
};

struct Message;

struct TypeReference {
  std::string name;
  // Set by linking, unless the type is a scalar.
  std::string_view full_name{};
  const Message* message = nullptr;
  const Enum* enumeration = nullptr;
};

enum class Label { kNone, kOptional, kRequired, kRepeated };

struct Field {
  Label label = Label::kNone;
  FieldProto::Type kind = FieldProto::TYPE_MESSAGE;  // linking tells enums from messages
  TypeReference type;                                // of a map: its entry message
  bool written_as_map = false;
  std::string name;
  std::string json_name;
  std::string default_value;  // as a descriptor has it
  int number = 0;
  Options options;  // `default` and `json_name` come last

  bool is_group() const { return kind == FieldProto::TYPE_GROUP; }
  bool is_repeated() const { return label == Label::kRepeated; }
  bool is_map() const;
};

struct Oneof {
  std::string name;
  Options options;
  std::vector<Field> fields{};
};

struct Extend {
  TypeReference extendee;
  std::vector<Field> fields{};
};

struct ProtoFile;

struct Message {
  std::string name;
  bool implicit = false;   // declared by a map<> field or a group
  bool map_entry = false;  // then `fields` are the key and the value
  std::vector<RangeStatement> reserved;
  Options options;
  std::vector<Field> fields;  // outside of oneofs
  std::vector<Oneof> oneofs;
  std::vector<RangeStatement> extensions;
  std::vector<Extend> extends;
  std::vector<Message> messages;  // implicit ones last, as message indexes count them
  std::vector<Enum> enums;
  // Set by linking.
  const ProtoFile* file = nullptr;
  std::string full_name;
  std::map<int, const Field*> by_number;  // with those of oneofs
};

struct Method {
  std::string name;
  TypeReference input;
  TypeReference output;
  bool client_streaming = false;
  bool server_streaming = false;
  Options options;
};

struct Service {
  std::string name;
  Options options;
  std::vector<Method> methods{};
};

struct ProtoFile {
  std::string syntax;  // empty if not declared
  std::string package;
  std::vector<std::string> imports;
  std::vector<std::string> public_imports;
  Message top;  // the file's options, messages, enums and extends
  std::vector<Service> services;
  std::string path;  // by which it is imported
};

// The fields that `message` declares, also in its oneofs and extends.
template <class Visit>
void ForEachField(Message& message, Visit visit) {
  for (Field& field : message.fields) visit(field);
  for (Oneof& oneof : message.oneofs) {
    for (Field& field : oneof.fields) visit(field);
  }
  for (Extend& extend : message.extends) {
    for (Field& field : extend.fields) visit(field);
  }
}

std::string Qualify(std::string_view scope, std::string_view name);
std::string LowerCamelCase(std::string_view name);
const OptionValue* FindStandardOption(const Options& options, std::string_view name);

// Joins the items of `message` that have the same key into a list.
void JoinRepeatedKeys(OptionValue& message);
// {b: {c: 1}} for (a).b.c = 1.
OptionValue WholeValue(const Option& option);

}  // namespace gneiss::registry::protobuf

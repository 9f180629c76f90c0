// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/protobuf_schema.h"

#include <memory>
#include <utility>

#include "protocol/base/base64.h"
#include "server/registry/protobuf/built_in_files.h"
#include "server/registry/protobuf/compatibility.h"
#include "server/registry/protobuf/confluent_grammar.h"
#include "server/registry/protobuf/descriptor_writer.h"
#include "server/registry/protobuf/json_mapping.h"
#include "server/registry/protobuf/printer.h"
#include "server/registry/protobuf/reader.h"

namespace gneiss::registry::protobuf {
namespace {

// Takes the message indexes off `payload`. Null if they select no message.
const Message* TakeMessageIndexes(const Message& top, std::string_view& payload) {
  pb::io::CodedInputStream input = InputOf(payload);
  const auto read = [&] {
    std::uint64_t bits = 0;
    return input.ReadVarint64(&bits) ? Wire::ZigZagDecode64(bits) : -1;
  };
  const std::int64_t count = read();
  if (count < 0 || top.messages.empty()) return nullptr;
  const Message* message = count == 0 ? &top.messages.front() : &top;
  for (std::int64_t i = 0; i < count; ++i) {
    const auto index = static_cast<std::size_t>(read());
    if (index >= message->messages.size()) return nullptr;
    message = &message->messages[index];
  }
  payload.remove_prefix(static_cast<std::size_t>(input.CurrentPosition()));
  return message;
}

// The first message for an empty name. Appends the indexes of what it finds.
const Message* FindMessage(const Message& scope, std::string_view name,
                           std::vector<std::int64_t>& indexes) {
  indexes.push_back(0);
  for (const Message& message : scope.messages) {
    if (name.empty() || message.full_name == name) return &message;
    if (const Message* nested = FindMessage(message, name, indexes)) return nested;
    ++indexes.back();
  }
  indexes.pop_back();
  return nullptr;
}

class ProtobufSchema final : public Schema {
 public:
  Status Load(const SchemaSource& source) {
    if (FromBase64(source.text)) serialized_ = source.text;
    has_escapes_ = source.text.contains('\\');
    WorkBudget budget;
    for (const auto& [name, text] : source.references) {
      if (const Status status = AddStoredFile(name, text, budget); !status) {
        return Fail(status.error().code, "reference " + name + ": " + status.error().detail);
      }
    }
    return source.stored ? AddStoredFile("", source.text, budget)
                         : AddFile("", source.text, budget);
  }

  SchemaType type() const override { return SchemaType::kProtobuf; }
  std::string CanonicalText() const override { return PrintCanonical(files_.last()); }
  std::string NormalizedText() const override { return PrintNormalized(files_); }

  std::string FormattedText(std::string_view format) const override {
    if (format == "serialized") return Base64(SerializeDescriptor(files_));
    return format == "ignore_extensions" ? PrintWithoutExtensions(files_.last()) : CanonicalText();
  }

  // What format=serialized returned finds its schema, although it has the type names in full.
  bool IsEquivalentTo(const Schema& other) const override {
    const auto latin1 = has_escapes_ ? WithLatin1Characters(CanonicalText()) : std::nullopt;
    if (latin1 && latin1 == other.CanonicalText()) return true;
    return !serialized_.empty() && serialized_ == other.FormattedText("serialized");
  }

  std::string RecordName(std::string_view payload) const override {
    const Message& top = RecordScope();
    if (payload.empty()) return top.messages.empty() ? "" : top.messages.front().full_name;
    const Message* message = TakeMessageIndexes(top, payload);
    return message != nullptr ? message->full_name : "";
  }

  std::vector<Incompatibility> CheckReads(const Schema& writer,
                                          const CompatibilityOptions& options) const override {
    return FindIncompatibilities(RecordFile(),
                                 static_cast<const ProtobufSchema&>(writer).RecordFile(), options);
  }

  Result<std::string> PayloadToJson(std::string_view payload) const override {
    const Message* message = TakeMessageIndexes(RecordScope(), payload);
    if (message == nullptr)
      return Fail(Errc::kMalformed, "the message indexes select no message of the schema");
    return DecodeToJson(files_, *message, payload);
  }

  Result<std::string> ValueToPayload(const Json& value,
                                     const PayloadOptions& options) const override {
    const std::string_view name = options.message;
    std::vector<std::int64_t> indexes;
    const Message* message = FindMessage(RecordScope(), name, indexes);
    if (message == nullptr)
      return Fail(Errc::kInvalidArgument, "the schema has no message " + std::string(name));
    GNEISS_ASSIGN_OR_RETURN(const std::string body, EncodeFromJson(files_, *message, value));
    if (indexes.size() == 1 && indexes[0] == 0) indexes.clear();
    std::string payload;
    AppendVarint(Wire::ZigZagEncode64(std::ssize(indexes)), payload);
    for (const std::int64_t index : indexes) AppendVarint(Wire::ZigZagEncode64(index), payload);
    return payload + body;
  }

 private:
  Status AddFile(std::string_view path, std::string_view text, WorkBudget& budget) {
    GNEISS_ASSIGN_OR_RETURN(ProtoFile file, ReadProtoFile(text, budget));
    return files_.Add(path, std::move(file));
  }

  Status AddStoredFile(std::string_view path, std::string_view text, WorkBudget& budget) {
    const WorkBudget before = budget;
    if (Result<ProtoFile> file = ReadProtoFile(text, budget))
      return files_.Add(path, std::move(*file));
    budget = before;
    return AddFile(path, QuoteBytesDefaults(text), budget);
  }

  // Where message indexes begin.
  const Message& RecordScope() const { return RecordFile().top; }

  // A file with no message and one public import stands for that import.
  const ProtoFile& RecordFile() const {
    const ProtoFile& file = files_.last();
    const bool forwards = file.top.messages.empty() && file.public_imports.size() == 1;
    const ProtoFile* imported = forwards ? files_.FindFile(file.public_imports[0]) : nullptr;
    return imported != nullptr ? *imported : file;
  }

  FileSet files_{&BuiltInFiles()};
  bool has_escapes_ = false;
  std::string serialized_;  // the source, if it was Base64
};

}  // namespace

}  // namespace gneiss::registry::protobuf

namespace gneiss::registry {

Result<SchemaPtr> ParseProtobufSchema(const SchemaSource& source) {
  auto schema = std::make_shared<protobuf::ProtobufSchema>();
  GNEISS_RETURN_IF_ERROR(schema->Load(source));
  return SchemaPtr(std::move(schema));
}

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/compatibility.h"

#include <algorithm>
#include <list>
#include <set>
#include <utility>

#include "protocol/base/text.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::protobuf {
namespace {

// Scalars of one group read each other.
FieldProto::Type ScalarGroup(FieldProto::Type kind) {
  switch (kind) {
    case FieldProto::TYPE_INT64:
    case FieldProto::TYPE_UINT32:
    case FieldProto::TYPE_UINT64:
    case FieldProto::TYPE_BOOL:
    case FieldProto::TYPE_ENUM:
      return FieldProto::TYPE_INT32;
    case FieldProto::TYPE_SINT64:
      return FieldProto::TYPE_SINT32;
    case FieldProto::TYPE_SFIXED32:
      return FieldProto::TYPE_FIXED32;
    case FieldProto::TYPE_SFIXED64:
      return FieldProto::TYPE_FIXED64;
    case FieldProto::TYPE_STRING:
      return FieldProto::TYPE_BYTES;
    default:
      return kind;
  }
}

std::string NameInPackage(const Message& message) {
  const std::string& package = message.file->package;
  return message.full_name.substr(package.empty() ? 0 : package.size() + 1);
}

std::string PathOf(const Message& message) {
  return "#/" + Join(Split(NameInPackage(message), '.'), "/");
}

std::string Describe(const Field& field, const std::string& parent_path) {
  return "Field '" + field.name + "' at path '" + parent_path + "/" + std::to_string(field.number) +
         "'";
}

class Comparison {
 public:
  explicit Comparison(const CompatibilityOptions& options)
      : in_reader_(" in the " + std::string(options.reader) + " schema"),
        in_writer_(" in the " + std::string(options.writer) + " schema") {}

  std::vector<Incompatibility> Run(const ProtoFile& reader, const ProtoFile& writer) {
    if (reader.package != writer.package)
      ReportChange("PACKAGE_CHANGED", "The package", reader.package, writer.package);
    CompareNested(reader.top, writer.top);
    while (!pending_.empty()) {
      if (budget_.exceeded()) return {TooComplexToCompare()};
      const MessagePair pair = pending_.front();
      pending_.pop_front();
      CompareMessages(*pair.first, *pair.second);
    }
    return std::move(found_);
  }

 private:
  using MessagePair = std::pair<const Message*, const Message*>;

  void Report(const char* type, std::string description) {
    if (found_.size() < kIncompatibilitiesMax) found_.push_back({type, std::move(description)});
  }

  void ReportChange(const char* type, const std::string& what, const std::string& reader,
                    const std::string& writer) {
    Report(type, what + " is '" + reader + "'" + in_reader_ + " but '" + writer + "'" + in_writer_);
  }

  void Enqueue(const Message* reader, const Message* writer) {
    if (reader != writer && seen_.emplace(reader, writer).second)
      pending_.emplace_back(reader, writer);
  }

  void CompareNested(const Message& reader, const Message& writer) {
    std::map<std::string_view, const Message*> readers;
    for (const Message& message : reader.messages) {
      if (!message.implicit) readers[message.name] = &message;
    }
    for (const Message& message : writer.messages) {
      if (message.implicit) continue;
      if (const Message* partner = readers[message.name]) {
        Enqueue(partner, &message);
      } else if (!message.map_entry) {
        Report("MESSAGE_REMOVED",
               "The message at path '" + PathOf(message) + "' is missing" + in_reader_);
      }
    }
  }

  // True if both are scalars of one group.
  bool CompareTypes(const Field& reader, const Field& writer, const std::string& what) {
    const auto report = [&](const char* type) {
      ReportChange(type, what, reader.is_map() ? "map" : reader.type.name,
                   writer.is_map() ? "map" : writer.type.name);
    };
    const Message* read = reader.type.message;
    const Message* written = writer.type.message;
    if (reader.is_map() != writer.is_map() || (read == nullptr) != (written == nullptr)) {
      report("FIELD_KIND_CHANGED");
    } else if (read == nullptr) {
      if (ScalarGroup(reader.kind) == ScalarGroup(writer.kind)) return true;
      report("FIELD_SCALAR_KIND_CHANGED");
    } else if (NameInPackage(*read) != NameInPackage(*written)) {
      report("FIELD_NAMED_TYPE_CHANGED");
    } else {
      Enqueue(read, written);
    }
    return false;
  }

  void CompareFields(const Field& reader, const Field& writer, const std::string& parent_path) {
    const std::string what = Describe(reader, parent_path);
    if (reader.is_map() && writer.is_map()) {
      for (std::size_t i = 0; i < 2; ++i) {
        const Field& part = reader.type.message->fields[i];
        CompareTypes(part, writer.type.message->fields[i], what + ": the map's " + part.name);
      }
    } else if (CompareTypes(reader, writer, what) && reader.label != writer.label &&
               reader.label != Label::kNone && writer.label != Label::kNone &&
               ScalarGroup(reader.kind) != FieldProto::TYPE_BYTES) {
      Report("FIELD_NUMERIC_LABEL_CHANGED",
             what + " has another label" + in_reader_ + " than" + in_writer_);
    }
  }

  // A field that is compared, and the oneof that it is in, if any.
  struct Member {
    const Field* field;
    const Oneof* oneof;

    std::string PathIn(const std::string& message) const {
      return oneof != nullptr ? message + "/" + oneof->name : message;
    }
  };
  using Members = std::map<int, Member>;  // by number

  // Confluent does not compare groups.
  static Members MembersOf(const Message& message) {
    Members members;
    const auto add = [&](const std::vector<Field>& fields, const Oneof* oneof) {
      for (const Field& field : fields) {
        if (!field.is_group()) members[field.number] = {&field, oneof};
      }
    };
    add(message.fields, nullptr);
    for (const Oneof& oneof : message.oneofs) add(oneof.fields, &oneof);
    return members;
  }

  // Of fields that the writer may set together, the reader's oneof would keep only one.
  void CheckMovesInto(const Oneof& oneof, const Members& written, const std::string& path) {
    std::vector<std::string> names;
    std::set<const Oneof*> oneofs;
    std::size_t plain = 0;
    for (const Field& field : oneof.fields) {
      const auto found = written.find(field.number);
      if (found == written.end()) continue;
      names.push_back(field.name);
      if (found->second.oneof == nullptr) {
        ++plain;
      } else {
        oneofs.insert(found->second.oneof);
      }
    }
    if (plain + oneofs.size() < 2) return;
    Report(plain > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
           "The oneof at path '" + path + "/" + oneof.name + "'" + in_reader_ + " takes in '" +
               Join(names, "', '") + "', which are not in one oneof" + in_writer_);
  }

  // A oneof may go as a whole. One that stays, under any name, would look unset for a lost member.
  void CheckRemovalsFrom(const Oneof& oneof, const Members& read, bool is_name_kept,
                         const std::string& path) {
    const auto is_read = [&](const Field& field) { return read.contains(field.number); };
    if (!is_name_kept && std::ranges::none_of(oneof.fields, is_read)) return;
    for (const Field& field : oneof.fields) {
      if (is_read(field) || field.is_group()) continue;
      Report("ONEOF_FIELD_REMOVED",
             Describe(field, path + "/" + oneof.name) + " is missing from its oneof" + in_reader_);
    }
  }

  void CompareMessages(const Message& reader, const Message& writer) {
    const Members read = MembersOf(reader), written = MembersOf(writer);
    budget_.Spend(2 + read.size() + written.size() + reader.messages.size() +
                  writer.messages.size());
    const std::string path = PathOf(writer);
    std::set<std::string_view> oneof_names;
    for (const Oneof& oneof : reader.oneofs) {
      oneof_names.insert(oneof.name);
      CheckMovesInto(oneof, written, path);
    }
    for (const Oneof& oneof : writer.oneofs)
      CheckRemovalsFrom(oneof, read, oneof_names.contains(oneof.name), path);
    for (const auto& [number, member] : read) {
      if (const auto partner = written.find(number); partner != written.end()) {
        CompareFields(*member.field, *partner->second.field, member.PathIn(path));
      } else if (member.field->label == Label::kRequired) {
        Report("REQUIRED_FIELD_ADDED", Describe(*member.field, path) + " is required" + in_reader_ +
                                           " but missing" + in_writer_);
      }
    }
    for (const auto& [number, member] : written) {
      if (member.field->label != Label::kRequired || read.contains(number)) continue;
      Report("REQUIRED_FIELD_REMOVED", Describe(*member.field, path) + " is required" + in_writer_ +
                                           " but missing" + in_reader_);
    }
    CompareNested(reader, writer);
  }

  std::string in_reader_;
  std::string in_writer_;
  std::set<MessagePair> seen_;
  std::list<MessagePair> pending_;  // instead of recursion: chains of types may be long
  std::vector<Incompatibility> found_;
  WorkBudget budget_;
};

}  // namespace

std::vector<Incompatibility> FindIncompatibilities(const ProtoFile& reader, const ProtoFile& writer,
                                                   const CompatibilityOptions& options) {
  return Comparison(options).Run(reader, writer);
}

}  // namespace gneiss::registry::protobuf

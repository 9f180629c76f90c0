// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/writer.h"

#include <algorithm>
#include <set>

#include <re2/re2.h>

#include "protocol/base/base64.h"
#include "protocol/base/utc_text.h"
#include "protocol/base/utf8.h"

namespace gneiss::seed {
namespace {

void PutText(Node& mapping, std::string name, std::string text) {
  mapping.children.push_back(
      {.kind = Node::Kind::kString, .name = std::move(name), .text = std::move(text)});
}

void PutNumber(Node& mapping, const char* name, std::optional<std::int64_t> number) {
  if (!number) return;
  mapping.children.push_back(
      {.kind = Node::Kind::kUnquoted, .name = name, .text = std::to_string(*number)});
}

bool IsBinary(const NullableBytes& bytes) {
  const auto is_control = [](unsigned char c) {
    return c < ' ' && c != '\n' && c != '\r' && c != '\t';
  };
  return bytes && (!IsUtf8(*bytes) || std::ranges::any_of(*bytes, is_control));
}

void PutBytes(Node& mapping, const std::string& name, const NullableBytes& bytes) {
  if (IsBinary(bytes)) return PutText(mapping, name + "_base64", Base64(*bytes));
  if (bytes) return PutText(mapping, name, *bytes);
  mapping.children.push_back({.name = name});
}

void PutSchemaChoice(Node& mapping, const char* name, const Serialization& serialization) {
  if (serialization.schema == nullptr) return;
  const SchemaChoice& choice = *serialization.schema;
  Node node{.kind = Node::Kind::kMapping, .name = name};
  if (!choice.subject.empty()) PutText(node, "subject", choice.subject);
  PutNumber(node, "id", choice.id);
  if (!choice.message.empty()) PutText(node, "message", choice.message);
  if (choice.id) mapping.children.push_back(std::move(node));
}

// A mapping if that can express them, else a list.
Node HeadersNode(const Headers& headers) {
  constexpr std::size_t kNameBytesMax = 128;  // YAML allows 1024 characters, escapes included
  std::set<std::string_view> names;
  const bool is_mapping = std::ranges::all_of(headers, [&](const auto& header) {
    return header.first.size() <= kNameBytesMax && names.insert(header.first).second &&
           !IsBinary(header.second);
  });
  Node node{.kind = is_mapping ? Node::Kind::kMapping : Node::Kind::kList, .name = "headers"};
  for (const auto& [key, value] : headers) {
    if (is_mapping) {
      PutBytes(node, key, value);
      continue;
    }
    node.children.push_back({.kind = Node::Kind::kMapping});
    PutText(node.children.back(), "key", key);
    PutBytes(node.children.back(), "value", value);
  }
  return node;
}

// With as little quoting as other YAML readers allow too.
std::string YamlScalar(const std::string& text) {
  static const RE2& plain = *new RE2(R"([A-Za-z_][-\w./]*( [-\w./]+)*)");
  static const RE2& reserved = *new RE2("(?i)null|true|false|yes|no|on|off|y|n");
  static const RE2& single_quotable = *new RE2(R"([ -&(-~\x{a0}-\x{2027}\x{202a}-\x{d7ff}]*)");
  if (RE2::FullMatch(text, plain) && !RE2::FullMatch(text, reserved)) return text;
  if (text.contains('"') && RE2::FullMatch(text, single_quotable)) return "'" + text + "'";
  return DoubleQuoted(text);
}

void AppendYamlItem(const Node& mapping, std::size_t indent, std::string& out);

void AppendYamlField(const Node& field, std::size_t indent, std::string& out) {
  out += std::string(indent, ' ') + YamlScalar(field.name) + ":";
  if (!field.is_collection()) {
    out += " " + (field.kind == Node::Kind::kString ? YamlScalar(field.text) : ToJson(field));
  }
  out += '\n';
  const auto append = field.kind == Node::Kind::kList ? AppendYamlItem : AppendYamlField;
  for (const Node& child : field.children) append(child, indent + 2, out);
}

void AppendYamlItem(const Node& mapping, std::size_t indent, std::string& out) {
  const std::size_t dash = out.size() + indent;
  for (const Node& field : mapping.children) AppendYamlField(field, indent + 2, out);
  out[dash] = '-';
}

}  // namespace

void SeedWriter::Write(const Topic& topic) {
  Node entry{.kind = Node::Kind::kMapping};
  PutText(entry, format_ == Format::kYaml ? "name" : "topic", topic.name);
  PutNumber(entry, "partitions", topic.partitions);
  Node configs{.kind = Node::Kind::kMapping, .name = "configs"};
  for (const auto& [name, value] : topic.configs) PutText(configs, name, value);
  if (!topic.configs.empty()) entry.children.push_back(std::move(configs));
  if (topic.restore)
    entry.children.push_back({.kind = Node::Kind::kUnquoted, .name = "restore", .text = "true"});
  topic_has_records_ = false;
  WriteEntry(entry, entries_ == 0 ? "topics:\n" : "", 2);
}

void SeedWriter::Write(const Record& record) {
  Node entry{.kind = Node::Kind::kMapping};
  if (format_ == Format::kJsonLines) PutText(entry, "topic", record.topic);
  if (record.key) PutBytes(entry, "key", record.key);
  PutBytes(entry, "value", record.value);
  PutSchemaChoice(entry, "key_schema", record.key_serialization);
  PutSchemaChoice(entry, "value_schema", record.value_serialization);
  if (!record.headers.empty()) entry.children.push_back(HeadersNode(record.headers));
  PutNumber(entry, "partition", record.partition);
  if (record.timestamp) PutText(entry, "timestamp", UtcText(*record.timestamp));
  WriteEntry(entry, std::exchange(topic_has_records_, true) ? "" : "    records:\n", 6);
}

void SeedWriter::Write(const CommittedOffset& offset) {
  Node entry{.kind = Node::Kind::kMapping};
  PutText(entry, "group", offset.group);
  PutText(entry, "topic", offset.topic);
  PutNumber(entry, "partition", offset.partition);
  PutNumber(entry, "offset", offset.offset);
  if (!offset.metadata.empty()) PutText(entry, "metadata", offset.metadata);
  WriteEntry(entry, std::exchange(has_offsets_, true) ? "" : "offsets:\n", 2);
}

bool SeedWriter::exceeds_limits() const {
  return entries_ > kSeedEntriesMax || bytes_ > kSeedBytesMax ||
         entries_ + lines_ > kDocumentNodesMax;
}

void SeedWriter::WriteEntry(const Node& entry, std::string_view heading, std::size_t indent) {
  std::string text = format_ == Format::kYaml ? std::string(heading) : ToJson(entry) + "\n";
  if (format_ == Format::kYaml) AppendYamlItem(entry, indent, text);
  ++entries_;
  bytes_ += text.size();
  lines_ += static_cast<std::size_t>(std::ranges::count(text, '\n'));
  out_ << text;
}

}  // namespace gneiss::seed

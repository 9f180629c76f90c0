// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/document.h"

#include <algorithm>
#include <set>

#include "protocol/base/json_string.h"
#include "protocol/base/text.h"
#include "server/seed/format/seed.h"
#include "server/seed/format/yaml_scalar.h"

namespace gneiss::seed {
namespace {

std::string MemberToJson(const Node& node) { return DoubleQuoted(node.name) + ":" + ToJson(node); }

}  // namespace

const Node* Node::Find(std::string_view child_name) const {
  const auto found = std::ranges::find(children, child_name, &Node::name);
  return found == children.end() ? nullptr : &*found;
}

Status DocumentBuilder::Open(Node::Kind kind, int line) {
  if (depth() == kDocumentDepthMax) {
    return Refuse(line, "nested more than " + std::to_string(kDocumentDepthMax) + " levels deep");
  }
  open_.push_back({.node = {.kind = kind, .line = line}});
  return {};
}

Result<Node> DocumentBuilder::Close() {
  Node node = std::move(open_.back().node);
  open_.pop_back();
  if (node.kind != Node::Kind::kMapping) return node;
  std::set<std::string_view> names;
  for (const Node& child : node.children) {
    if (!names.insert(child.name).second)
      return ErrorAt(file_, child.line, child.name, "given twice");
  }
  return node;
}

Status DocumentBuilder::Add(Node node) {
  if (open_.empty()) {
    node_count_ = 0;
    return sink_(node);
  }
  auto& [parent, name] = open_.back();
  if (parent.kind == Node::Kind::kMapping && !name) {
    if (node.is_collection()) return Refuse(node.line, "the name of a field must be text");
    name = std::move(node);
    return {};
  }
  if (++node_count_ > kDocumentNodesMax) {
    return Refuse(node.line, "more than " + std::to_string(kDocumentNodesMax) +
                                 " values in one document; split it, or use JSON Lines");
  }
  if (name) {
    node.has_plain_name = name->is_plain;
    node.name = std::move(name->text);
    node.line = name->line;
    name.reset();
  }
  parent.children.push_back(std::move(node));
  return {};
}

std::unexpected<Error> DocumentBuilder::Refuse(int line, std::string_view problem) const {
  std::string_view field;
  for (const auto& [node, name] : open_) {
    if (!node.children.empty() && node.children.back().line == line &&
        !node.children.back().name.empty()) {
      field = node.children.back().name;
    }
    if (name) field = name->text;
  }
  return ErrorAt(file_, line, field, problem);
}

const Node* DocumentBuilder::pending_name() const {
  return open_.empty() || !open_.back().pending_name ? nullptr : &*open_.back().pending_name;
}

std::string PlainSpellings(const Node& node) {
  if (node.is_collection()) return Join(node.children, "", PlainSpellings);
  constexpr std::string_view kStarts = "0123456789+-.tTfF";
  const bool is_ambiguous = node.kind == Node::Kind::kUnquoted && node.is_plain &&
                            kStarts.contains(node.text[0]) &&
                            node.text.find_first_of(" \n") == std::string::npos;
  return is_ambiguous ? node.text + " " : " ";
}

std::string DoubleQuoted(std::string_view text) {
  std::string out;
  AppendJsonString(text, out, JsonEscapes::kYaml);
  return out;
}

std::string ToJson(const Node& node) {
  switch (node.kind) {
    case Node::Kind::kUnquoted:
      return UnquotedToJson(node.text);
    case Node::Kind::kString:
      return DoubleQuoted(node.text);
    case Node::Kind::kList:
      return "[" + Join(node.children, ",", ToJson) + "]";
    case Node::Kind::kMapping:
      return "{" + Join(node.children, ",", MemberToJson) + "}";
    case Node::Kind::kNull:
      break;
  }
  return "null";
}

}  // namespace gneiss::seed

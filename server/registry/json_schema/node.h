// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gneiss::registry::json_schema {

// Work on text costs one step of a WorkBudget for so many bytes.
inline constexpr std::size_t kBytesPerStep = 32;

enum class Kind {
  kEmpty,
  kFalse,
  kNull,
  kBoolean,
  kString,
  kNumber,
  kObject,
  kArray,
  kEnum,
  kConst,
  kNot,
  kAllOf,
  kAnyOf,
  kOneOf,
  kRef,
  kOpaque,  // not compared: if/then/else, a meta-schema, a cycle of $refs
};

struct Bound {
  Kind kind;
  std::string_view keyword;
  std::string_view error_prefix;
  bool upper;
};

inline constexpr Bound kBounds[] = {
    {Kind::kString, "maxLength", "MAX_LENGTH", true},
    {Kind::kString, "minLength", "MIN_LENGTH", false},
    {Kind::kNumber, "maximum", "MAXIMUM", true},
    {Kind::kNumber, "minimum", "MINIMUM", false},
    {Kind::kNumber, "exclusiveMaximum", "EXCLUSIVE_MAXIMUM", true},
    {Kind::kNumber, "exclusiveMinimum", "EXCLUSIVE_MINIMUM", false},
    {Kind::kObject, "maxProperties", "MAX_PROPERTIES", true},
    {Kind::kObject, "minProperties", "MIN_PROPERTIES", false},
    {Kind::kArray, "maxItems", "MAX_ITEMS", true},
    {Kind::kArray, "minItems", "MIN_ITEMS", false},
    {Kind::kArray, "maxContains", "MAX_CONTAINS", true},
    {Kind::kArray, "minContains", "MIN_CONTAINS", false},
};

struct Node;
using NodesByName = std::map<std::string, const Node*>;
using TextSet = std::set<std::string>;

// What a compatibility check needs of a schema. A schema with keywords of several kinds is an
// allOf of one node for each kind; a list of types is an anyOf.
struct Node {
  bool combined() const {
    return kind == Kind::kAllOf || kind == Kind::kAnyOf || kind == Kind::kOneOf;
  }

  Kind kind = Kind::kEmpty;
  bool has_default = false;
  bool connect_bytes = false;  // "connect.type": "bytes"
  bool integer = false;
  bool unique_items = false;
  bool closed = false;    // additional properties or items are forbidden
  bool implicit = false;  // an allOf that the text does not spell out
  bool single = false;    // a combined schema that is written with one member
  std::size_t steps = 0;  // the cost of comparing it, without its subschemas

  std::map<const Bound*, double> bounds;
  std::optional<std::string> pattern;
  std::optional<std::string> multiple_of;
  TextSet values;  // of enum and const, as normalized JSON

  const Node* inner = nullptr;       // of not and items; the final target of a $ref
  std::vector<const Node*> members;  // of a combined schema or a tuple
  const Node* additional = nullptr;
  const Node* unevaluated = nullptr;

  NodesByName properties;
  NodesByName pattern_properties;
  TextSet required;
  NodesByName dependent_schemas;
  std::map<std::string, TextSet> dependent_required;
};

inline const Node& FollowRef(const Node& node) {
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the schema owns its nodes
  return node.kind == Kind::kRef ? *node.inner : node;
}

struct Graph {
  std::vector<std::unique_ptr<Node>> nodes;
  const Node* root = nullptr;
};

}  // namespace gneiss::registry::json_schema

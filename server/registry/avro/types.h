// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/registry/schema/json.h"

namespace gneiss::registry::avro {

// Primitives first, with the numbers in the order of their promotion; named types last.
enum class Kind {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kArray,
  kMap,
  kUnion,
  kRecord,
  kEnum,
  kFixed,
};

std::string_view KindName(Kind kind);
std::optional<Kind> ParseKind(std::string_view name);
constexpr bool IsPrimitive(Kind kind) { return kind <= Kind::kString; }
constexpr bool IsNamed(Kind kind) { return kind >= Kind::kRecord; }
constexpr bool IsFloatingPoint(Kind kind) { return kind == Kind::kFloat || kind == Kind::kDouble; }
// The attribute that holds the element type of an array or a map.
constexpr std::string_view ElementKey(Kind kind) {
  return kind == Kind::kArray ? "items" : "values";
}

std::string_view SimpleName(std::string_view full_name);
std::string_view NamespaceOf(std::string_view full_name);

struct LogicalType {
  enum class Family {
    kDecimal,
    kBigDecimal,
    kUuid,
    kDuration,
    kDate,
    kTime,
    kTimestamp,
    kLocalTimestamp
  };

  std::string_view name;
  Family family;
  Kind kind;
  std::string_view example{};
  std::int64_t units_per_second = 1;
  std::int64_t precision = 0;
  std::int64_t scale = 0;
};

struct Type;

struct Field {
  std::string name;
  const Type* type = nullptr;
  std::optional<std::string> doc;
  std::optional<Json> default_value;
  std::string order;  // empty for ascending
  std::vector<std::string> aliases;
  Json properties;
};

struct Type {
  // What tells the branches of a union apart: the full name, or else the kind.
  std::string_view label() const { return name.empty() ? KindName(kind) : std::string_view(name); }
  // The position of a field, a symbol or (by label) a branch.
  std::optional<std::size_t> Find(std::string_view key) const;

  Kind kind = Kind::kNull;
  Json properties;   // the attributes that Avro does not reserve, logicalType among them
  std::string name;  // in full
  std::optional<std::string> doc;
  std::vector<std::string> aliases;  // in full
  std::optional<LogicalType> logical;
  bool is_error = false;
  std::vector<Field> fields;
  std::vector<std::string> symbols;
  std::optional<std::string> default_symbol;
  std::size_t size = 0;           // of a fixed
  const Type* element = nullptr;  // of an array or a map
  std::vector<const Type*> branches;
  std::map<std::string, std::size_t, std::less<>> positions;
};

// A schema and its references. The types point at each other, in cycles too.
struct TypeGraph {
  TypeGraph() = default;
  TypeGraph(const TypeGraph&) = delete;
  TypeGraph& operator=(const TypeGraph&) = delete;

  std::deque<Type> types;
  const Type* root = nullptr;
  std::set<std::string_view> referenced_names;  // of the references' top-level types
};

}  // namespace gneiss::registry::avro

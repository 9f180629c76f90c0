// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "server/registry/json_schema/node.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry::json_schema {

enum class Draft { k4, k6, k7, k2019, k2020 };

Draft DraftOf(const Json& document);
bool IsMetaSchemaUri(std::string_view uri);
std::optional<Kind> KindOfType(std::string_view type);

// What the value of a keyword must be.
struct Shape {
  bool (*accepts)(const Json& value);
  std::string_view description;
};

struct Keyword {
  std::string_view name;
  Kind kind;  // the kind of node that it belongs to; kEmpty for none
  Shape shape;
  Draft first = Draft::k4;
  Draft last = Draft::k2020;
};

// Null if the keyword means nothing in this draft.
const Keyword* FindKeyword(std::string_view name, Draft draft);

}  // namespace gneiss::registry::json_schema

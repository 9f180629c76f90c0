// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/json_schema/node.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry::json_schema {

// Replaces each scalar by its Json::alternative() where the schema names only the type of that.
Json ChooseAlternatives(const Node& schema, Json value);

}  // namespace gneiss::registry::json_schema

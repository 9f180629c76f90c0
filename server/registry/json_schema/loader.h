// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/json_schema/node.h"
#include "server/registry/schema/json.h"
#include "server/registry/schema/schema.h"

namespace gneiss::registry::json_schema {

// Checks `document`, the parsed text of `source`, and resolves its $refs. In a stored schema,
// invalid keywords and $refs without a target are ignored.
Result<Graph> LoadGraph(const Json& document, const SchemaSource& source);

}  // namespace gneiss::registry::json_schema

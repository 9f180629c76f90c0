// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/schema/schema.h"

namespace gneiss::registry {

// Drafts 4, 6, 7 (the default), 2019-09 and 2020-12. Payloads must be JSON, but are not validated
// against the schema.
Result<SchemaPtr> ParseJsonSchema(const SchemaSource& source);

}  // namespace gneiss::registry

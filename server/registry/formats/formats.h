// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/schema/schema.h"

namespace gneiss::registry {

// Checks the size of the text, then parses it in the format that `type` names.
Result<SchemaPtr> ParseSchema(SchemaType type, const SchemaSource& source);

}  // namespace gneiss::registry

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/result.h"
#include "server/registry/schema/schema.h"

namespace gneiss::registry {

Result<SchemaPtr> ParseAvroSchema(const SchemaSource& source);

}  // namespace gneiss::registry

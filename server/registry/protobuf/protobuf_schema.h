// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/schema/schema.h"

namespace gneiss::registry {

// Parses the text of a .proto file, or a FileDescriptorProto in Base64.
Result<SchemaPtr> ParseProtobufSchema(const SchemaSource& source);

}  // namespace gneiss::registry

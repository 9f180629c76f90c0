// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/registry/avro/types.h"
#include "server/registry/schema/schema.h"

namespace gneiss::registry::avro {

// Avro's schema resolution, with the verdicts and error types of Java's SchemaCompatibility.
// Empty if `reader` reads all that `writer` can write.
std::vector<Incompatibility> FindIncompatibilities(const Type& reader, const Type& writer,
                                                   const CompatibilityOptions& options);

}  // namespace gneiss::registry::avro

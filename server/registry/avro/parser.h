// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>

#include "protocol/base/result.h"
#include "server/registry/avro/types.h"
#include "server/registry/schema/schema.h"

namespace gneiss::registry::avro {

// A full name, field name, symbol or alias. Bounds the cost of one step of every traversal.
inline constexpr std::size_t kNameBytesMax = 1024;

// Accepts what Apache Avro 1.12 accepts with strict names: also comments, a name that is used
// before its definition, and a definition that is repeated unchanged. The names and defaults of
// stored schemas, references included, are not validated, because older registries did not.
Result<std::unique_ptr<const TypeGraph>> ParseTypes(const SchemaSource& source);

}  // namespace gneiss::registry::avro

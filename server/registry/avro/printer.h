// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/registry/avro/types.h"

namespace gneiss::registry::avro {

// Normalizing never changes a schema's meaning. Confluent's does in two cases: it drops a default
// that belongs to a later branch of a union, and a nested type loses `"namespace":""`.
enum class Form {
  kCanonical,   // Java's Schema.toString(); the references' top-level types stay names
  kResolved,    // the same with the references written out
  kNormalized,  // for normalize=true
  kUnordered,   // equal for schemas that differ only in the order of properties and aliases
};

// A named type is written out where it is first used, so the result may nest deeper than the
// source did. Fails beyond kRecursionDepthMax.
Result<std::string> PrintSchema(const TypeGraph& graph, Form form);

}  // namespace gneiss::registry::avro

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <stdexcept>
#include <string>
#include <vector>

#include "server/registry/protobuf/protobuf_schema.h"

namespace gneiss::registry::protobuf {

inline std::string Proto3(const std::string& text) { return "syntax = 'proto3';" + text; }

// Throws, and so fails the test, if the schema is invalid.
inline SchemaPtr Parsed(const std::string& text,
                        const std::vector<ResolvedReference>& references = {}) {
  const Result<SchemaPtr> schema = ParseProtobufSchema({text, references});
  if (!schema) throw std::invalid_argument(schema.error().detail + "\n" + text);
  return *schema;
}

template <class T>
std::string ErrorOf(const Result<T>& result) {
  return result ? "" : result.error().detail;
}

}  // namespace gneiss::registry::protobuf

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/registry/avro/types.h"
#include "server/registry/schema/json.h"
#include "server/registry/schema/schema.h"

namespace gneiss::registry::avro {

// Between Avro's binary encoding and its JSON encoding, in which a union's value is null or
// {"branch":value}, and bytes are characters up to U+00FF. But see logical_types.h.
// As in Confluent's serializers, the payload of the schema "bytes" has no length before it.

Result<std::string> DecodePayload(const Type& type, std::string_view payload);

// Also takes a union's value bare, for the branch that fits best, and fills in defaults.
Result<std::string> EncodePayload(const Type& type, const Json& value,
                                  const PayloadOptions& options);

}  // namespace gneiss::registry::avro

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/registry/protobuf/proto_file.h"
#include "server/registry/schema/schema.h"

namespace gneiss::registry::protobuf {

// Why `reader` cannot read what `writer` wrote, by the rules of Confluent's registry 8.3.
std::vector<Incompatibility> FindIncompatibilities(const ProtoFile& reader, const ProtoFile& writer,
                                                   const CompatibilityOptions& options);

}  // namespace gneiss::registry::protobuf

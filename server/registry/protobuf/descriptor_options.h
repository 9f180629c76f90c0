// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/protobuf/proto_file.h"

namespace gneiss::registry::protobuf {

// Convert to and from a descriptor's FileOptions, FieldOptions and so on. As in Confluent's
// registry, the standard options and those of confluent/meta.proto are kept, and others are
// dropped.
Options ReadDescriptorOptions(const pb::Message& proto);
void WriteDescriptorOptions(const Options& options, pb::Message& proto);

}  // namespace gneiss::registry::protobuf

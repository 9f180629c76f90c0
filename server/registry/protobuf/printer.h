// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/registry/protobuf/file_set.h"

namespace gneiss::registry::protobuf {

// The texts of Confluent's registry, byte for byte: ids and guids depend on them.
std::string PrintCanonical(const ProtoFile& file);
std::string PrintNormalized(const FileSet& files);  // of the last file
// Without extension ranges, extends and custom options other than Confluent's.
std::string PrintWithoutExtensions(const ProtoFile& file);

}  // namespace gneiss::registry::protobuf

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/registry/protobuf/file_set.h"

namespace gneiss::registry::protobuf {

// The last of `files` as a serialized FileDescriptorProto, with all type names in full.
std::string SerializeDescriptor(const FileSet& files);

}  // namespace gneiss::registry::protobuf

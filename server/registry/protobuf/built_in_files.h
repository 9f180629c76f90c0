// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/protobuf/file_set.h"

namespace gneiss::registry::protobuf {

// The files that a schema may import without a reference. Parsed at the first call.
const FileSet& BuiltInFiles();

}  // namespace gneiss::registry::protobuf

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "protocol/base/result.h"
#include "server/registry/protobuf/proto_file.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::protobuf {

// Reads .proto text, or a FileDescriptorProto in Base64. The result is not linked yet.
Result<ProtoFile> ReadProtoFile(std::string_view text, WorkBudget& budget);

// Does not check that names are identifiers.
ProtoFile FromDescriptor(const pb::FileDescriptorProto& descriptor);

}  // namespace gneiss::registry::protobuf
